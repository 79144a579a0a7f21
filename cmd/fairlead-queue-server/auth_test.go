package main

import (
	"errors"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
)

func wantPasswordRequired(t *testing.T, q *queues) {
	t.Helper()
	for name, credentials := range map[string]nats.Option{
		"no credentials":               nats.Name("anonymous"),
		"no password":                  nats.UserInfo(q.settings.User, ""),
		"wrong password":               nats.UserInfo(q.settings.User, "wrong"),
		"no password for admin":        nats.UserInfo(admin, ""),
		"adapters' password for admin": nats.UserInfo(admin, q.settings.Password),
	} {
		conn, err := nats.Connect("nats://"+q.ns.Addr().String(), credentials, nats.Timeout(time.Minute))
		if err == nil {
			conn.Close()
		}
		if !errors.Is(err, nats.ErrAuthorization) {
			t.Errorf("%s: got %v, want an authorization violation", name, err)
		}
	}
}

func TestSingleServerRequiresPassword(t *testing.T) {
	q := startServer(t, settingsOf(t, "a"))
	wantPasswordRequired(t, q)
	makeQueue(t, connect(t, q), "orders", 1)
	// Released versions stored their queues in this account.
	if streams := q.ns.GlobalAccount().JetStreamUsage().Streams; streams != 1 {
		t.Errorf("the global account has %d streams, want 1", streams)
	}
}

// A reload, which follows every change of routes or certificates, rebuilds the accounts.
func TestClusteredServerRequiresPasswordAfterReload(t *testing.T) {
	t.Parallel()
	settings := three(t, "a", "b", "c")[0]
	first := settings
	first.Routes = settings.Routes[:2]
	q := startServer(t, first)
	wantPasswordRequired(t, q)
	if err := q.change(settings); err != nil {
		t.Fatal(err)
	}
	wantPasswordRequired(t, q)
	connect(t, q)
}
