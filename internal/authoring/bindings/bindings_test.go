package bindings

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/fairlead-io/fairlead/runtime/config"
)

func estate(t testing.TB) File {
	t.Helper()
	data, err := os.ReadFile("testdata/estate.xml")
	if err != nil {
		t.Fatal(err)
	}
	return File{"estate.xml", data}
}

// imported returns the conversion result and the deployment parsed from it.
func imported(t testing.TB, o Options, files ...File) (*Result, *config.Deployment) {
	t.Helper()
	export, err := Read(files)
	if err != nil {
		t.Fatal(err)
	}
	made, err := export.Deployment(o)
	if err != nil {
		t.Fatal(err)
	}
	d, err := config.ParseDeployment("app.yaml", []byte(made.Deployment), config.Facts{Files: fileSource(o.Files)})
	if err != nil {
		t.Fatalf("%v\n%s", err, made.Deployment)
	}
	return made, d
}

func zone(t *testing.T, name string) *time.Location {
	t.Helper()
	z, err := time.LoadLocation(name)
	if err != nil {
		t.Fatal(err)
	}
	return z
}

func TestEveryAdapterIsConverted(t *testing.T) {
	_, d := imported(t, Options{Drives: map[string]string{"D": "/srv/edi"}, Zone: zone(t, "Europe/Paris"), Broker: "nats://10.0.0.21:4222"}, estate(t))
	endpoints := map[string]string{}
	for name, l := range d.ReceiveLocations {
		endpoints[name] = fmt.Sprintf("%s %v every %v %s %v", l.Adapter, l.Endpoint, l.Schedule.Every, l.Schedule.Window, l.Ordered)
	}
	for name, p := range d.SendPorts {
		endpoints[name] = fmt.Sprintf("%s %v %d×%v %s backup %s %v", p.Adapter, p.Endpoint, p.Retry.Attempts, p.Retry.Interval, p.Window, p.Backup, p.Ordered)
	}
	for name, want := range map[string]string{
		"orders-from-disk": "file map[claim:true directory:/srv/edi/orders ignore_case:true pattern:*.xml] every 5s 06:35-05:55 false",
		"orders-by-ftp":    "ftp map[address:ftp.supplier.example after_delivery:keep directory:/out listing:nlst max_size:10485760 password:${secret:orders-at-ftp-supplier-example} pattern:*.edi tls:none user:orders] every 2m0s  false",
		"shared":           "smb map[address:files01 directory:out/orders password:${secret:password-at-files01} share:warehouse user:${secret:user-at-files01}] every 5s  false",
		"payments":         "ftp map[address:bank.example client_certificate:${secret:certificate-for-bank-example} client_key:${secret:key-for-bank-example} directory:pay password:${secret:acme-at-bank-example} tls:implicit user:acme] every 1s  true",
		"mails":            "pop3 map[address:pop.example body_type:text/xml content:body password:${secret:shop-at-pop-example} tls:implicit user:shop] every 5m0s Mon 00:00-24:00, Wed 00:00-24:00 false",
		"queue-in":         "queue map[broker:nats://10.0.0.21:4222 consumer:fairlead stream:OUT subject:out] every 30s  false",
		"archive-orders":   "file map[directory:/srv/edi/archive if_exists:replace name:{{filename}}] 12×10m0s 06:00-22:00 backup archive-orders-backup false",
		"partner":          "sftp map[address:sftp.partner.example:2222 connections:5 directory:/in known_hosts:/etc/fairlead/known_hosts name:{{now:2006-01-02T150405}}-{{fairlead.id}}.edi password:${secret:acme-at-sftp-partner-example} user:acme] 3×5m0s  backup  true",
		"notify":           "smtp map[address:mail.example.com from:biztalk@example.com password:${secret:biztalk-at-mail-example-com} subject:{{filename}} text:See the attachment tls:none to:ops@example.com, night@example.com user:biztalk] 3×5m0s  backup  false",
		"queue-out":        "queue map[broker:nats://10.0.0.21:4222 create:true stream:ORDERS-IN subject:orders-in] 3×5m0s  backup  false",
		"by-type":          "smb map[address:files02 directory:in domain:EXAMPLE if_exists:fail name:{{fairlead.id}}.xml password:${secret:svc-at-files02} share:types user:svc] 3×5m0s  backup  false",
	} {
		if endpoints[name] != want {
			t.Errorf("%s\n got %s\nwant %s", name, endpoints[name], want)
		}
	}
	if !d.Hosts["receive-host"].Clustered || d.Hosts["send-host"].Clustered {
		t.Errorf("hosts: %+v", d.Hosts)
	}
	holds := func(p config.SendPort) bool { return p.OnFailure == config.FailureHolds }
	if !slices.ContainsFunc(slices.Collect(maps.Values(d.SendPorts)), holds) || d.ReceiveLocations["payments"].OnFailure == config.FailureHolds {
		t.Error("a port that stops at a failure must hold, and its location must not")
	}
}

func TestFiltersBecomeRoutes(t *testing.T) {
	_, d := imported(t, Options{}, estate(t))
	got := []string{}
	for _, r := range d.Routes {
		got = append(got, r.When+" -> "+strings.Join(r.To, ","))
	}
	want := []string{
		`location == "orders-from-disk" -> archive-orders,web`,
		`location == "orders-by-ftp" -> archive-orders,web`,
		`location == "shared" -> archive-orders`,
		`location == "payments" -> partner,notify`,
		`location == "mails" && context["mail.subject"] == "Day \"1\"" -> accounting`,
		`location == "queue-in" -> queue-out,by-type`,
		`context["xml.message_type"] == "http://example#Order" -> by-type`,
		`location == "mails" -> notify`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// Everything that is not converted gets a note with the correct line number.
func TestNothingIsDroppedSilently(t *testing.T) {
	file := estate(t)
	made, _ := imported(t, Options{}, file)
	lines := strings.Split(string(file.Data), "\n")
	for _, want := range []struct{ of, text, line string }{
		{"orchestration Estate.Processes.Approve", "has no equivalent", "Estate.Processes.Approve"},
		{"send port By Type", "map Estate.Maps.ToPartner", "Estate.Maps.ToPartner"},
		{"send port By Type", "pipeline Estate.Pipelines.Sign", "Estate.Pipelines.Sign"},
		{"receive location Shared", "incomplete send ports: By Type", `Name="Shared"`},
		{"send port By Type", "priority 1", "<Priority>1"},
		{"send port Web", "WCF-WSHttp needs WS-Addressing", "<PrimaryTransport>"},
		{"send port Dynamic", "skipped", `Name="Dynamic"`},
		{"receive location Lookups", "has no polling statement", `Name="Lookups"`},
		{"receive location Service", "no authentication", `Name="Service"`},
		{"receive location Orders By FTP", "newSetting (x y)", `Name="Orders By FTP"`},
		{"receive location Shared", "PassThru" /* not */, ""},
		{"receive location Orders From Disk", "--timezone", `Name="Orders From Disk"`},
		{"send port Archive Orders", "--drive D=", "<PrimaryTransport>"},
	} {
		i := slices.IndexFunc(made.Notes, func(n Note) bool { return n.Of == want.of && strings.Contains(n.Text, want.text) })
		if want.line == "" {
			if i >= 0 {
				t.Errorf("unexpected note %v", made.Notes[i])
			}
			continue
		}
		if i < 0 {
			t.Errorf("no note about %s: %s", want.of, want.text)
		} else if at := made.Notes[i].Line; at < 1 || at > len(lines) || !strings.Contains(lines[at-1], want.line) {
			t.Errorf("%v: line %d does not have %s", made.Notes[i], at, want.line)
		}
	}
	if strings.Contains(made.Deployment, "******") {
		t.Error("a masked password was taken over")
	}
}

// A password in the exported file must not be copied to the deployment.
func TestPasswordsAreNotCopied(t *testing.T) {
	file := estate(t)
	file.Data = bytes.ReplaceAll(file.Data, []byte("******"), []byte("canary-4711"))
	made, _ := imported(t, Options{}, file)
	if strings.Contains(fmt.Sprint(made), "canary") {
		t.Error("a password is in the result")
	}
	if len(made.Secrets) < 8 {
		t.Errorf("to be set are only %v", made.Secrets)
	}
}

const master = `<BindingInfo>
  <SendPortCollection><SendPort Name="Out" IsStatic="true">
    <PrimaryTransport><Address>${OutDir}\%MessageID%.xml</Address><TransportType Name="FILE"/>
      <TransportTypeData><CustomProps><FileName vt="8">%MessageID%.xml</FileName><CopyMode vt="19">1</CopyMode></CustomProps></TransportTypeData>
      <SendHandler Name="Host"/></PrimaryTransport>
    <Filter><Filter><Group><Statement Property="BTS.ReceivePortName" Operator="0" Value="In"/></Group></Filter></Filter>
  </SendPort></SendPortCollection>
  <ReceivePortCollection><ReceivePort Name="In"><ReceiveLocations><ReceiveLocation Name="In">
    <Address>FTP://${Server}:21/x</Address><ReceiveLocationTransportType Name="FTP"/>
    <ReceiveLocationTransportTypeData><CustomProps><AdapterConfig vt="8"><Config><serverAddress>${Server}</serverAddress><userName>u</userName></Config></AdapterConfig></CustomProps></ReceiveLocationTransportTypeData>
    <Enable>True</Enable><ReceiveHandler Name="Host"/></ReceiveLocation></ReceiveLocations></ReceivePort></ReceivePortCollection>
</BindingInfo>`

// Master binding files from the BizTalk Deployment Framework have nested elements where exports
// have escaped text.
func TestMasterBindingsWithVariables(t *testing.T) {
	made, d := imported(t, Options{}, File{"PortBindingsMaster.xml", []byte(master)})
	if got := fmt.Sprint(d.SendPorts["out"].Endpoint["directory"], d.ReceiveLocations["in"].Endpoint["address"]); got != "${env:OutDir}${env:Server}" {
		t.Errorf("got %s\n%s", got, made.Deployment)
	}
	if len(d.Routes) != 1 {
		t.Errorf("routes: %v", d.Routes)
	}
}

func TestWindowsEncodingsAreRead(t *testing.T) {
	plain := estate(t)
	_, want := imported(t, Options{}, plain)
	wide := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune(string(plain.Data))) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	_, got := imported(t, Options{}, File{plain.Name, wide})
	a, errA := want.Encode()
	b, errB := got.Encode()
	if err := errors.Join(errA, errB); err != nil || !bytes.Equal(a, b) {
		t.Errorf("UTF-16 and UTF-8 yield different deployments: %v", err)
	}
}

func TestServiceWindows(t *testing.T) {
	for _, test := range []struct {
		from, to string
		later    time.Duration
		want     string
	}{
		{"2000-01-01T23:00:00", "2000-01-01T22:59:59", 0, ""},
		{"2000-01-01T22:00:00", "2000-01-01T21:59:59", 0, ""},
		{"2000-01-01T00:00:00", "2000-01-01T23:59:59", time.Hour, ""},
		{"2000-01-01T05:35:00", "2000-01-01T04:55:00", 0, "05:35-04:55"},
		{"2000-01-01T05:00:00", "2000-01-01T20:59:59", time.Hour, "06:00-22:00"},
		{"2000-01-01T23:00:00", "2000-01-01T05:00:00", 2 * time.Hour, "01:00-07:00"},
		{"2000-01-01T12:00:00", "2000-01-01T22:59:59", time.Hour, "13:00-24:00"},
		{"2000-01-01T07:00:00+01:00", "2000-01-01T22:00:00Z", 0, "06:00-22:00"},
		{"2000-01-01T12:00:00", "2000-01-01T20:00:00", -5 * time.Hour, "07:00-15:00"},
	} {
		w, err := windowOf("True", test.from, test.to)
		got := ""
		if w.on {
			got = w.text(test.later)
		}
		if err != nil || got != test.want {
			t.Errorf("%s to %s, %v later: got %q, %v, want %q", test.from, test.to, test.later, got, err, test.want)
		}
	}
	if _, err := windowOf("true", "soon", "later"); err == nil {
		t.Error("a window from soon to later is taken")
	}
}

func TestInvalidFilesAreRejected(t *testing.T) {
	deep := strings.Repeat("<a>", maxDepth+1) + strings.Repeat("</a>", maxDepth+1)
	for name, test := range map[string]struct{ text, want string }{
		"empty":             {"", "no XML element"},
		"other XML":         {"\n<html/>", "f.xml:2: not a bindings export: the root element is <html>"},
		"broken":            {"<BindingInfo>", "unexpected EOF"},
		"nested":            {"<BindingInfo>" + deep + "</BindingInfo>", "64 levels"},
		"too many elements": {"<BindingInfo>" + strings.Repeat("<a/>", maxElements) + "</BindingInfo>", "more than 400000 elements"},
		"entities":          {`<!DOCTYPE a [<!ENTITY b "bbbb">]><BindingInfo>&b;</BindingInfo>`, "invalid character entity"},
		"character set":     {`<?xml version="1.0" encoding="x-unheard-of"?><BindingInfo/>`, "unknown character set"},
		"escaped": {`<BindingInfo><ReceivePortCollection><ReceivePort Name="P"><ReceiveLocations><ReceiveLocation Name="L">
<ReceiveLocationTransportTypeData>&lt;CustomProps&gt;</ReceiveLocationTransportTypeData></ReceiveLocation></ReceiveLocations></ReceivePort></ReceivePortCollection></BindingInfo>`, "f.xml:2: receive location L"},
	} {
		if _, err := Read([]File{{"f.xml", []byte(test.text)}}); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: got %v, want %q", name, err, test.want)
		}
	}
}

// A name from the exported file cannot break out of its comment.
func TestNamesCannotInjectLines(t *testing.T) {
	file := estate(t)
	file.Data = bytes.ReplaceAll(file.Data, []byte(`Name="Partner"`), []byte("Name=\"x&#10;hosts: {evil: {}}&#x85;y: 1\""))
	_, d := imported(t, Options{}, file)
	if _, ok := d.Hosts["evil"]; ok || d.SendPorts["x-hosts-evil-y-1"].Adapter != "sftp" {
		t.Errorf("got hosts %v", d.Hosts)
	}
}

func FuzzRead(f *testing.F) {
	f.Add([]byte(master))
	f.Add(largeExport(2).Data)
	f.Add(exportOf(receivePort("in", ediReceive+pipelineData("ReceivePipelineData", "FileArchive ArchiveTo=/a"), ""), sendPort("out", "EDI.ST01 == 850", backupToDisk)).Data)
	f.Add([]byte(strings.NewReplacer("FILE", "SFTP", "FTP", "POP3").Replace(master)))
	f.Add([]byte(`<BindingInfo><SendPortCollection><SendPort Name="%a%"><PrimaryTransport><Address>\\a</Address><TransportType Name="FILE"/></PrimaryTransport></SendPort></SendPortCollection></BindingInfo>`))
	f.Fuzz(func(t *testing.T, data []byte) {
		export, err := Read([]File{{"f.xml", data}})
		if err != nil {
			return
		}
		made, err := export.Deployment(Options{})
		if err != nil {
			t.Fatal(err)
		}
		// Invalid bindings may yield an invalid deployment, but it must always be well-formed.
		var found config.Findings
		if _, err := config.ParseDeployment("app.yaml", []byte(made.Deployment), config.Facts{}); errors.As(err, &found) {
			for _, finding := range found {
				if finding.Path == "" && !strings.Contains(finding.Problem, "comments") && !strings.Contains(finding.Problem, "nothing") && finding.Unlisted == 0 {
					t.Fatalf("%v\n%s", finding, made.Deployment)
				}
			}
		}
	})
}
