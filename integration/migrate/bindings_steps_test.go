package migrate

import (
	"encoding/json"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// mappedBindings maps orders to invoices, routes by the resulting type, and sends invoices zipped.
const mappedBindings = `<BindingInfo><SendPortCollection>
  <SendPort Name="Invoices"><TransmitPipeline Name="Acme.Send"/>
    <SendPipelineData><Root><Stages><Stage><Components><Component Name="Vendor.ZipFile">
      <Properties><Enabled vt="11">-1</Enabled><FileExtension>.zip</FileExtension></Properties></Component></Components></Stage></Stages></Root></SendPipelineData>
    <PrimaryTransport><Address>/invoices/%SourceFileName%</Address><TransportType Name="FILE"/></PrimaryTransport>
    <Filter><Group><Statement Property="BTS.MessageType" Operator="0" Value="urn:acme#Invoice"/></Group></Filter></SendPort>
  <SendPort Name="Pings"><PrimaryTransport><TransportType Name="nulladapter"/></PrimaryTransport>
    <Filter><Group><Statement Property="BTS.MessageType" Operator="0" Value="Ping"/></Group></Filter></SendPort>
  <SendPort Name="Errors"><PrimaryTransport><Address>/errors/%MessageID%</Address><TransportType Name="FILE"/></PrimaryTransport>
    <Filter><Group><Statement Property="ErrorReport.ReceivePortName" Operator="0" Value="Orders"/></Group></Filter></SendPort>
</SendPortCollection><ReceivePortCollection><ReceivePort Name="Orders"><ReceiveLocations><ReceiveLocation Name="Orders">
  <Address>/orders/*.xml</Address><ReceiveLocationTransportType Name="FILE"/><Enable>true</Enable>
  <ReceivePipeline Name="Microsoft.BizTalk.DefaultPipelines.XMLReceive"/></ReceiveLocation></ReceiveLocations>
  <Transforms><Transform FullName="Acme.OrderToInvoice"/></Transforms><RouteFailedMessage>true</RouteFailedMessage>
</ReceivePort></ReceivePortCollection></BindingInfo>`

// inferredBindings has pipelines whose names yield the remaining kinds of steps.
const inferredBindings = `<BindingInfo><SendPortCollection><SendPort Name="All"><TransmitPipeline Name="Acme.CsvZipGzip"/>
  <PrimaryTransport><Address>/all/%MessageID%</Address><TransportType Name="FILE"/></PrimaryTransport></SendPort>
</SendPortCollection><ReceivePortCollection><ReceivePort Name="All"><ReceiveLocations><ReceiveLocation Name="All">
  <Address>/everything/*</Address><ReceiveLocationTransportType Name="FILE"/><ReceivePipeline Name="Acme.GunzipUnzipCsvEdi"/>
</ReceiveLocation></ReceiveLocations></ReceivePort></ReceivePortCollection></BindingInfo>`

const orderToInvoice = `<xsl:stylesheet xmlns:xsl="http://www.w3.org/1999/XSL/Transform" xmlns:s0="urn:acme" version="1.0">
  <xsl:template match="/s0:Order"><s0:Invoice/></xsl:template>
</xsl:stylesheet>`

// importDir is a directory in which a user imports bindings and tries the result.
type importDir struct {
	t   *testing.T
	dir string
}

func (d importDir) write(name, content string) {
	d.t.Helper()
	path := filepath.Join(d.dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		d.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o755); err != nil {
		d.t.Fatal(err)
	}
}

func (d importDir) fairlead(wantCode int, input string, args ...string) string {
	d.t.Helper()
	var stderr strings.Builder
	cli := testcluster.NewCLI(d.t, d.dir)
	cli.Binary = testcluster.Current(d.t).BinaryWith(d.t, "file", "steps", "discard")
	cmd := cli.Command(args...)
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &stderr
	out, err := cmd.Output()
	if cmd.ProcessState.ExitCode() != wantCode {
		d.t.Fatalf("fairlead %v: %v, want exit status %d\n%s%s", args, err, wantCode, out, &stderr)
	}
	return string(out)
}

// try runs an endpoint's steps, and checks the output's state, name, ports and reason.
func (d importDir) try(endpoint, message string, wantCode int, want string) {
	d.t.Helper()
	out := d.fairlead(wantCode, message, "test", "step", "-f", "app.yaml", endpoint, "--name", "a.1.xml", "-o", "json", "-")
	var report struct {
		Outputs []struct {
			State, Name, Reason string
			To                  []string
		}
	}
	if err := json.Unmarshal([]byte(out), &report); err != nil || len(report.Outputs) != 1 {
		d.t.Fatalf("%v\n%s", err, out)
	}
	o := report.Outputs[0]
	if got := o.State + " " + o.Name + " [" + strings.Join(o.To, " ") + "] " + o.Reason; !strings.HasPrefix(got, want) {
		d.t.Errorf("%s %s: got %q, want %q", endpoint, message, got, want)
	}
}

func TestImportedStepsRouteByMessageType(t *testing.T) {
	// Not parallel: Mono compiles maps at low priority, and would starve beside the clusters of other tests.
	if testing.Short() || runtime.GOOS == "windows" {
		t.Skip("needs the built programs and Mono")
	}
	const order = `<Order xmlns="urn:acme"/>`
	d := importDir{t, t.TempDir()}

	// Without the stylesheet, the import is valid, but lets nothing through.
	d.write("inferred.xml", inferredBindings)
	d.write("app.yaml", d.fairlead(1, mappedBindings, "import", "bindings", "--plain-xml", "--require-flow", "-", "inferred.xml"))
	d.fairlead(0, "", "validate", "app.yaml")
	d.try("--location=orders", "<Ping/>", 1, "failed a.1.xml [] step 1 (set)")

	d.write("maps/Acme.OrderToInvoice.xsl", orderToInvoice)
	d.write("app.yaml", d.fairlead(0, mappedBindings, "import", "bindings", "--plain-xml", "-"))
	d.try("--location=orders", order, 0, "ok a.1.xml [invoices]")
	d.try("--location=orders", "<Ping/>", 0, "ok a.1.xml [pings]")
	d.try("--location=orders", "<Ping><a>", 1, "failed a.1.xml [errors]")
	d.try("--port=invoices", order, 0, "ok a.1.zip")
}
