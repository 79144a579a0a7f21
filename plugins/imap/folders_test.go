package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/emersion/go-imap/v2"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
	"github.com/fairlead-io/fairlead/sdk"
)

func (s *testServer) deliverTo(t testing.TB, mailbox, mail string, flags ...imap.Flag) {
	t.Helper()
	if _, err := s.Deliver(mailbox, []byte(mail), imap.AppendOptions{Flags: flags, Time: time.Now()}); err != nil {
		t.Fatal(err)
	}
}

// subjects reads every listed email and returns the subjects.
func subjects(t testing.TB, s *source) string {
	t.Helper()
	items, err := s.List(testContext(t))
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	for _, item := range items {
		_, content, err := read(testContext(t), s, item)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, content.Context["mail.subject"])
	}
	return strings.Join(all, ",")
}

func TestSeveralMailboxesAreRead(t *testing.T) {
	server := startServer(t, imap.CapUIDPlus)
	if err := server.Account.Create("Invoices", nil); err != nil {
		t.Fatal(err)
	}
	server.deliverTo(t, "INBOX", "Subject: one\r\n\r\n")
	server.deliverTo(t, "Invoices", "Subject: two\r\n\r\n")
	s := newTestSource(t, mailtest.With(server.props, "mailboxes", []string{"Invoices"}, "after_delivery", "delete"))
	if got := subjects(t, s); got != "one,two" {
		t.Fatalf("mails %s", got)
	}
	items := mustList(t, s, 2)
	if items[0].Key == items[1].Key {
		t.Errorf("both have the key %s", items[0].Key)
	}
	if err := s.Settle(testContext(t), items[0]); err != nil {
		t.Fatal(err)
	}
	if got := subjects(t, s); got != "two" {
		t.Errorf("remaining emails: %s", got)
	}
}

// Regression: listing Inbox in addition to the default INBOX delivered every email twice.
func TestInboxIsCaseInsensitive(t *testing.T) {
	server := startServer(t, imap.CapUIDPlus)
	server.deliverTo(t, "INBOX", "Subject: one\r\n\r\n")
	s := newTestSource(t, mailtest.With(server.props, "mailboxes", []string{"Inbox"}))
	if got := subjects(t, s); got != "one" {
		t.Errorf("mails %s", got)
	}
	_, err := sdk.DecodeProperties[receiveProperties]([]byte(`{"address": "a", "user": "u", "password": "p", "after_delivery": "move", "move_to": "Inbox"}`))
	mailtest.Contains(t, err, "move_to: is a mailbox that this location reads")
}

func TestSearchFilters(t *testing.T) {
	server := startServer(t, imap.CapUIDPlus)
	server.deliverTo(t, "INBOX", "From: Ada <ada@kontor.example>\r\nSubject: order 1\r\n\r\n")
	server.deliverTo(t, "INBOX", "From: Bob <bob@werft.example>\r\nSubject: order 2\r\n\r\n", imap.FlagFlagged)
	server.deliverTo(t, "INBOX", "From: Bob <bob@werft.example>\r\nSubject: hello\r\n\r\n")
	for want, props := range map[string][]any{
		"order 1":               {"search_from", "kontor"},
		"order 1,order 2":       {"search_subject", "order"},
		"order 2":               {"search_flag", `\Flagged`},
		"hello":                 {"search_from", "bob", "search_subject", "hello"},
		"order 1,order 2,hello": {"search_days", 3},
	} {
		if got := subjects(t, newTestSource(t, mailtest.With(mailtest.With(server.props, "after_delivery", "keep"), props...))); got != want {
			t.Errorf("%v takes %q, want %q", props, got, want)
		}
	}
}

func TestDeliveredMailsAreMovedOrCopied(t *testing.T) {
	for _, c := range []struct {
		name string
		caps []imap.Cap
		more []any
		left int
	}{
		{"MOVE", []imap.Cap{imap.CapUIDPlus, imap.CapMove}, []any{"after_delivery", "move", "move_to", "Done"}, 1},
		{"without MOVE", []imap.Cap{imap.CapUIDPlus}, []any{"after_delivery", "move", "move_to", "Done"}, 1},
		{"copy", []imap.Cap{imap.CapUIDPlus}, []any{"after_delivery", "delete", "copy_to", "Done"}, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			server := startServer(t, c.caps...)
			server.deliverTo(t, "INBOX", "Subject: one\r\n\r\n")
			server.deliverTo(t, "INBOX", "Subject: two\r\n\r\n", imap.FlagDeleted)
			s := newTestSource(t, mailtest.With(server.props, c.more...))
			item := mustList(t, s, 1)[0]
			if err := s.Settle(testContext(t), item); err != nil {
				t.Fatal(err)
			}
			mustList(t, s, 0)
			if got := subjects(t, newTestSource(t, mailtest.With(server.props, "mailbox", "Done", "search", "all", "after_delivery", "keep"))); got != "one" {
				t.Errorf("Done has %q", got)
			}
			if n := len(server.mails(t)); n != c.left {
				t.Errorf("%d emails remain, want only the one that another client marked", n)
			}
		})
	}
}

// Regression: a delivered email that could not be marked was copied again every minute.
func TestEmailIsCopiedOnce(t *testing.T) {
	for _, props := range [][]any{{"copy_to", "Done"}, {"after_delivery", "move", "move_to", "Done"}} {
		server := startScripted(t, func(s *scriptedServer) { s.refusals = map[string]string{"STORE": "NO [NOPERM] not allowed"} })
		s := newTestSource(t, mailtest.With(server.props, props...))
		item := mustList(t, s, 2)[0]
		for range 3 {
			if err := s.Settle(testContext(t), item); err == nil {
				t.Error("settled although the mail could not be marked")
			}
		}
		if server.copies != 1 {
			t.Errorf("%v: %d copies", props, server.copies)
		}
	}
}

func TestIdleReportsNewEmails(t *testing.T) {
	server := startServer(t, imap.CapUIDPlus, imap.CapIdle)
	told := make(chan struct{}, 10)
	data, err := json.Marshal(mailtest.With(server.props, "search", "all", "after_delivery", "keep"))
	if err != nil {
		t.Fatal(err)
	}
	p, err := sdk.DecodeProperties[receiveProperties](data)
	if err != nil {
		t.Fatal(err)
	}
	src, err := openSource(t.Context(), p, sdk.Env{Log: slog.New(slog.NewTextHandler(io.Discard, nil))})
	if err != nil {
		t.Fatal(err)
	}
	defer src.Close()
	s := src.(*source)
	s.onNewMail = func() { notify(told) }
	delivered := 0
	for i := range 3 {
		mustList(t, s, delivered)
		mailtest.WaitFor(t, "the IDLE command", func() bool { return server.Commands("IDLE") == i+1 })
		for len(told) > 0 {
			<-told
		}
		// The test server does not announce an email that arrives while it is still entering IDLE.
		await.Success(t, testWait, func() error {
			if len(told) > 0 {
				return nil
			}
			delivered++
			server.deliverTo(t, "INBOX", fmt.Sprintf("Subject: %d\r\n\r\n", delivered))
			return errors.New("no notification for a new email")
		})
	}
}

// Regression: one email with a wrong size in its file name blocked the whole mailbox.
func TestBadEmailSizeDoesNotBlockListing(t *testing.T) {
	server := startScripted(t, func(s *scriptedServer) { s.breaks = "RFC822.SIZE 12" })
	s := newTestSource(t, server.props)
	var items []sdk.Item
	mailtest.WaitFor(t, "the mailbox to be listed", func() bool {
		var err error
		items, err = s.List(testContext(t))
		return err == nil
	})
	if len(items) != 2 || items[0].Size < 0 || items[1].Size != -1 {
		t.Errorf("items are %+v", items)
	}
}
