package main

import (
	"errors"
	"slices"
	"testing"

	"github.com/emersion/go-imap/v2"

	"github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
)

// location opens a new owner of one location for each poll.
type location struct {
	server *testServer
	store  memoryStore
}

// poll checks the listing, and settles the given emails.
func (l *location) poll(t *testing.T, properties []any, want []imap.UID, settle ...imap.UID) {
	t.Helper()
	s := newSourceWith(t, mailtest.With(l.server.props, properties...), &l.store).(*source)
	for i, item := range mustList(t, s, len(want)) {
		uid := item.Handle.(ref).uid
		if uid != want[i] {
			t.Fatalf("listed UID %d, want %d", uid, want[i])
		}
		if slices.Contains(settle, uid) {
			if err := s.Settle(testContext(t), item); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// change runs commands as a user with a mail client would.
func (l *location) change(t *testing.T, op imap.StoreFlagsOp, flag imap.Flag, uids ...imap.UID) {
	t.Helper()
	s := newTestSource(t, l.server.props)
	err := s.attempt(testContext(t), func(se *session) error {
		return errors.Join(
			se.client.Store(imap.UIDSetNum(uids...), &imap.StoreFlags{Op: op, Flags: []imap.Flag{flag}, Silent: true}, nil).Close(),
			se.client.Expunge().Close())
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestUsersDoNotChangeWhichEmailsAreNew(t *testing.T) {
	l := &location{server: startServer(t)}
	l.server.deliver(t, plainMail(1), imap.FlagSeen)
	suspended := l.server.deliver(t, plainMail(2))
	l.server.deliver(t, plainMail(3), imap.FlagSeen)
	l.poll(t, nil, []imap.UID{suspended})

	opened := l.server.deliver(t, plainMail(4), imap.FlagSeen)
	l.change(t, imap.StoreFlagsAdd, imap.FlagSeen, suspended)
	l.poll(t, nil, []imap.UID{suspended, opened}, opened)

	l.change(t, imap.StoreFlagsDel, imap.FlagSeen, opened)
	l.poll(t, nil, []imap.UID{suspended}, suspended)
	l.poll(t, nil, nil)
	l.poll(t, []any{"search", "unseen"}, []imap.UID{opened})
}

func TestWiderFilterDoesNotDeliverOldOpenedEmails(t *testing.T) {
	for _, narrow := range [][]any{{"search_subject", "Order 1"}, {"search", "unseen"}} {
		l := &location{server: startServer(t)}
		l.poll(t, narrow, nil)
		opened := l.server.deliver(t, plainMail(1), imap.FlagSeen)
		unread := l.server.deliver(t, plainMail(2))
		l.server.deliver(t, plainMail(3), imap.FlagSeen)
		if narrow[0] == "search" {
			l.poll(t, nil, []imap.UID{unread})
		} else {
			l.poll(t, nil, []imap.UID{opened, unread})
		}
	}
}

func TestEmailIsNotOmittedUntilItsDeliveryIsSaved(t *testing.T) {
	server, store := startServer(t), &memoryStore{}
	server.deliver(t, plainMail(1))
	s := newSourceWith(t, server.props, store).(*source)
	item := mustList(t, s, 1)[0]
	store.err = errors.New("no quorum")
	mailtest.Contains(t, s.Settle(testContext(t), item), "no quorum")
	_, err := s.List(testContext(t))
	mailtest.Contains(t, err, "no quorum")
	store.err = nil
	mustList(t, s, 0)
	mustList(t, newSourceWith(t, server.props, store).(*source), 0)
}

func TestDeletedEmailsTakeNoRoomInTheCheckpoint(t *testing.T) {
	l := &location{server: startServer(t)}
	l.server.deliver(t, plainMail(2), imap.FlagSeen)
	var unread []imap.UID
	for range compactAbove + 1 {
		unread = append(unread, l.server.deliver(t, plainMail(1)))
		l.server.deliver(t, plainMail(2), imap.FlagSeen)
	}
	l.poll(t, nil, unread)
	l.change(t, imap.StoreFlagsAdd, imap.FlagDeleted, slices.Concat(unread[:5], unread[6:])...)
	l.poll(t, nil, unread[5:6])
	if len(l.store.data) > 200 {
		t.Errorf("the checkpoint has %d bytes", len(l.store.data))
	}
}
