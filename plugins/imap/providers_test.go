package main

import (
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestThrottlingPausesTheEndpointAtEveryStep(t *testing.T) {
	for refusal, wait := range map[string]time.Duration{
		"BAD Request is throttled. Suggested Backoff Time: 25000 milliseconds": 25 * time.Second,
		"NO Server Unavailable. 15":                        0,
		"NO [THROTTLED] slow down":                         0,
		"NO [ALERT] Too many simultaneous connections.":    0,
		"NO Account exceeded command or bandwidth limits.": 0,
	} {
		for _, command := range []string{"LOGIN", "SELECT", "SEARCH", "RFC822.SIZE", "BODY.PEEK", "STORE"} {
			server := startScripted(t, func(s *scriptedServer) { s.refusals = map[string]string{command: refusal} })
			err := receiveFirst(t, newTestSource(t, server.props))
			if !sdk.IsDisconnected(err) || sdk.RetryAfter(err) != wait || strings.Contains(err.Error(), "password") {
				t.Errorf("%s: %v with a pause of %v, want %v", command, err, sdk.RetryAfter(err), wait)
			}
		}
	}
}

// receiveFirst lists, reads and settles the first email.
func receiveFirst(t *testing.T, s *source) error {
	t.Helper()
	items, err := s.List(testContext(t))
	if err != nil {
		return err
	}
	if _, _, err := read(testContext(t), s, items[0]); err != nil {
		return err
	}
	return s.Settle(testContext(t), items[0])
}

func TestLostLoginIsRenewed(t *testing.T) {
	logins := 0
	server := startScripted(t, func(s *scriptedServer) {
		s.intercept = func(command string) ([]string, string) {
			if strings.HasPrefix(command, "LOGIN") {
				logins++
			}
			if logins == 1 && strings.Contains(command, "BODY.PEEK") {
				return nil, "BAD User is authenticated but not connected."
			}
			return nil, ""
		}
	})
	if err := receiveFirst(t, newTestSource(t, server.props)); err != nil {
		t.Error(err)
	}
}

func TestEmailWithoutRealContentIsAnError(t *testing.T) {
	content := func(text string) []string { return []string{"1 FETCH (UID 11 " + text + ")"} }
	for _, c := range []struct {
		untagged   []string
		done, want string
	}{
		{content(literalOf(mailtest.ExchangeNotice("IMAP4"))), "OK done", "error notice"},
		{content(literalOf("")), "OK done", "empty email"},
		{content("BODY[] NIL"), "OK done", "sends no content"},
		{nil, "OK done", "sends no content"},
		{nil, "NO [UNAVAILABLE] UID FETCH Server error while fetching messages", "sends other emails"},
	} {
		server := startScripted(t, func(s *scriptedServer) {
			s.intercept = func(command string) ([]string, string) {
				if strings.HasPrefix(command, "UID FETCH 11 ") && strings.Contains(command, "BODY.PEEK") {
					return c.untagged, c.done
				}
				return nil, ""
			}
		})
		s := newTestSource(t, server.props)
		items := mustList(t, s, 2)
		_, _, err := read(testContext(t), s, items[0])
		mailtest.Contains(t, err, c.want)
		if sdk.IsGone(err) || sdk.IsDisconnected(err) {
			t.Errorf("%v would never suspend the email", err)
		}
		mustRead(t, s, items[1])
	}
}

func TestIDIsSentToServersThatRequireIt(t *testing.T) {
	identified := false
	server := startScripted(t, func(s *scriptedServer) {
		s.caps = " ID"
		s.intercept = func(command string) ([]string, string) {
			switch {
			case strings.HasPrefix(command, "ID "):
				identified = true
				return []string{`ID ("name" "server" "vendor" "example")`}, "OK done"
			case strings.HasPrefix(command, "SELECT") && !identified:
				return nil, "NO SELECT Unsafe Login"
			}
			return nil, ""
		}
	})
	if err := receiveFirst(t, newTestSource(t, server.props)); err != nil {
		t.Error(err)
	}
}

// The scripted server ignores the subject in any search that it accepts.
func TestSearchWorksWithoutServerSupport(t *testing.T) {
	for _, refusals := range []map[string]string{
		nil,
		{"CHARSET": "NO [BADCHARSET (US-ASCII)] The specified charset is not supported."},
		{"SUBJECT": "BAD invalid argument"},
		{"SUBJECT": "NO [UNAVAILABLE] UID SEARCH backend error"},
		{"SEARCH": "NO [SERVERBUG] internal error"},
	} {
		for _, subject := range []string{"order 12", "FÜR Order 12"} {
			server := startScripted(t, func(s *scriptedServer) { s.refusals = refusals })
			s := newTestSource(t, mailtest.With(server.props, "search_subject", subject))
			item := mustList(t, s, 1)[0]
			if err := s.Settle(testContext(t), item); err != nil || item.Context["mail.uid"] != "12" {
				t.Errorf("%v, %q: found %s; settle: %v", refusals, subject, item.Key, err)
			}
			mustList(t, s, 0)
		}
	}
}

func TestEmailThatCannotBeMatchedIsReported(t *testing.T) {
	server := startScripted(t, func(s *scriptedServer) { s.refusals = map[string]string{"HEADER.FIELDS": "OK done"} })
	s := newTestSource(t, mailtest.With(server.props, "search_subject", "order"))
	var reported error
	s.reportError = func(err error) { reported = err }
	mustList(t, s, 0)
	mailtest.Contains(t, reported, "UID 11", "no header")
}

func TestEmailThatStaysAfterRemovalFailsSettle(t *testing.T) {
	for _, props := range [][]any{{"after_delivery", "delete"}, {"after_delivery", "move", "move_to", "Done"}} {
		server := startScripted(t, func(s *scriptedServer) {
			s.caps = " MOVE X-GM-EXT-1"
			s.intercept = func(command string) ([]string, string) {
				if strings.HasPrefix(command, "UID EXPUNGE") {
					s.flags[11] = ""
				}
				if strings.HasPrefix(command, "UID MOVE") {
					if s.copies++; s.copies > 1 {
						t.Error("the email was copied again")
					}
				}
				return nil, ""
			}
		})
		s := newTestSource(t, mailtest.With(server.props, props...))
		item := mustList(t, s, 2)[0]
		for range 2 {
			mailtest.Contains(t, s.Settle(testContext(t), item), "All Mail", "after_delivery")
		}
		if again := mustList(t, s, 2)[0]; again.Key != item.Key {
			t.Errorf("the key changed from %s to %s", item.Key, again.Key)
		}
	}
}

func TestMissingTargetIsCreatedWithoutTryCreate(t *testing.T) {
	created := false
	server := startScripted(t, func(s *scriptedServer) {
		s.intercept = func(command string) ([]string, string) {
			created = created || strings.HasPrefix(command, "CREATE")
			if strings.HasPrefix(command, "UID COPY") && !created {
				return nil, "NO The destination mailbox could not be found."
			}
			return nil, ""
		}
	})
	if err := receiveFirst(t, newTestSource(t, mailtest.With(server.props, "after_delivery", "move", "move_to", "Done"))); err != nil {
		t.Error(err)
	}
}

func TestRefusedTargetIsNamed(t *testing.T) {
	server := startScripted(t, func(s *scriptedServer) {
		s.intercept = func(command string) ([]string, string) {
			if strings.HasPrefix(command, "UID COPY") || strings.HasPrefix(command, "CREATE") {
				return nil, "NO Invalid command."
			}
			return nil, ""
		}
	})
	err := receiveFirst(t, newTestSource(t, mailtest.With(server.props, "after_delivery", "move", "move_to", "Done")))
	for _, want := range []string{"move email to mailbox Done", "Invalid command", "INBOX."} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want it to mention %q", err, want)
		}
	}
}
