package listeners

import (
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/as2test"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

const as2Outbox = "  outbox: {host: edi, adapter: file, endpoint: {directory: DIR/out, stable_for: 0s}, schedule: {every: 1s}, to: [%s]}"

func fileBytes(t *testing.T, path string) []byte {
	content, err := os.ReadFile(path)
	check(t, err)
	return content
}

// mockPeer serves the partner's URLs.
func (r *as2Rig) mockPeer(t *testing.T, serve http.HandlerFunc) {
	server := httptest.NewServer(serve)
	t.Cleanup(server.Close)
	r.peer.Info = map[string]string{"url": server.URL, "mdn_url": server.URL}
}

func TestAS2GuideExampleDeploys(t *testing.T) {
	r := startAS2(t, "", 1)
	_, app, _ := strings.Cut(string(fileBytes(t, "../../plugins/as2/README.md")), "```yaml")
	app, _, _ = strings.Cut(app, "```")
	local := strings.NewReplacer(":4080", "LISTEN", "https://as2.acme.example", "http://LISTEN", "/srv/edi/orders", "DIR/in", "secret:acme", "secret:peer")
	r.deploy(t, local.Replace(app))
}

// django-pyas2 tries only the first recipient, and ignores a Message-ID that it has refused.
func TestAS2PartnerHasSwitchedToItsNextCertificate(t *testing.T) {
	r := startAS2(t, "pyas2", 1)
	port := strings.Replace(fmt.Sprintf(as2Port, "p", ""), "certificates:", `certificates: "${file:DIR/FAIRLEAD.crt}", next_certificates:`, 1)
	port += "    retry: {attempts: 0}\n    in_doubt: suspend"
	r.deploy(t, as2Location+fmt.Sprintf(as2Outbox, "p")+as2Inbox+port)
	for i, name := range []string{"first", "second"} {
		check(t, os.WriteFile(r.path(name), []byte(name), 0o600))
		check(t, os.Rename(r.path(name), r.path("out/"+name)))
		r.awaitMDNs(t, "answer", "signed by CN=PEER", i+1)
	}
	r.awaitMDNs(t, "answer", "-r1@fairlead", 1) // only the first message needs a new ID
	awaitExactly(t, filepath.Join(r.peer.Data, "in"), map[string]string{"p-first": "first", "p-second": "second"})
}

func TestAS2RefusedMessageArrivesAfterAResume(t *testing.T) {
	r := startAS2(t, "pyas2", 1)
	app := as2Location + fmt.Sprintf(as2Outbox, "p") + as2Inbox
	port := fmt.Sprintf(as2Port, "p", "")
	check(t, os.WriteFile(r.path("out/invoice"), []byte("invoice"), 0o600))
	r.deploy(t, app+strings.Replace(port, "${secret:peer}", "${file:DIR/FAIRLEAD.crt}", 1))
	r.cli.AwaitOutput("invoice", "message", "list", "--state", "suspended")
	r.deploy(t, app+port)
	r.cli.Run("message", "resume", "--all", "--location", "outbox", "--yes")
	awaitExactly(t, filepath.Join(r.peer.Data, "in"), map[string]string{"p-invoice": "invoice"})
}

func TestAS2MessageIDChangesOnlyAfterARefusalWithoutDoubt(t *testing.T) {
	r := startAS2(t, "", 1)
	statuses := []int{http.StatusBadRequest, http.StatusInternalServerError, http.StatusBadRequest, http.StatusBadRequest}
	var mu sync.Mutex
	var ids []string
	r.mockPeer(t, func(w http.ResponseWriter, request *http.Request) {
		_, _ = io.Copy(io.Discard, request.Body)
		mu.Lock()
		defer mu.Unlock()
		w.WriteHeader(statuses[len(ids)%len(statuses)])
		ids = append(ids, request.Header.Get("Message-ID"))
	})
	sent := func() []string {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(ids)
	}
	check(t, os.WriteFile(r.path("out/invoice"), []byte("invoice"), 0o600))
	r.deploy(t, as2Location+fmt.Sprintf(as2Outbox, "p")+as2Inbox+fmt.Sprintf(as2Port, "p", "")+"    retry: {attempts: 0}")
	for i := range statuses {
		if i > 0 {
			r.Stop(t, r.Nodes[0])
			check(t, r.Nodes[0].Start())
			r.AwaitReady(t, r.Nodes[0])
			r.cli.AwaitSuccess("message", "resume", "--all", "--location", "outbox", "--yes")
		}
		await.Until(t, "the partner has answered", func() bool { return len(sent()) > i })
		r.cli.AwaitOutput("invoice", "message", "list", "--state", "suspended")
	}
	got := sent()
	second := strings.Replace(got[0], "@", "-r1@", 1)
	if want := []string{got[0], second, second, second}; !slices.Equal(got, want) {
		t.Errorf("got the Message-IDs %q, want %q", got, want)
	}
}

func TestAS2UnverifiedMDNIsInDoubtAndNeverResent(t *testing.T) {
	r := startAS2(t, "", 1)
	partner, err := as2test.NewPartner(fileBytes(t, r.path("PEER.pem")), fileBytes(t, r.path("FAIRLEAD.crt")))
	check(t, err)
	var posts atomic.Int64
	r.mockPeer(t, func(w http.ResponseWriter, request *http.Request) {
		body, _ := io.ReadAll(request.Body)
		answer := httptest.NewRecorder()
		if _, err := partner.Receive(answer, request.Header, body); err == nil {
			posts.Add(1)
		}
		w.Header().Set("Content-Type", answer.Header().Get("Content-Type"))
		io.WriteString(w, strings.Replace(answer.Body.String(), "processed", "Processed", 1)) // breaks the signature
	})
	app := func(settings string) string {
		port := func(name string) string {
			return fmt.Sprintf(as2Port, name, settings) + "    retry: {attempts: 2, interval: 1s}\n"
		}
		return as2Location + fmt.Sprintf(as2Outbox, "plain, careful, diverting") + as2Inbox +
			"  spare: {host: edi, adapter: file, endpoint: {directory: DIR}}" +
			port("plain") + port("careful") + "    backup: inbox\n    in_doubt: suspend" + port("diverting") + "    backup: spare"
	}
	check(t, os.WriteFile(r.path("out/order"), []byte("order"), 0o600))
	r.deploy(t, app(""))
	r.cli.AwaitOutput("order", "message", "list", "--state", "suspended")
	r.cli.AwaitOutput("port: diverting outcome: unknown", "message", "list", "-o", "yaml")

	r.deploy(t, app("mdn: unsigned"))
	r.cli.Run("message", "resume", "--all", "--location", "outbox", "--yes")
	id := r.awaitMDNs(t, "answer", "MDN for", 2)
	if got, backup := posts.Load(), delivered(t, r.path("in")); got != 3 || len(backup) > 0 {
		t.Errorf("got %d requests from 3 ports, and %v at the backup despite in_doubt: suspend", got, backup)
	}
	r.cli.AwaitOutput("duplicate", "status")
	out := r.cli.Run("message", "show", id, "-o", "json")
	if !strings.Contains(out, "to backup port spare") || strings.Contains(out, "sending the message again") || strings.Contains(out, `"repeat"`) {
		t.Errorf("only the backup must be reported as a possible duplicate: %s", out)
	}
}

func TestAS2DiscardedMessageKeepsItsWrongMDN(t *testing.T) {
	r := startAS2(t, "", 1)
	r.mockPeer(t, func(w http.ResponseWriter, request *http.Request) {
		w.Header().Set("Content-Type", "multipart/report; boundary=b")
		fmt.Fprintf(w, "--b\r\nContent-Type: message/disposition-notification\r\n\r\nOriginal-Message-ID: %s\r\n"+
			"Disposition: automatic-action; processed\r\nReceived-Content-MIC: d3Jvbmc=, sha256\r\n\r\n--b--\r\n", request.Header.Get("Message-ID"))
	})
	check(t, os.WriteFile(r.path("out/order"), []byte("order"), 0o600))
	port := fmt.Sprintf(as2Port, "p", "mdn: unsigned, archive_directory: DIR") + "    retry: {attempts: 1, interval: 1s}\n    in_doubt: suspend"
	r.deploy(t, as2Location+fmt.Sprintf(as2Outbox, "p")+as2Inbox+port)
	r.cli.AwaitOutput("order", "message", "list", "--state", "suspended")
	r.cli.Run("message", "discard", "--all", "--location", "outbox", "--yes")
	r.awaitMDNs(t, "detail", "d3Jvbmc=", 1)
	if names, _ := filepath.Glob(r.path("*/*-unconfirmed.tar")); len(names) != 1 || !strings.Contains(string(fileBytes(t, names[0])), "d3Jvbmc=") {
		t.Errorf("the archives %q lack the MDN", names)
	}
}

// postPlain sends an unprotected message that asks for an MDN, at mdn_url if the partner has one.
func (r *as2Rig) postPlain(t *testing.T, from, id, content string) {
	r.postAs(t, "", from, id, content)
}

func (r *as2Rig) postAs(t *testing.T, contentType, from, id, content string) {
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+r.address, strings.NewReader(content))
	check(t, err)
	request.Close = true
	request.Header = http.Header{
		"AS2-From": {from}, "AS2-To": {"FAIRLEAD"}, "Message-ID": {id}, "Content-Type": {contentType},
		"Disposition-Notification-To": {"x"}, "Receipt-Delivery-Option": {r.peer.Info["mdn_url"]},
	}
	response, err := http.DefaultClient.Do(request)
	check(t, err)
	response.Body.Close()
}

func TestAS2ProofShowsTheMDNOfPartsAndRefusals(t *testing.T) {
	r := startAS2(t, "", 1)
	location := strings.Replace(as2Location, `mdn_url: "MDN_URL"`, "allow_unsigned: true, allow_unencrypted: true", 1)
	r.deploy(t, location+"    steps: [{step: split, with: {format: json}}]"+as2Inbox)
	r.postPlain(t, "async", "<good>", "[1, 2]")
	r.postPlain(t, "async", "<bad>", "[")
	r.awaitMDNs(t, "sender_receipt", "MDN for <good>: processed;", 2)
	r.awaitMDNs(t, "sender_receipt", "MDN for <bad>: processed/error", 1)
}

func TestAS2PendingMDNSurvivesDeploymentsAndARestart(t *testing.T) {
	r := startAS2(t, "", 1)
	var up atomic.Bool
	r.mockPeer(t, func(w http.ResponseWriter, _ *http.Request) {
		if !up.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	app := func(partners ...string) string {
		text := as2Location
		for _, id := range partners {
			text += "        - {id: " + id + ", allow_unsigned: true, allow_unencrypted: true, mdn_url: MDN_URL}\n"
		}
		return text + "      archive_directory: DIR" + as2Inbox
	}
	archived := func(kind string) int {
		names, _ := filepath.Glob(r.path("*/*-" + kind + ".tar"))
		return len(names)
	}
	r.deploy(t, app("stays", "leaves"))
	r.postPlain(t, "stays", "<1>", "order")
	r.postPlain(t, "leaves", "<1>", "order")
	r.deploy(t, app("stays"))
	r.deploy(t, app("stays", "joins"))
	r.postPlain(t, "joins", "<1>", "order")
	r.Stop(t, r.Nodes[0])
	check(t, r.Nodes[0].Start())
	r.AwaitReady(t, r.Nodes[0])
	r.cli.AwaitOutput("gave up posting", "status")
	r.cli.AwaitOutput("cannot post an MDN to stays", "status")
	if got := archived("unconfirmed"); got != 3 {
		t.Errorf("got %d unconfirmed archives, want 3", got)
	}
	if out := r.cli.Run("message", "export"); strings.Contains(out, "MDN for") {
		t.Errorf("the export shows an MDN that was not sent: %s", out)
	}
	up.Store(true)
	await.Until(t, "the MDNs are posted", func() bool { return archived("received") == 2 })
	r.awaitMDNs(t, "sender_receipt", "MDN for <1>: processed;", 2)
}

func TestAS2AttachmentsAreReadable(t *testing.T) {
	r := startAS2(t, "", 1)
	location := strings.Replace(as2Location, `mdn_url: "MDN_URL"`, "allow_unsigned: true, allow_unencrypted: true", 1)
	inbox := strings.Replace(as2Inbox, "{{filename}}", "{{mime.filename}}", 1)
	r.deploy(t, location+"    steps: [{step: mime, with: {action: decode, split: true}}]"+inbox)
	part := func(name, encoding, content string) string {
		return "--b\r\nContent-Type: application/octet-stream; name=" + name + "\r\nContent-Transfer-Encoding: " + encoding + "\r\n\r\n" + content + "\r\n"
	}
	for id, parts := range map[string]string{
		"<two>": part("order", "binary", "ISA*1~") + part("drawing", "base64", "JVBERi0x"),
		"<one>": part("single", "binary", "ISA*2~"),
	} {
		r.postAs(t, "multipart/related; boundary=b", "async", id, parts+"--b--\r\n")
	}
	awaitExactly(t, r.path("in"), map[string]string{"order": "ISA*1~", "drawing": "%PDF-1", "single": "ISA*2~"})
}

func TestAS2MDNURLGetsALoginThatIsNeverShown(t *testing.T) {
	const password = "correct-horse-battery"
	r := startAS2(t, "", 1)
	var up atomic.Bool
	r.mockPeer(t, func(w http.ResponseWriter, request *http.Request) {
		if user, got, _ := request.BasicAuth(); user != "edi" || got != password || !up.Load() {
			http.Error(w, "denied "+got+" "+request.Header.Get("Authorization"), http.StatusUnauthorized)
		}
	})
	login := `"MDN_URL", allow_unsigned: true, allow_unencrypted: true, mdn_user: edi, mdn_password: ` + password
	r.deploy(t, strings.Replace(as2Location, `"MDN_URL"`, login, 1)+as2Inbox)
	// Some partners repeat the login in their requests.
	r.peer.Info["mdn_url"] = strings.Replace(r.peer.Info["url"], "://", "://edi:"+password+"@", 1)
	r.postPlain(t, "async", "<1>", "order")
	r.postPlain(t, "unsigned", "<2>", "order")
	r.cli.AwaitOutput("cannot post an MDN", "status")
	r.cli.AwaitOutput("asks for an asynchronous MDN", "status")
	shown := r.cli.Run("status", "-o", "json") + r.cli.Run("location", "show", "partners", "-o", "json") + r.cli.Run("message", "list", "-o", "json") + string(fileBytes(t, r.Nodes[0].LogFile()))
	for _, secret := range []string{password, base64.StdEncoding.EncodeToString([]byte("edi:" + password))} {
		if strings.Contains(shown, secret) {
			t.Errorf("%s is shown: %s", secret, shown)
		}
	}
	up.Store(true)
	r.awaitMDNs(t, "sender_receipt", "MDN for <1>: processed;", 1)
}
