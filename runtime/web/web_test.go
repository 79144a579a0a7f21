package web

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// hostile is a file name that an attacker could choose.
const hostile = `<script>alert(1)</script>"'&.xml`

// node is a backend with alerts, whose texts are all hostile.
type node struct {
	asked   api.MessageFilter
	message *api.Message // if set, it replaces the suspended message
	list    *api.MessageList
}

func (*node) Status(context.Context) (*api.Status, error) {
	now := time.Now()
	return &api.Status{
		Cluster: api.ClusterStatus{Name: "edi", Quorum: true, Leader: "node-a", Deployment: 3},
		Nodes:   []api.NodeStatus{{Name: "node-a", State: "alive", Reason: hostile}},
		Hosts:   []api.HostStatus{{Name: "intake", Clustered: true, Reason: hostile}},
		ReceiveLocations: []api.LocationStatus{{Name: "orders", LastItem: hostile, LastError: hostile, Suspended: 2, NextPoll: &now,
			Expected: []api.Expected{{Rule: hostile, AtLeast: 1, Due: &now, Missing: true}}, Left: []api.Left{{Reason: hostile, Names: []string{hostile}, Since: now}}}},
		SendPorts: []api.PortStatus{{Name: "erp", LastError: hostile, DownSince: &now}},
		Attention: []api.Attention{{Text: hostile, Cause: hostile, Action: hostile, Order: hostile, Since: &now}},
	}, nil
}

func (n *node) Messages(_ context.Context, f api.MessageFilter) (*api.MessageList, error) {
	n.asked = f
	if n.list != nil {
		return n.list, nil
	}
	if n.message != nil {
		return &api.MessageList{Messages: []api.Message{*n.message}}, nil
	}
	return &api.MessageList{Messages: []api.Message{{ID: "m1", Name: hostile, State: api.MessageSuspended, Reason: hostile, Since: time.Now()}}, Truncated: true}, nil
}

func (n *node) Message(_ context.Context, id string) (*api.Message, error) {
	if n.message != nil {
		return n.message, nil
	}
	if id != "m1" {
		return nil, api.NotFound("no message %q", id)
	}
	return &api.Message{
		ID: "m1", Name: hostile, State: api.MessageSuspended, Reason: hostile, Where: hostile, Context: map[string]string{hostile: hostile},
		History: []api.Step{{Kind: api.StepFailed, Text: hostile, Attempt: 2}},
	}, nil
}

func (*node) Events(context.Context, uint64) ([]api.Event, error) {
	gap := int64(81)
	return []api.Event{{Index: 7, Kind: "group-owned", Group: hostile, To: hostile, Text: hostile, By: hostile, GapMS: &gap, At: time.Now().Add(-time.Hour)}}, nil
}

func (*node) Deployments(context.Context) ([]api.Deployment, error) {
	return []api.Deployment{{Version: 3, Name: hostile}, {Version: 2}}, nil
}

func (*node) Compare(context.Context, uint64, uint64) ([]string, error) {
	return []string{hostile}, nil
}

// serve handles one request as a node would.
func serve(t *testing.T, n *node, r *http.Request) *httptest.ResponseRecorder {
	t.Helper()
	pages, err := New(n, slog.New(slog.DiscardHandler), nil)
	if err != nil {
		t.Fatal(err)
	}
	mux := http.NewServeMux()
	for pattern, page := range pages {
		mux.Handle(pattern, page)
	}
	w := httptest.NewRecorder()
	mux.ServeHTTP(w, r)
	return w
}

func get(t *testing.T, n *node, path string) *httptest.ResponseRecorder {
	t.Helper()
	return serve(t, n, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil))
}

// Untrusted names and errors are escaped on every page, and pages load nothing from other origins.
func TestUntrustedTextIsEscaped(t *testing.T) {
	for path, says := range map[string]string{
		"/": "1 thing needs attention", "/alerts": "Alerts", "/locations": "2 suspended", "/ports": "erp", "/ports/erp": "Down since", "/hosts": "intake",
		"/hosts/intake": "Next owner", "/nodes": "If this node fails", "/nodes/node-a": "Adapters",
		"/locations/orders": "overdue", "/messages": "narrow your search", "/messages/m1": "attempt 2", "/events": "81 ms", "/deployments": "Roll back",
	} {
		w := get(t, &node{}, path)
		body := w.Body.String()
		if w.Code != http.StatusOK || !strings.Contains(body, says) {
			t.Errorf("%s: %d, want a page with %q", path, w.Code, says)
		}
		if strings.Contains(body, "<script>") || !strings.Contains(body, "&lt;script&gt;alert(1)") {
			t.Errorf("%s: untrusted text is missing or not escaped", path)
		}
		if policy := w.Header().Get("Content-Security-Policy"); !strings.Contains(policy, "default-src 'none'") || strings.Contains(policy, "unsafe") {
			t.Errorf("%s: the policy is %q", path, policy)
		}
	}
}

func TestEmptyListCanBeExportedIfItsSearchStoppedEarly(t *testing.T) {
	for _, stopped := range []bool{true, false} {
		body := get(t, &node{list: &api.MessageList{Truncated: stopped}}, "/messages").Body.String()
		if strings.Contains(body, "Export as CSV") != stopped || strings.Contains(body, "No messages match") == stopped {
			t.Errorf("stopped early: %t; got %s", stopped, body)
		}
	}
}

func TestErrorsAreShownAsPages(t *testing.T) {
	if w := get(t, &node{}, "/messages/other"); w.Code != http.StatusNotFound || !strings.Contains(w.Body.String(), "no message") {
		t.Errorf("an unknown message: %d", w.Code)
	}
	if w := get(t, &node{}, "/messages?state=lost"); w.Code != http.StatusBadRequest || !strings.Contains(w.Body.String(), "unknown state") {
		t.Errorf("an unknown state: %d", w.Code)
	}
}

// Search input is literal text, and cannot inject a condition.
func TestSearchAcceptsAnyText(t *testing.T) {
	for _, text := range []string{`a"b`, `") || true || ("`, "größe\\\n", hostile} {
		n := &node{}
		if w := get(t, n, "/messages?text="+url.QueryEscape(text)); w.Code != http.StatusOK {
			t.Errorf("%q: %d", text, w.Code)
			continue
		}
		m, err := n.asked.Matcher()
		if err != nil {
			t.Errorf("%q: %v", text, err)
			continue
		}
		found, err := m.Matches(&api.Message{Name: "x" + text + "y"})
		other, otherErr := m.Matches(&api.Message{Name: "another"})
		if err != nil || otherErr != nil || !found || other {
			t.Errorf("%q finds other messages than those with that text", text)
		}
	}
}

func TestSignInPageRevealsNothing(t *testing.T) {
	if w := get(t, &node{}, api.SignInPath); w.Code != http.StatusOK || strings.Contains(w.Body.String(), "edi") || strings.Contains(w.Body.String(), "page.js") {
		t.Errorf("the page for signing in: %d %s", w.Code, w.Body)
	}
}

// A user who is sent back to the sign-in page sees why, and a signed-in user can sign out.
func TestSignInStateIsShown(t *testing.T) {
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil)
	r = r.WithContext(api.WithPrincipal(r.Context(), &api.Principal{Name: "anna@example.com", Role: api.RoleViewer}))
	if body := serve(t, &node{}, r).Body.String(); !strings.Contains(body, "anna@example.com, viewer") || strings.Contains(body, "data-post") {
		t.Errorf("the page does not say who has signed in: %s", body)
	}
	r = httptest.NewRequestWithContext(t.Context(), http.MethodGet, api.SignInPath, nil)
	r.AddCookie(&http.Cookie{Name: api.TokenCookie, Value: "of-yesterday"})
	if body := serve(t, &node{}, r).Body.String(); !strings.Contains(body, "Your session has ended") {
		t.Errorf("the page does not show the reason: %s", body)
	}
	w := serve(t, &node{}, httptest.NewRequestWithContext(t.Context(), http.MethodPost, signOutPath, nil))
	if cookies := w.Result().Cookies(); w.Code != http.StatusSeeOther || len(cookies) != 1 || cookies[0].MaxAge >= 0 {
		t.Errorf("signed out: %d %+v", w.Code, cookies)
	}
}

func TestOverviewSearch(t *testing.T) {
	for text, want := range map[string]bool{"ORD": true, "": true, "another": false} {
		for _, page := range []string{"/", "/locations"} {
			body := get(t, &node{}, page+"?find="+text).Body.String()
			if strings.Contains(body, `<a href="/locations/orders">`) != want || strings.Contains(body, "No matches") == want {
				t.Errorf("searched %s for %q: %s", page, text, body)
			}
		}
	}
}
