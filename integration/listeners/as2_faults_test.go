package listeners

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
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
	r.deploy(t, as2Location+fmt.Sprintf(as2Outbox, "p")+as2Inbox+port)
	for i, name := range []string{"first", "second"} {
		check(t, os.WriteFile(r.path(name), []byte(name), 0o600))
		check(t, os.Rename(r.path(name), r.path("out/"+name)))
		r.awaitMDNs(t, "answer", "signed by CN=PEER", i+1)
	}
	r.awaitMDNs(t, "answer", ".1@fairlead", 1) // only the first message needs a second request
	awaitExactly(t, filepath.Join(r.peer.Data, "in"), map[string]string{"p-first": "first", "p-second": "second"})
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
	r.cli.AwaitOutput("duplicate", "status")
	r.cli.AwaitOutput("port: diverting outcome: unknown", "message", "list", "-o", "yaml")

	r.deploy(t, app("mdn: unsigned"))
	r.cli.Run("message", "resume", "--all", "--location", "outbox", "--yes")
	r.awaitMDNs(t, "answer", "MDN for", 2)
	if got, backup := posts.Load(), delivered(t, r.path("in")); got != 3 || len(backup) > 0 {
		t.Errorf("got %d requests from 3 ports, and %v at the backup despite in_doubt: suspend", got, backup)
	}
}

func TestAS2PendingMDNSurvivesADeployment(t *testing.T) {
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
	for _, from := range []string{"stays", "leaves"} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+r.address, strings.NewReader("order"))
		check(t, err)
		request.Header = http.Header{"AS2-From": {from}, "AS2-To": {"FAIRLEAD"}, "Message-ID": {"<1>"}, "Receipt-Delivery-Option": {r.peer.Info["mdn_url"]}}
		response, err := http.DefaultClient.Do(request)
		check(t, err)
		response.Body.Close()
	}
	r.deploy(t, app("stays"))
	r.deploy(t, app("stays", "joins"))
	r.cli.AwaitOutput("gave up posting", "status")
	r.cli.AwaitOutput("cannot post an MDN to stays", "status")
	if got := archived("unconfirmed"); got != 2 {
		t.Errorf("got %d unconfirmed archives, want 2", got)
	}
	up.Store(true)
	await.Until(t, "the MDN is posted", func() bool { return archived("received") == 1 })
}
