package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestEximAcceptsEmails(t *testing.T) {
	server := servers.Start(t, "exim", "LOGIN_NEEDED=1", "SIZE=2000000")
	base := map[string]any{
		"from": "orders@example.com", "to": "edi@partner.example", "user": "tester", "password": "secret", "ca_file": server.Info["cert"],
	}
	for i, c := range []struct {
		name  string
		props map[string]any
	}{
		{"STARTTLS", mailtest.With(base, "address", server.Address(0), "tls", "starttls")},
		{"TLS", mailtest.With(base, "address", server.Address(1), "tls", "implicit", "auth", "login")},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newSink(t, c.props)
			body := strings.Repeat("0123456789\r\n.\r\n", 50_000)
			m := message(nil, sdk.InlinePart("a.txt", "text/plain", []byte(body)))
			if err := s.Send(t.Context(), m); err != nil {
				t.Fatal(err)
			}
			if address, answer := m.Answer(); address != "smtp://"+server.Address(i)+", to edi@partner.example" || !strings.HasPrefix(answer, "250 OK id=") {
				t.Errorf("reported %q and %q, want the recipient and Exim's queue ID", address, answer)
			}
			mails := waitForMails(t, server.Data, i+1)
			header, parts := unpack(t, []byte(strings.ReplaceAll(mails[i], "\n", "\r\n")))
			if header.Get("Message-Id") != "<"+testID+"@example.com>" || len(parts) != 1 || parts[0].content != body {
				t.Errorf("header %v, %d parts", header, len(parts))
			}
		})
	}

	s := newSink(t, mailtest.With(base, "address", server.Address(0), "tls", "starttls", "to", "{{mail.to}}"))
	for to, is := range map[string]func(error) bool{"nobody@x.example": sdk.IsPermanent, "edi@x.example, full@x.example": sdk.IsBusy} {
		err := s.Send(t.Context(), message(map[string]string{"mail.to": to}, sdk.InlinePart("", "", []byte("x"))))
		if !is(err) {
			t.Errorf("mail to %s: %v", to, err)
		}
	}
	large := message(map[string]string{"mail.to": "a@x.example"}, sdk.InlinePart("", "", make([]byte, 2_000_000)))
	if err := s.Send(t.Context(), large); !sdk.IsPermanent(err) || !strings.Contains(err.Error(), "2000000") {
		t.Errorf("above the server's limit: %v", err)
	}
	wrong := newSink(t, mailtest.With(base, "address", server.Address(0), "tls", "starttls", "password", "wrong"))
	if err := wrong.Send(t.Context(), large); !sdk.IsDisconnected(err) || !strings.Contains(err.Error(), "check user") {
		t.Errorf("wrong password: %v", err)
	}
	anonymous := newSink(t, map[string]any{"address": server.Address(0), "from": base["from"], "to": base["to"]})
	if err := anonymous.Send(t.Context(), message(nil, sdk.InlinePart("", "", nil))); !sdk.IsDisconnected(err) || !strings.Contains(err.Error(), "check user") {
		t.Errorf("no login: %v", err)
	}
	if n := len(waitForMails(t, server.Data, 2)); n != 2 {
		t.Errorf("%d mails arrived, want 2", n)
	}
	named := newSink(t, mailtest.With(base, "address", server.Address(0), "tls", "starttls", "hello_name", "node1.example.org"))
	if err := named.Send(t.Context(), message(nil, sdk.InlinePart("", mailType, []byte(attachedMail)))); err != nil {
		t.Fatal(err)
	}
	if all := strings.Join(waitForMails(t, server.Data, 3), ""); !strings.Contains(all, "node1.example.org") || !strings.Contains(all, "\nSubject: Order 7\n") {
		t.Error("no email has the EHLO name and a readable attached email")
	}
}

// waitForMails waits until a Maildir has want emails, and returns them in order.
func waitForMails(t testing.TB, maildir string, want int) (mails []string) {
	t.Helper()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	limit := time.NewTimer(testWait)
	defer limit.Stop()
	for {
		names, err := filepath.Glob(filepath.Join(maildir, "new", "*"))
		if err != nil {
			t.Fatal(err)
		}
		if len(names) >= want {
			for _, name := range names {
				data, err := os.ReadFile(name)
				if err != nil {
					t.Fatal(err)
				}
				mails = append(mails, string(data))
			}
			return mails
		}
		select {
		case <-tick.C:
		case <-limit.C:
			t.Fatalf("%d mails in %s, want %d", len(names), maildir, want)
		}
	}
}
