package main

import (
	"slices"
	"testing"

	"github.com/emersion/go-imap/v2"

	"github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestOpenedEmailIsReceivedOrReported(t *testing.T) {
	server := startServer(t)
	server.deliver(t, plainMail(1), imap.FlagSeen)
	server.deliver(t, plainMail(2), imap.FlagSeen, imap.FlagDeleted)
	for _, c := range []struct {
		properties       []any
		listed, reported int
	}{
		{[]any{"search", "auto"}, 0, 0},
		{[]any{"search", "auto", "after_delivery", "delete"}, 1, 0},
		{[]any{"search", "auto", "after_delivery", "keep"}, 1, 0},
		{[]any{"search", "unseen", "after_delivery", "delete"}, 0, 0},
		{[]any{"after_delivery", "mark"}, 0, 0},
		{[]any{"after_delivery", "delete"}, 0, 1},
		{[]any{"after_delivery", "delete", "split", "attachments"}, 0, 1},
		{[]any{"after_delivery", "delete", "search_subject", "other"}, 0, 0},
	} {
		s := newAnySource(t, mailtest.With(server.props, c.properties...))
		items, err := s.List(testContext(t))
		omitted := slices.Collect(s.(sdk.Omitter).Omitted())
		if err != nil || len(items) != c.listed || len(omitted) != c.reported {
			t.Errorf("%v: listed %d and reported %d, %v; want %d and %d", c.properties, len(items), len(omitted), err, c.listed, c.reported)
		}
	}
}
