package api

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
)

// closedByLeader learns from the leader that the cluster requires authentication.
type closedByLeader struct {
	Backend
	closed atomic.Bool
}

func (b *closedByLeader) AwaitLeader(context.Context) { b.closed.Store(true) }

func TestAnonymousChangeIsRecheckedAfterElection(t *testing.T) {
	b := &closedByLeader{Backend: sample()}
	s := NewServer(b, Options{Log: slog.New(slog.DiscardHandler), CurrentTokensOnly: func(context.Context) bool { return b.closed.Load() }})
	r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/v1/hosts/intake/stop", strings.NewReader("{}"))
	r.RemoteAddr = "127.0.0.1:4711"
	r.Header.Set("Content-Type", "application/json")
	w := httptest.NewRecorder()
	s.Handler().ServeHTTP(w, r)
	if !b.closed.Load() || w.Code != http.StatusUnauthorized {
		t.Errorf("got %d %s, want 401 after the wait", w.Code, w.Body)
	}
}
