package main

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestUnsupportedAfterDeliveryIsRejected(t *testing.T) {
	const readWrite, readOnly = "OK [READ-WRITE] selected", "OK [READ-ONLY] selected"
	const works = ""
	for _, c := range []struct {
		name, done string
		selected   []string
		// The remedy expected in the error, or works.
		mark, remove, keep string
	}{
		{"all flags kept", readWrite, []string{`OK [PERMANENTFLAGS (\Seen \Deleted \*)] kept`}, works, works, works},
		{"not announced", readWrite, nil, works, works, works},
		{"only new keywords announced", readWrite, []string{`OK [PERMANENTFLAGS (\*)] kept`}, works, works, works},
		{"no flags kept", readWrite, []string{`OK [PERMANENTFLAGS ()] none`}, "set after_delivery: keep,", "set after_delivery: keep,", works},
		{"others kept", readWrite, []string{`OK [PERMANENTFLAGS (\Answered \*)] some`}, "keep,", "keep,", works},
		{"seen kept", readWrite, []string{`OK [permanentflags (\seen)] one`}, works, "keep or mark,", works},
		{"deleted kept", readWrite, []string{`OK [PERMANENTFLAGS (\Deleted)] one`}, "keep or delete,", works, works},
		{"read-only", readOnly, nil, "keep,", "keep,", works},
		{"read-only, no flags kept", readOnly, []string{`OK [PERMANENTFLAGS ()] none`}, "is read-only", "is read-only", works},
		{"read-only, the user's own seen", readOnly, []string{`OK [PERMANENTFLAGS (\Seen)] yours`}, works, "keep or mark,", works},
		{"unstable UIDs", readWrite, []string{"NO [UIDNOTSTICKY] Non-persistent UIDs"}, "pop3 adapter", "pop3 adapter", "pop3 adapter"},
	} {
		for after, remedy := range map[string]string{afterMark: c.mark, afterDelete: c.remove, afterKeep: c.keep} {
			t.Run(c.name+", "+after, func(t *testing.T) {
				server := startScripted(t, func(s *scriptedServer) { s.selected, s.done = c.selected, c.done })
				s := newTestSource(t, mailtest.With(server.props, "after_delivery", after))
				if remedy != works {
					_, err := s.List(testContext(t))
					mailtest.Contains(t, err, "select mailbox INBOX", remedy)
					return
				}
				item := mustList(t, s, 2)[0]
				if after == afterKeep {
					return
				}
				if err := s.Settle(testContext(t), item); err != nil {
					t.Fatalf("settle: %v", err)
				}
				mustList(t, newTestSource(t, mailtest.With(server.props, "after_delivery", after)), 1)
			})
		}
	}
}

// Otherwise the email would be listed and delivered again on every poll.
func TestIgnoredFlagFailsSettle(t *testing.T) {
	for _, after := range []string{afterMark, afterDelete} {
		server := startScripted(t, func(s *scriptedServer) { s.ignoresFlags = true })
		s := newTestSource(t, mailtest.With(server.props, "after_delivery", after))
		err := s.Settle(testContext(t), mustList(t, s, 2)[0])
		mailtest.Contains(t, err, "did not store the flag", "after_delivery: keep")
		if sdk.IsGone(err) {
			t.Errorf("%s: %v counts as gone", after, err)
		}
	}
}

func FuzzParseAccess(f *testing.F) {
	for _, s := range []string{
		"* OK [PERMANENTFLAGS (\\Seen)] x\r\nT3 OK [READ-ONLY] x\r\n", "* NO [UIDNOTSTICKY]\r\n", "* OK [PERMANENTFLAGS\r\n", "* OK []",
		"* OK still here [READ-ONLY]\r\n", "",
	} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, answers []byte) {
		a := parseAccess(answers)
		text := strings.ToUpper(string(answers))
		if a.readOnly && !strings.Contains(text, "[READ-ONLY") || a.unstableUIDs && !strings.Contains(text, "[UIDNOTSTICKY") {
			t.Errorf("%q gives %+v", answers, a)
		}
		for _, flag := range a.permanent {
			if flag == "" || strings.ContainsAny(string(flag), " \r\n]") {
				t.Errorf("%q gives the flag %q", answers, flag)
			}
		}
	})
}
