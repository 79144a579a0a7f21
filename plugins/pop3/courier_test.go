package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/sdk"
)

// Courier requires UTF8 before it serves emails with non-ASCII headers, and ten seconds between
// logins.
func TestCourier(t *testing.T) {
	server := servers.Start(t, "courier")
	mail := "Subject: M\xe4rz\r\n\r\nhello\r\n"
	for _, name := range []string{"1.a.test", "2.b.test"} {
		staged := filepath.Join(server.Data, "tmp", name)
		if err := os.WriteFile(staged, []byte(strings.ReplaceAll(mail, "\r\n", "\n")), 0o644); err != nil {
			t.Fatal(err)
		}
		if err := os.Chown(staged, servers.SessionUID, servers.SessionUID); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(staged, filepath.Join(server.Data, "new", name)); err != nil {
			t.Fatal(err)
		}
	}
	s := newTestSource(t, map[string]any{"address": server.Address(0), "user": server.Info["user"], "password": server.Info["password"]})
	for _, item := range mustList(t, s, 2) {
		if got := mustRead(t, s, item); !strings.Contains(got, mail) {
			t.Errorf("mail is %q", got)
		}
		if err := s.Settle(testContext(t), item); !sdk.IsBusy(err) {
			t.Errorf("settle: %v", err)
		}
	}
	if _, err := s.List(testContext(t)); !sdk.IsBusy(err) {
		t.Errorf("the next listing: %v, want it to wait for the next login", err)
	}
	left, err := filepath.Glob(filepath.Join(server.Data, "*", "*.test*"))
	if err != nil || len(left) != 0 {
		t.Errorf("remaining files: %v, %v", left, err)
	}
}
