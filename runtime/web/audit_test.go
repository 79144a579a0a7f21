package web

import (
	"context"
	"log/slog"
	"net/http"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/internal/audit"
)

// audited is a console whose node records events.
type audited struct {
	*console
	events []string
}

func (a *audited) RecordAudit(ctx context.Context, e audit.Event) {
	a.events = append(a.events, e.Kind+" "+api.Caller(ctx)+": "+e.Text)
}

func TestSessionsAreAudited(t *testing.T) {
	a := &audited{console: newConsole(t)}
	log := slog.New(slog.DiscardHandler)
	pages, err := New(a, log, nil)
	if err != nil {
		t.Fatal(err)
	}
	a.handler = api.NewServer(a, api.Options{Pages: pages, TokensOnly: true, Log: log}).Handler()
	a.signIn("fairlead_WRONG")
	session := a.signIn(a.token)
	a.request(http.MethodGet, "/", session, "")
	a.request(http.MethodPost, signOutPath, session, "")
	a.request(http.MethodPost, signOutPath, session, "")
	want := []string{"sign-in-refused : web console, with a token", "signed-in token anna: web console, as admin", "signed-out token anna: web console"}
	if !slices.Equal(a.events, want) {
		t.Errorf("got %q, want %q", a.events, want)
	}
}
