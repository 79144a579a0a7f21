package main

import (
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/demo/popd"
	"github.com/fairlead-io/fairlead/sdk"
)

// deleteReadAtQuit makes the server delete the emails that a session has read at QUIT, as RFC
// 1939, 8 allows.
func deleteReadAtQuit(server *testServer) {
	server.SetFault(func(e popd.Event) popd.Fault {
		if e.Command == "QUIT" {
			for _, before := range server.Events() {
				if before.Session == e.Session && before.Command == "RETR" {
					server.Remove(before.UIDL)
				}
			}
		}
		return popd.None
	})
}

func TestUndeliveredEmailSurvivesSessionEnd(t *testing.T) {
	for name, end := range map[string]func(t *testing.T, s *source, server *testServer){
		"idleness": func(_ *testing.T, s *source, _ *testServer) { s.endIdle() },
		"close":    func(_ *testing.T, s *source, _ *testServer) { s.Close() },
		"listing":  func(t *testing.T, s *source, _ *testServer) { mustList(t, s, 3) },
		"refusal of another": func(t *testing.T, s *source, server *testServer) {
			last := s.session.items(s.props)[2]
			server.Remove(last.Key)
			if _, err := s.Open(testContext(t), last); !sdk.IsGone(err) {
				t.Errorf("open: %v, want gone", err)
			}
			server.Deliver(plainMail(3))
		},
		"deletion of another": func(t *testing.T, s *source, server *testServer) {
			server.Deliver(plainMail(3))
			mustSettle(t, s, mustList(t, s, 4)[2])
			mustFlush(t, s)
		},
	} {
		t.Run(name, func(t *testing.T) {
			server := startServer(t, popd.Config{Capabilities: []string{"EXPIRE 0"}})
			deleteReadAtQuit(server)
			for i := range 3 {
				server.Deliver(plainMail(i))
			}
			s := openTestSource(t, server.props, longIdle)
			if name != "close" {
				defer s.Close()
			}
			items := mustList(t, s, 3)
			for _, item := range items[:2] {
				mustRead(t, s, item)
			}
			end(t, s, server)
			if got := server.Mails(); len(got) != 3 || !slices.Equal(got[0], plainMail(0)) || !slices.Equal(got[1], plainMail(1)) {
				t.Errorf("remaining emails are %q, want 3, including the first two", got)
			}
		})
	}
}

func TestSeparateDeleteSessionOnlyWithUndeliveredEmails(t *testing.T) {
	server := startServer(t, popd.Config{Capabilities: []string{"EXPIRE 0"}})
	deleteReadAtQuit(server)
	for i := range 3 {
		server.Deliver(plainMail(i))
	}
	s := newTestSource(t, server.props)
	items := mustList(t, s, 3)
	for _, item := range items {
		mustRead(t, s, item)
	}
	mustSettle(t, s, items[1])
	mustFlush(t, s)
	if got := server.Mails(); len(got) != 2 || !slices.Equal(got[0], plainMail(0)) || !slices.Equal(got[1], plainMail(2)) {
		t.Fatalf("remaining emails are %q, want 0 and 2", got)
	}
	if n := server.commands("CONNECT"); n != 2 {
		t.Errorf("%d sessions, want 2: one that reads and one that deletes", n)
	}
	for _, item := range items[:1] {
		mustRead(t, s, item)
	}
	mustSettle(t, s, items[0], items[2])
	mustFlush(t, s)
	if n := server.commands("CONNECT"); n != 3 || server.Count() != 0 {
		t.Errorf("%d sessions, %d mails are left; want one session more, and no mail", n, server.Count())
	}
}

func TestQuitAfterReadDependsOnExpireCapability(t *testing.T) {
	for _, c := range []struct {
		name string
		cfg  popd.Config
		quit bool
	}{
		{"never", popd.Config{Capabilities: []string{"EXPIRE NEVER"}}, true},
		{"lower case", popd.Config{Capabilities: []string{"expire never"}}, true},
		{"days", popd.Config{Capabilities: []string{"EXPIRE 30"}}, true},
		{"days, by user", popd.Config{Capabilities: []string{"EXPIRE 5 USER"}}, true},
		{"none", popd.Config{Capabilities: []string{"EXPIRE 0"}}, false},
		{"none, by user", popd.Config{Capabilities: []string{"EXPIRE 0 USER"}}, false},
		{"without a value", popd.Config{Capabilities: []string{"EXPIRE"}}, false},
		{"no number", popd.Config{Capabilities: []string{"EXPIRE soon"}}, false},
		{"not announced", popd.Config{}, false},
		{"no CAPA", popd.Config{WithoutCAPA: true}, false},
		{"TLS", popd.Config{TLS: popd.Implicit}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			server := startServer(t, c.cfg)
			server.Deliver(plainMail(1))
			s := newTestSource(t, server.props)
			mustRead(t, s, mustList(t, s, 1)[0])
			s.endIdle()
			if server.Locked() {
				t.Error("the maildrop is locked after the session")
			}
			if got := server.commands("QUIT") == 1; got != c.quit {
				t.Errorf("QUIT sent: %v, want %v", got, c.quit)
			}
		})
	}
}
