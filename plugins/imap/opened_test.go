package main

import (
	"testing"

	"github.com/emersion/go-imap/v2"

	"github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
)

func TestFirstPollReceivesOpenedEmailsUnlessItMarks(t *testing.T) {
	server := startServer(t)
	server.deliver(t, plainMail(1), imap.FlagSeen)
	server.deliver(t, plainMail(2), imap.FlagSeen, imap.FlagDeleted)
	for _, c := range []struct {
		properties []any
		listed     int
	}{
		{[]any{"after_delivery", "mark"}, 0},
		{[]any{"after_delivery", "delete"}, 1},
		{[]any{"after_delivery", "keep"}, 1},
		{[]any{"after_delivery", "delete", "search", "unseen"}, 0},
		{[]any{"after_delivery", "delete", "search_subject", "other"}, 0},
	} {
		s := newAnySource(t, mailtest.With(server.props, c.properties...))
		items, err := s.List(testContext(t))
		if err != nil || len(items) != c.listed {
			t.Errorf("%v: listed %d, %v; want %d", c.properties, len(items), err, c.listed)
		}
	}
}
