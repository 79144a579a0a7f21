package main

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
	"github.com/fairlead-io/fairlead/sdk"
)

// oneEmailServer holds one email and gives a special response to one command.
func oneEmailServer(command, response string) *scripted {
	s := &scripted{answers: map[string][]string{
		"CAPA": {"+OK\r\nUSER\r\n."}, "USER": {"+OK"}, "PASS": {"+OK"}, "LIST": {"+OK\r\n1 5\r\n."}, "UIDL": {"+OK\r\n1 a\r\n."},
		"RETR": {"+OK\r\nSubject: s\r\n\r\nx\r\n."}, "DELE": {"+OK"}, "QUIT": {"+OK"},
	}}
	s.answers[command] = []string{response}
	return s
}

// receiveFirst lists, reads and deletes the first email.
func receiveFirst(t *testing.T, s *source) error {
	t.Helper()
	items, err := s.List(testContext(t))
	if err != nil {
		return err
	}
	if _, _, _, err := read(t, s, items[0]); err != nil {
		return err
	}
	mustSettle(t, s, items[0])
	return s.Flush(testContext(t))
}

func TestThrottlingPausesTheEndpointAtEveryStep(t *testing.T) {
	for _, command := range []string{"PASS", "LIST", "UIDL", "RETR", "DELE", "QUIT"} {
		server := oneEmailServer(command, "-ERR Request is throttled. Suggested Backoff Time: 25000 milliseconds")
		err := receiveFirst(t, newTestSource(t, mailtest.With(startScripted(t, server), "password", "secret")))
		if sdk.RetryAfter(err) != 25*time.Second || strings.Contains(err.Error(), ";") {
			t.Errorf("%s: %v with a pause of %v, want 25s and no remedy", command, err, sdk.RetryAfter(err))
		}
	}
}

func TestSubstituteIsNotDeliveredOrDeleted(t *testing.T) {
	for content, want := range map[string]string{mailtest.ExchangeNotice("POP3"): "error notice", "": "empty email"} {
		server := oneEmailServer("RETR", "+OK\r\n"+content+".")
		s := openTestSource(t, startScripted(t, server), time.Hour)
		mailtest.Contains(t, receiveFirst(t, s), want)
		s.Close()
		if slices.Contains(server.commands(), "QUIT") {
			t.Errorf("sent QUIT, on which a server may delete what was read: %q", server.commands())
		}
	}
}
