package web

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/testkit/testlog"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// fixedMessages returns the same messages for every request.
type fixedMessages struct {
	replaceChecker
	list []api.Message
}

func (f fixedMessages) Message(context.Context, string) (*api.Message, error) { return &f.list[0], nil }

func (f fixedMessages) Messages(context.Context, api.MessageFilter) (*api.MessageList, error) {
	return &api.MessageList{Messages: f.list}, nil
}

// renderForTeam renders a page for a user who may deploy hr and view sales.
func renderForTeam(t *testing.T, route string, messages ...api.Message) string {
	t.Helper()
	e := newEstate(0)
	e.addPort("hr.out", "hr.main", "file")
	pages, err := New(fixedMessages{replaceChecker{estate: e}, messages}, testlog.New(t), nil)
	if err != nil {
		t.Fatal(err)
	}
	ctx := api.WithPrincipal(t.Context(), &api.Principal{Role: api.RoleLimited, Applications: []string{"hr:deploy", "sales:view"}})
	w := httptest.NewRecorder()
	pages[route](w, httptest.NewRequestWithContext(ctx, http.MethodGet, "/messages", nil))
	return w.Body.String()
}

func TestResumeIsNotOfferedForAMissingItem(t *testing.T) {
	const missing = "no longer at its source; `fairlead message content` shows any stored copy"
	for _, c := range []struct {
		where, reason string
		resumable     bool
	}{
		{missing, "rejected; it is not listed at its source any more", false},
		{missing, "it is not listed any more, and not every port has confirmed it", true},
		{"in the data directory of a; it is no longer at its source", "rejected", true},
	} {
		m := api.Message{ID: "m", Location: "hr.in", State: api.MessageSuspended, Where: c.where, Reason: "scrambled", Gone: c.where == missing}
		m.ReasonCode = reasons.OfSuspension(reasons.Reason{Text: c.reason}).Code
		page := renderForTeam(t, "GET /messages/{id}", m)
		for text, want := range map[string]bool{
			">Resume<": c.resumable, ">Redirect<": c.resumable, ">Discard and delete<": true, ">Correct content<": true, "`": false,
		} {
			if got := strings.Contains(page, text); got != want {
				t.Errorf("%+v: page has %s is %t", c, text, got)
			}
		}
	}
}

func TestOnlyPermittedMessagesAreSelectable(t *testing.T) {
	page := renderForTeam(t, "GET /messages",
		api.Message{ID: "own", Location: "hr.in", State: api.MessageSuspended},
		api.Message{ID: "other", Location: "sales.in", State: api.MessageSuspended},
	)
	for _, text := range []string{`name="chosen"`, `value="own"`} {
		if got := strings.Count(page, text); got != 1 {
			t.Errorf("the list has %s %d times, want once", text, got)
		}
	}
}
