package main

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/emersion/go-imap/v2"

	"github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
	"github.com/fairlead-io/fairlead/sdk"
)

// newWatched returns a source that has listed its mailbox. The test starts IDLE itself.
func newWatched(t *testing.T, server *testServer) *source {
	t.Helper()
	s := newTestSource(t, server.props)
	s.stop()
	s.watch.running.Wait()
	s.ctx = t.Context()
	mustList(t, s, 0)
	s.watch.minLifetime = 0
	return s
}

// Regression: a listing that requested the connection just as the watcher took it waited five
// minutes.
func TestIdleYieldsToConcurrentRequest(t *testing.T) {
	s := newWatched(t, startServer(t, imap.CapUIDPlus, imap.CapIdle))
	s.busyCh <- struct{}{} // the watcher has taken the connection but has not started IDLE
	listed := make(chan error, 1)
	go func() {
		_, err := s.List(testContext(t))
		listed <- err
	}()
	mailtest.WaitFor(t, "a request for the connection", func() bool { return len(s.watch.wantCh) > 0 })
	var ended atomic.Bool
	go func() {
		defer ended.Store(true)
		s.idle()
		<-s.busyCh
	}()
	if err := <-listed; err != nil {
		t.Error(err)
	}
	notify(s.watch.wantCh) // in case IDLE is still running
	mailtest.WaitFor(t, "IDLE to end", ended.Load)
}

// Regression: after the connection dropped during IDLE, new emails waited for the next poll,
// which can be hours away.
func TestLostIdleConnectionTriggersListing(t *testing.T) {
	server := startServer(t, imap.CapUIDPlus, imap.CapIdle)
	s := newWatched(t, server)
	told := make(chan struct{}, 10)
	s.onNewMail = func() { told <- struct{}{} }
	var ended atomic.Bool
	go func() {
		defer ended.Store(true)
		s.idle()
	}()
	mailtest.WaitFor(t, "the IDLE command", func() bool { return server.Commands("IDLE") == 1 })
	server.DropSessions()
	mailtest.WaitFor(t, "IDLE to end", ended.Load)
	select {
	case <-told:
	default:
		t.Error("no listing was triggered")
	}
	mustList(t, s, 0)
}

// Regression: emails that waited two minutes behind a large one were suspended after five attempts.
func TestWaitingForConnectionIsBusy(t *testing.T) {
	server := startServer(t)
	server.deliver(t, plainMail(1))
	server.deliver(t, plainMail(2))
	s := newTestSource(t, server.props)
	items := mustList(t, s, 2)
	content, err := s.Open(testContext(t), items[0]) // holds the connection
	if err != nil {
		t.Fatal(err)
	}
	defer content.Close()
	ctx, cancel := context.WithTimeoutCause(t.Context(), time.Millisecond, errors.New("no progress"))
	defer cancel()
	if _, err := s.Open(ctx, items[1]); !sdk.IsBusy(err) {
		t.Errorf("blocked read: got %v, want a Busy error", err)
	}
	if _, err := s.List(ctx); !sdk.IsBusy(err) {
		t.Errorf("blocked listing: got %v, want a Busy error", err)
	}
}
