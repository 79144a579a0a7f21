package main

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/popd"
	"github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
	"github.com/fairlead-io/fairlead/sdk"
)

// Two locations share a maildrop whose server allows one session at a time. An email that one
// has read must be deleted before the other can see it, regardless of the server's retention.
func TestSessionLockHoldsUntilReadEmailsAreDeleted(t *testing.T) {
	server := startServer(t, popd.Config{Capabilities: []string{"EXPIRE NEVER"}})
	for i := range 3 {
		server.Deliver(plainMail(i))
	}
	props := mailtest.With(server.props, "session_lock", true)
	one, other := newTestSource(t, props), newTestSource(t, props)
	items := mustList(t, one, 3)
	mustRead(t, one, items[0])
	mustRead(t, one, items[1])
	if _, err := one.List(testContext(t)); !sdk.IsBusy(err) {
		t.Errorf("a listing in between: %v, want the session to stay open", err)
	}
	if err := one.Settle(testContext(t), items[0]); !sdk.IsBusy(err) {
		t.Errorf("the first is delivered: %v, want it to wait for the second", err)
	}
	one.endIdle()
	for range 2 { // the second does not log in
		if _, err := other.List(testContext(t)); !sdk.IsBusy(err) {
			t.Errorf("the other location's listing: %v, want it to wait for its turn", err)
		}
	}
	longAgo := time.Now().Add(-maxLockout)
	other.lockout = lockout{first: longAgo, last: longAgo}
	if _, err := other.List(testContext(t)); !sdk.IsBusy(err) {
		t.Errorf("after a long pause: %v, want it to wait for its turn", err)
	}
	other.lockout = lockout{first: longAgo, last: time.Now().Add(-lockedRetryDelay)}
	_, err := other.List(testContext(t))
	if mailtest.Contains(t, err, "locked by another session"); !sdk.IsDisconnected(err) {
		t.Errorf("after a long lockout: %v, want the location to back off", err)
	}
	mustSettle(t, one, items[1])
	mustFlush(t, one)
	if left := mustList(t, other, 1); left[0].Key != items[2].Key {
		t.Errorf("the other location sees %s, want %s", left[0].Key, items[2].Key)
	}
	if n := server.commands("AUTH"); n != 5 {
		t.Errorf("%d logins, want one for the first location and four for the other", n)
	}
}
