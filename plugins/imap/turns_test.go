package main

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/logins"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
	"github.com/fairlead-io/fairlead/sdk"
)

// dovecotLimit is the default of mail_max_userip_connections.
const dovecotLimit = 10

// limitedAccount starts Dovecot, and gives the test's sources the login store of a node.
func limitedAccount(t *testing.T) (server *mailtest.Dovecot, props map[string]any) {
	t.Helper()
	server = mailtest.StartDovecot(t, fmt.Sprint("MAX_CONNECTIONS=", dovecotLimit))
	store, err := logins.Create(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	for _, variable := range store.Env() {
		name, value, _ := strings.Cut(variable, "=")
		t.Setenv(name, value)
	}
	return server, map[string]any{"address": server.Address(2), "user": server.User, "password": server.Password}
}

// sessionOf returns the source's current session, or nil.
func sessionOf(t *testing.T, s *source) *session {
	t.Helper()
	if err := s.acquire(testContext(t)); err != nil {
		t.Fatal(err)
	}
	defer s.free()
	return s.session
}

func TestLocationsOfOneAccountTakeTurns(t *testing.T) {
	for _, idle := range []bool{true, false} {
		t.Run(fmt.Sprint("idle=", idle), func(t *testing.T) {
			server, props := limitedAccount(t)
			server.Deliver(t, plainMail(0))
			props = mailtest.With(props, "idle", idle, "after_delivery", "keep")
			var all []*source
			for range dovecotLimit + 2 {
				s := newTestSource(t, props)
				mustList(t, s, 1)
				all = append(all, s)
			}
			for _, s := range all {
				if got := mustRead(t, s, mustList(t, s, 1)[0]); got != string(plainMail(0)) {
					t.Errorf("read %q", got)
				}
			}
		})
	}
}

func TestIdleEndsOnlyWhileItsConnectionIsWanted(t *testing.T) {
	server, props := limitedAccount(t)
	var changes atomic.Int64
	s := newTestSource(t, props)
	s.turns.rest = 2 * wantedCheck
	s.onNewMail = func() { changes.Add(1) }
	mustList(t, s, 0)
	first := sessionOf(t, s)
	for range dovecotLimit - 1 {
		mustList(t, newTestSource(t, props), 0)
	}
	before := changes.Load()
	server.Deliver(t, plainMail(0))
	await.Until(t, "IDLE reports the email", func() bool { return changes.Load() > before })
	if sessionOf(t, s) != first {
		t.Fatal("the connection was closed within the limit")
	}

	before = changes.Load()
	mustList(t, newTestSource(t, props), 1)
	await.Receive(t, "the connection is closed", first.client.Closed())
	sessionOf(t, s) // another use must not cancel the listing
	await.Until(t, "the location asks for a listing, which resumes IDLE", func() bool { return changes.Load() > before })
	if !s.turns.account.IsSessionWanted() {
		t.Error("the location waited until no other wanted a connection")
	}
}

func TestALimitThatOtherClientsFillIsReported(t *testing.T) {
	_, props := limitedAccount(t)
	s := newTestSource(t, props)
	s.turns.maxWait = wantedCheck / 10
	var other *session
	for range dovecotLimit {
		var err error
		if other, err = connect(testContext(t), s.props, func() {}); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(other.close)
	}
	_, err := s.List(testContext(t))
	if mailtest.Contains(t, err, "close other clients"); !sdk.IsDisconnected(err) {
		t.Errorf("got %v, want the location to back off", err)
	}
	other.close()
	s.turns.maxWait = maxTurnWait
	mustList(t, s, 0)
}
