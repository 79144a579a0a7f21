package main

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
)

func TestSharedMailboxOpensWithTheLoginCommand(t *testing.T) {
	server := startScripted(t, func(s *scriptedServer) {
		s.logins = " AUTH=PLAIN SASL-IR"
		s.refusals = map[string]string{"AUTHENTICATE": "NO AUTHENTICATE failed."}
	})
	shared := mailtest.With(server.props, "user", `me@example.org\orders`)
	if _, err := newTestSource(t, shared).List(t.Context()); err == nil || !strings.Contains(err.Error(), "auth: user") {
		t.Errorf("got %v, want advice to set auth", err)
	}
	if _, err := newTestSource(t, mailtest.With(shared, "auth", "user")).List(t.Context()); err != nil {
		t.Error(err)
	}
}
