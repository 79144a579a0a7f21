package cluster

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// provider is a site whose ports post to one URL, each for an account.
type provider struct {
	*site
	url string

	mu       sync.Mutex
	open     []string // the accounts that accept messages
	refused  int
	received []string // the account of each accepted message
}

func newProvider(t *testing.T, open ...string) *provider {
	p := &provider{site: &site{t: t, c: testcluster.Start(t, 1, testcluster.Adapters(t, "file", "http")), root: t.TempDir()}, open: open}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		p.mu.Lock()
		defer p.mu.Unlock()
		if account := r.Header.Get("X-Account"); slices.Contains(p.open, account) {
			p.received = append(p.received, account)
			return
		}
		p.refused++
		w.WriteHeader(http.StatusServiceUnavailable)
	}))
	t.Cleanup(server.Close)
	p.url = server.URL
	p.mkdir("in")
	p.put("order")
	return p
}

// file returns a deployment with ports of the form NAME=ACCOUNT. The order is routed to all but
// "initech" and "other", and "other" has a URL of its own.
func (p *provider) file(ports ...string) string {
	text := "hosts: {h: {clustered: true}}\nsend_ports:\n"
	unrouted := map[string]string{"initech": "invoice", "other": "invoice"}
	routes := "routes:\n"
	for _, port := range ports {
		name, account, _ := strings.Cut(port, "=")
		routes += fmt.Sprintf("  - {when: 'context[\"file.name\"] == \"%s\"', to: [%s]}\n", cmp.Or(unrouted[name], "order"), name)
		url := p.url
		if name == "other" {
			url += "/other"
		}
		text += fmt.Sprintf("  %s: {host: h, adapter: http, endpoint: {url: %q, headers: {X-Account: %s}}}\n", name, url, account)
	}
	return text + routes + fmt.Sprintf("receive_locations:\n  orders: {host: h, adapter: file, endpoint: {directory: %s/in, stable_for: 0s}, schedule: {every: 100ms}}\n", p.root)
}

func (p *provider) preview(ports ...string) string {
	p.t.Helper()
	return strings.Join(answer(p.t, p.c, p.file(ports...), true).Effects, "\n")
}

func (p *provider) deployPorts(ports ...string) {
	p.t.Helper()
	answer(p.t, p.c, p.file(ports...), false)
}

func (p *provider) awaitRefusal() {
	p.t.Helper()
	await.Until(p.t, "a message is refused", func() bool {
		p.mu.Lock()
		defer p.mu.Unlock()
		return p.refused > 0
	})
	p.awaitMessages("orders", api.MessageInFlight, 1)
}

func (p *provider) reopen(account string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.open = append(p.open, account)
}

// wantReceived waits until the file has left its source.
func (p *provider) wantReceived(want ...string) {
	p.t.Helper()
	p.await("in")
	p.mu.Lock()
	defer p.mu.Unlock()
	if !slices.Equal(p.received, want) {
		p.t.Errorf("the accounts %v received the message, want %v", p.received, want)
	}
}

func TestMessagesDoNotFollowToOtherCredentials(t *testing.T) {
	t.Parallel()
	for name, deployments := range map[string][][]string{
		"replaced":       {{"acme=acme"}, {"initech=initech"}},
		"added later":    {{"acme=acme"}, {"other=other"}, {"initech=initech"}},
		"added before":   {{"acme=acme", "initech=initech"}, {"initech=initech"}},
		"after a rename": {{"old=acme"}, {"acme=acme"}, {"initech=initech"}, {"initech=initech", "other=other"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newProvider(t, "initech")
			p.deployPorts(deployments[0]...)
			p.awaitRefusal()
			var previews string
			for _, ports := range deployments[1:] {
				previews += p.preview(ports...)
				p.deployPorts(ports...)
			}
			if !strings.Contains(previews, "1 waiting message will be suspended") || strings.Contains(previews, "renamed to initech") {
				t.Errorf("the previews are %q", previews)
			}
			p.awaitMessages("orders", "suspended", 1)
			p.resumeAll()
			p.awaitMessages("orders", "suspended", 1)

			p.reopen("acme")
			p.deployPorts("acme=acme")
			p.resumeAll()
			p.wantReceived("acme")
		})
	}
}

func TestSuspendedMessageFollowsARenameAndANewPassword(t *testing.T) {
	t.Parallel()
	p := newProvider(t, "new")
	p.deployPorts("acme=old")
	p.awaitRefusal()
	p.deployPorts("other=other")
	p.awaitMessages("orders", "suspended", 1)
	p.deployPorts("again=old")
	p.deployPorts("again=new")
	if got, want := p.preview("last=new"), "send port again is renamed to last and keeps its 1 waiting message"; got != want {
		t.Errorf("the preview is %q, want %q", got, want)
	}
	p.deployPorts("last=new")
	p.resumeAll()
	p.wantReceived("new")
}

func TestRemovingATwinIsNotCalledARename(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	p.deployPorts("acme=acme", "initech=acme")
	p.awaitRefusal()
	want := "send port acme is removed; initech has the same destination, and takes over its 1 waiting message"
	if got := p.preview("initech=acme"); got != want {
		t.Errorf("the preview is %q, want %q", got, want)
	}
}

func TestDeliveryToARemovedAccountDoesNotCountForAnother(t *testing.T) {
	t.Parallel()
	p := newProvider(t, "acme")
	p.deployPorts("acme=acme", "globex=globex")
	p.awaitRefusal()
	await.Until(t, "the delivery is recorded", func() bool {
		return !strings.Contains(p.preview("other=other"), "send port acme is removed")
	})
	p.deployPorts("other=other")
	p.awaitMessages("orders", "suspended", 1)
	p.reopen("globex")
	p.deployPorts("globex=globex")
	p.resumeAll()
	p.wantReceived("acme", "globex")
}

func TestPreviewCountsTheBacklogOfARemovedPort(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	for i := range 9 {
		p.put(fmt.Sprint("order", i))
	}
	file := func(port string) string {
		return fmt.Sprintf(`
hosts: {h: {clustered: true}}
send_ports:
  %[1]s: {host: h, adapter: http, endpoint: {url: %[2]q, headers: {X-Account: %[1]s}}}
receive_locations:
  orders: {host: h, adapter: file, endpoint: {directory: %[3]s/in, stable_for: 0s}, schedule: {every: 100ms}, ordered: true, to: [%[1]s]}
`, port, p.url, p.root)
	}
	answer(t, p.c, file("acme"), false)
	await.Success(t, time.Minute, func() error {
		preview := strings.Join(answer(t, p.c, file("initech"), true).Effects, "\n")
		if !strings.Contains(preview, "1 waiting message will be suspended") ||
			!strings.Contains(preview, "9 waiting messages are not routed yet, and will go to initech") {
			return fmt.Errorf("the preview is %q", preview)
		}
		return nil
	})
	renamed := strings.NewReplacer("  acme:", "  erp:", "[acme]", "[erp]").Replace(file("acme"))
	preview := strings.Join(answer(t, p.c, renamed, true).Effects, "\n")
	if !strings.Contains(preview, "keeps its 1 waiting message") ||
		!strings.Contains(preview, "9 waiting messages are not routed yet, and will go to erp") {
		t.Errorf("the preview of a rename is %q", preview)
	}
}
