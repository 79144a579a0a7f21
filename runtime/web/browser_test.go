package web

import (
	"context"
	"fmt"
	"io"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/chromium"
	"github.com/fairlead-io/fairlead/internal/testkit/testlog"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// attack is a name that runs as a script unless it is escaped.
const attack = `<img src=x onerror="globalThis.attacked=1">'"`

// cluster is a backend behind the real API that records the commands it receives.
type cluster struct {
	api.Backend // nil; covers the methods that the console does not use

	messages []api.Message
	mu       sync.Mutex
	orders   []string
}

func newCluster(messages int) *cluster {
	c := &cluster{}
	for i := range messages {
		c.messages = append(c.messages, api.Message{
			ID: fmt.Sprintf("0199a0b0-0000-7000-8000-%012d", i), Name: fmt.Sprintf("%s %d.edi", attack, i), Location: "orders", State: api.MessageSuspended,
			Reason: attack, Pending: []string{"erp"}, Since: time.Now().Add(-time.Hour), Context: map[string]string{"mail.from": attack},
		})
	}
	return c
}

func (c *cluster) note(format string, args ...any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.orders = append(c.orders, fmt.Sprintf(format, args...))
}

func (c *cluster) given() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.orders)
}

func (c *cluster) Status(context.Context) (*api.Status, error) {
	now := time.Now()
	return &api.Status{
		Cluster:          api.ClusterStatus{Name: "edi", Quorum: true, Leader: "node-a", Deployment: 2},
		Nodes:            []api.NodeStatus{{Name: "node-a", Role: "member", State: "alive", Version: "1.0", Owns: []string{"intake"}}},
		Hosts:            []api.HostStatus{{Name: "intake", Group: "intake", Clustered: true, Owner: "node-a", State: "running", Standby: "node-b"}},
		ReceiveLocations: []api.LocationStatus{{Name: "orders", Host: "intake", State: "backing-off", Node: "node-a", Suspended: len(c.messages), LastItem: attack, LastError: attack, NextPoll: &now}},
		SendPorts:        []api.PortStatus{{Name: "erp", Host: "intake", State: "ready", LastError: attack}, {Name: "archive", Host: "intake", State: "stopped", Stopped: true}},
		Attention: []api.Attention{
			{Kind: "port", Name: "archive", Type: "port-stopped", Title: "port archive was stopped by an operator", Action: "start it when ready", Order: "fairlead port start archive", Since: &now},
			{Kind: "location", Name: "orders", Type: "messages-suspended", Title: attack, Cause: attack, Action: attack, Order: "fairlead message list --state suspended", Since: &now},
		},
	}, nil
}

func (c *cluster) Messages(_ context.Context, f api.MessageFilter) (*api.MessageList, error) {
	m, err := f.Matcher()
	if err != nil {
		return nil, err
	}
	list := &api.MessageList{}
	for i := range c.messages {
		if ok, err := m.Matches(&c.messages[i]); err != nil {
			return nil, err
		} else if ok && len(list.Messages) == m.Filter.Limit {
			list.Truncated = true
		} else if ok {
			list.Messages = append(list.Messages, c.messages[i])
		}
	}
	return list, nil
}

func (c *cluster) Message(_ context.Context, id string) (*api.Message, error) {
	for i := range c.messages {
		if c.messages[i].ID == id {
			return &c.messages[i], nil
		}
	}
	return nil, api.NotFound("no message %s", id)
}

func (c *cluster) ResumeMessages(_ context.Context, o api.MessageCommand) (*api.CommandReply, error) {
	c.note("resume %d %s", len(o.IDs), o.Port)
	return &api.CommandReply{Done: len(o.IDs)}, nil
}

func (c *cluster) DiscardMessages(_ context.Context, o api.MessageCommand) (*api.CommandReply, error) {
	c.note("discard %d", len(o.IDs))
	return &api.CommandReply{Done: len(o.IDs) - 1, Skipped: []api.SkippedMessage{{ID: o.IDs[0], Reason: attack}}}, nil
}

func (c *cluster) ResendMessage(_ context.Context, _ string, r api.ResendRequest) (*api.ResendReply, error) {
	c.note("resend %s", r.Port)
	return &api.ResendReply{}, nil
}

func (c *cluster) SetLocation(_ context.Context, name, order string) (*api.LocationStatus, error) {
	c.note("location %s %s", name, order)
	return &api.LocationStatus{Name: name}, nil
}

func (c *cluster) SetPort(_ context.Context, name, order string) (*api.PortStatus, error) {
	c.note("port %s %s", name, order)
	return &api.PortStatus{Name: name}, nil
}

func (c *cluster) MoveHost(_ context.Context, name, to string) (*api.MoveReply, error) {
	c.note("host %s move %s", name, to)
	return &api.MoveReply{}, nil
}

func (c *cluster) Events(_ context.Context, after uint64) ([]api.Event, error) {
	if after > 0 {
		return nil, nil
	}
	hour := func(n int) time.Time { return time.Now().Add(time.Duration(n) * time.Hour) }
	return []api.Event{
		{Index: 1, Kind: "group-owned", Group: "intake", To: "node-a", Cause: "deploy", At: hour(-9)}, {Index: 2, Kind: "group-unowned", Group: "intake", Cause: "lease", At: hour(-4)},
		{Index: 3, Kind: "group-owned", Group: "intake", From: "node-a", To: "node-b", Cause: "death", At: hour(-3), Text: attack},
	}, nil
}

func (c *cluster) FollowEvents(ctx context.Context, _ uint64, _ func(api.Event) error) error {
	<-ctx.Done()
	return ctx.Err()
}

func (c *cluster) Deployments(context.Context) ([]api.Deployment, error) {
	return []api.Deployment{{Version: 2, Name: attack, At: time.Now()}, {Version: 1, Name: "app.yaml", At: time.Now()}}, nil
}

func (c *cluster) DeploymentFile(context.Context, uint64) (*api.DeploymentFile, error) {
	return nil, api.NotFound("not kept")
}

func (c *cluster) Compare(context.Context, uint64, uint64) ([]string, error) {
	return []string{attack}, nil
}

func (c *cluster) Restore(_ context.Context, version uint64, dryRun bool) (*api.DeployReply, error) {
	if dryRun {
		return &api.DeployReply{Changed: true, Version: 3, Differences: []string{"send port erp: removed"}}, nil
	}
	c.note("restore %d", version)
	return &api.DeployReply{Changed: true, Version: 3}, nil
}

func (c *cluster) Content(context.Context, string, int) (*api.Content, error) {
	return &api.Content{Name: "a.html", Size: int64(len(attack)), Parts: 1, Body: io.NopCloser(strings.NewReader(attack))}, nil
}

func (c *cluster) serve(t *testing.T) string {
	t.Helper()
	return serveBackend(t, c)
}

// serveBackend serves the console and the real API, and returns the address.
func serveBackend(t *testing.T, c interface {
	api.Backend
	Backend
}) string {
	t.Helper()
	log := testlog.New(t)
	pages, err := New(c, log, nil)
	if err != nil {
		t.Fatal(err)
	}
	s := httptest.NewServer(api.NewServer(c, api.Options{Pages: pages, Log: log}).Handler())
	t.Cleanup(func() {
		s.CloseClientConnections() // the browser may still be following events
		s.Close()
	})
	return s.URL
}

// Click every command button in the console.
func TestEveryCommandInBrowser(t *testing.T) {
	b := chromium.Start(t)
	c := newCluster(10_000)
	c.messages[9000].State = api.MessageSettled
	node := c.serve(t)
	for _, step := range []struct{ page, before, button, order, asks string }{
		{"/", "", `.attention button`, "port archive start", ""},
		{"/locations", "", `button[data-post="/v1/locations/orders/poll"]`, "location orders poll", ""},
		{"/locations", "", `button[data-post="/v1/locations/orders/stop"]`, "location orders stop", "Stop location orders"},
		{"/ports", "", `button[data-post="/v1/ports/erp/stop"]`, "port erp stop", "Stop port erp"},
		{"/hosts", "", `button[data-post="/v1/hosts/intake/move"]`, "host intake move ", "Move host intake"},
		{"/locations/orders", "", `button[data-post="/v1/locations/orders/poll"]`, "location orders poll", ""},
		{"/messages", "document.querySelector('[data-choose]').click()", `#chosen [data-post$=resume]`, "resume 200 ", ""},
		{"/messages", "document.querySelectorAll('[name=chosen]')[3].click(); elsewhere.value = 'archive'", `#elsewhere + button`, "resume 1 archive", "Redirect 1 message to port archive"},
		{"/messages", "document.querySelector('[data-choose]').click()", `#chosen [data-post$=discard]`, "discard 200", "Discard 200 messages"},
		{"/messages/" + c.messages[7].ID, "", `[data-post$=resume]`, "resume 1 ", ""},
		{"/messages/" + c.messages[7].ID, "elsewhere.value = 'archive'", `#elsewhere + button`, "resume 1 archive", "Redirect this message to port archive"},
		{"/messages/" + c.messages[7].ID, "", `[data-post$=discard]`, "discard 1", "Discard this message"},
		{"/messages/" + c.messages[9000].ID, "", `[data-post$=resend] button`, "resend ", "Send this message again to its ports"},
		{"/messages/" + c.messages[9000].ID, "document.querySelector('[name=port]').value = 'archive'", `[data-post$=resend] button`, "resend archive", "Send this message again to archive"},
		{"/deployments", "", `[data-post="/v1/deployments/1/restore"]`, "restore 1", "Roll back application default to version 1?\n\nsend port erp: removed"},
	} {
		b.Open(node + step.page)
		before := len(c.given())
		b.Run(step.before + "; document.querySelector(`" + step.button + "`).click()")
		b.Await("notice.textContent.startsWith('Done')")
		if got := c.given()[before:]; !slices.Equal(got, []string{step.order}) {
			t.Errorf("%s on %s sent the commands %q, want %q", step.button, step.page, got, step.order)
		}
		if asked := fmt.Sprint(b.Run("asked.join()")); (asked != "") != (step.asks != "") || !strings.Contains(asked, step.asks) {
			t.Errorf("%s on %s asks %q, want %q", step.button, step.page, asked, step.asks)
		}
	}
	checkResendDialog(t, b, c, node)
	checkReplaceDialog(t, b, c, node)
}

// All messages are reachable and can be found by name, sender and time. Their names are never
// executed.
func TestManyMessagesWithHostileNamesInBrowser(t *testing.T) {
	b := chromium.Start(t)
	c := newCluster(10_000)
	node := c.serve(t)
	b.Open(node + "/messages")
	pages := 1
	for ; b.Run("!!document.querySelector('[rel=next]')") == true; pages += 7 {
		b.Open(fmt.Sprint(b.Run("document.querySelector('[rel=next]').href.replace(/page=([0-9]+)/, (_, n) => 'page=' + (+n + 6))")))
	}
	if text := fmt.Sprint(b.Run("document.querySelector('.pager').innerText")); !strings.Contains(text, "9801 to 10000 of 10000") {
		t.Errorf("the last page says %q", text)
	}
	for query, want := range map[string]string{
		"?text=+9942.EDI": "1 to 1 of 1", "?sender=globalThis": "1 to 200", "?sender=nobody": "", "?since=2035-01-01T00:00": "",
	} {
		b.Open(node + "/messages" + query)
		if text := fmt.Sprint(b.Run("document.querySelector('.pager').innerText")); !strings.Contains(text, want) || want == "" && strings.Contains(text, "of") {
			t.Errorf("%s finds %q, want %q", query, text, want)
		}
	}
	for _, page := range []string{"/", "/messages", "/messages/" + c.messages[0].ID, "/locations/orders", "/events", "/deployments"} {
		b.Open(node + page)
		if b.Run("globalThis.attacked === undefined && !document.querySelector('img[onerror]') && document.body.innerText.includes('onerror')") != true {
			t.Errorf("%s: an untrusted name was not escaped", page)
		}
	}
	b.Call("Page.navigate", map[string]any{"url": node + "/v1/messages/" + c.messages[0].ID + "/content?show=text"}, nil)
	b.Await("location.pathname.endsWith('/content') && document.body !== null && document.body.innerText.includes('onerror')")
	if b.Run("!document.querySelector('img[onerror]')") != true {
		t.Error("untrusted content was rendered as HTML")
	}
}
