package main

import (
	"fmt"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestFetchItemOrderDoesNotMatter(t *testing.T) {
	for name, content := range map[string]func(uid int, mail string) string{
		"UID first": func(uid int, mail string) string { return fmt.Sprintf("UID %d %s", uid, literalOf(mail)) },
		"UID last":  func(uid int, mail string) string { return fmt.Sprintf("%s UID %d", literalOf(mail), uid) },
		"among others": func(uid int, mail string) string {
			return fmt.Sprintf("FLAGS () %s MODSEQ (17) UID %d", literalOf(mail), uid)
		},
		"flags change first": func(uid int, mail string) string {
			return fmt.Sprintf("UID %d FLAGS ())\r\n* 1 FETCH (UID %d %s", uid, uid, literalOf(mail))
		},
		"flags change first, UID last": func(uid int, mail string) string {
			return fmt.Sprintf("FLAGS () UID %d)\r\n* 1 FETCH (%s UID %d", uid, literalOf(mail), uid)
		},
		"flags change afterwards": func(uid int, mail string) string {
			return fmt.Sprintf("%s UID %d)\r\n* 1 FETCH (FLAGS () UID %d", literalOf(mail), uid, uid)
		},
	} {
		t.Run(name, func(t *testing.T) {
			server := startScripted(t, func(s *scriptedServer) { s.content = content })
			for _, mode := range []string{"raw", "parts"} {
				s := newTestSource(t, mailtest.With(server.props, "after_delivery", "keep", "content", mode))
				for i, item := range mustList(t, s, 2) {
					want := map[string]string{"raw": scriptedMail(11 + i), "parts": fmt.Sprintf("body %d\r\n", 11+i)}[mode]
					if item.Size != int64(len(scriptedMail(11+i))) {
						t.Errorf("size is %d, want %d", item.Size, len(scriptedMail(11+i)))
					}
					if got := mustRead(t, s, item); got != want {
						t.Errorf("mail %d is %q, want %q", 11+i, got, want)
					}
				}
			}
		})
	}
}

func TestContentWithWrongUIDIsRejected(t *testing.T) {
	for name, content := range map[string]func(uid int, mail string) string{
		"other UID": func(_ int, mail string) string { return literalOf(mail) + " UID 99" },
		"no UID":    func(_ int, mail string) string { return literalOf(mail) },
	} {
		t.Run(name, func(t *testing.T) {
			server := startScripted(t, func(s *scriptedServer) { s.content = content })
			s := newTestSource(t, server.props)
			item := mustList(t, s, 2)[0]
			_, _, err := read(testContext(t), s, item)
			mailtest.Contains(t, err, "instead of 11")
			mustList(t, s, 2)
		})
	}
}

func TestEarlyCloseWithUIDLastDoesNotBlockNextRead(t *testing.T) {
	server := startScripted(t, func(s *scriptedServer) {
		s.content = func(uid int, mail string) string { return fmt.Sprintf("%s UID %d", literalOf(mail), uid) }
	})
	s := newTestSource(t, server.props)
	items := mustList(t, s, 2)
	content, err := s.Open(testContext(t), items[0])
	if err != nil {
		t.Fatal(err)
	}
	if err := content.Close(); err == nil {
		t.Error("Close succeeded for an email that was not read")
	}
	if got := mustRead(t, s, items[1]); got != scriptedMail(12) {
		t.Errorf("next mail reads %q", got)
	}
}

func TestTemporaryServerFailureIsDisconnected(t *testing.T) {
	for refusal, passes := range map[string]bool{
		"NO [UNAVAILABLE] temporary failure": true,
		"NO [INUSE] locked":                  true,
		"NO [SERVERBUG] cannot fetch this":   false,
		"NO no such part":                    false,
	} {
		server := startScripted(t, func(s *scriptedServer) { s.refusals = map[string]string{"BODY.PEEK": refusal} })
		s := newTestSource(t, server.props)
		_, err := s.Open(testContext(t), mustList(t, s, 2)[0])
		if err == nil || sdk.IsDisconnected(err) != passes {
			t.Errorf("%s: %v, marked as disconnected: %v, want %v", refusal, err, !passes, passes)
		}
	}
}
