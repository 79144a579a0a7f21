package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/emersion/go-smtp"

	"github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
	"github.com/fairlead-io/fairlead/plugins/internal/nettest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestPartsBecomeAttachments(t *testing.T) {
	server := startServer(t)
	s := newSink(t, mailtest.With(server.props, "subject", "Order {{ftp.name}}", "text", "See attachment, grüße", "cc", "a@b.example, edi@partner.example", "bcc", "archive@example.com"))
	m := message(map[string]string{"ftp.name": "März 1.xml\r\nBcc: x@y"},
		sdk.InlinePart("", "", []byte("<a/>")), sdk.InlinePart("b.bin", "application/x-own", []byte(strings.Repeat("\x00\xff", 500))))
	if err := s.Send(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	got := server.accepted()
	if len(got) != 1 || got[0].from != "orders@example.com" || !slices.Equal(got[0].to, []string{"edi@partner.example", "a@b.example", "archive@example.com"}) {
		t.Fatalf("accepted %+v", got)
	}
	header, parts := unpack(t, got[0].data)
	if header.Get("Bcc") != "" || header.Get("Message-Id") != "<"+testID+"@example.com>" || header.Get("Cc") == "" {
		t.Errorf("header %v", header)
	}
	if date, err := header.Date(); err != nil || date.UnixMilli()/1000 != idTime(testID).Unix() {
		t.Errorf("date %v, %v", date, err)
	}
	want := []piece{
		{"", "text/plain; charset=utf-8", "inline", "See attachment, grüße"},
		{"März 1.xml  Bcc: x@y", "", "attachment", "<a/>"},
		{"b.bin", "application/x-own; name=b.bin", "attachment", strings.Repeat("\x00\xff", 500)},
	}
	if len(parts) != len(want) {
		t.Fatalf("%d parts, want %d", len(parts), len(want))
	}
	for i, w := range want {
		if w.contentType == "" {
			w.contentType = parts[i].contentType // depends on the platform
		}
		if parts[i] != w {
			t.Errorf("part %d is %.200q, want %.200q", i, parts[i], w)
		}
	}
}

func TestSendAsText(t *testing.T) {
	server := startServer(t)
	s := newSink(t, mailtest.With(server.props, "send_as", "text"))
	body := "line one\r\n.\r\n" + strings.Repeat("lang ", 50) + "\r\n"
	if err := s.Send(t.Context(), message(nil, sdk.InlinePart("", "text/csv; charset=utf-8", []byte(body)))); err != nil {
		t.Fatal(err)
	}
	_, parts := unpack(t, server.accepted()[0].data)
	if len(parts) != 1 || parts[0] != (piece{"", "text/csv; charset=utf-8", "inline", body}) {
		t.Errorf("parts %q", parts)
	}
}

func TestSendAsMailResendsUnchanged(t *testing.T) {
	server := startServer(t)
	s := newSink(t, mailtest.With(server.props, "send_as", "mail", "to", "{{mail.to}}"))
	mail := "Message-ID: <1@x>\r\nSubject: s\r\n\r\n..hello\r\n.\r\n"
	m := message(map[string]string{"mail.to": "a@b.example"}, sdk.InlinePart("", "message/rfc822", []byte(mail)))
	if err := s.Send(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	got := server.accepted()[0]
	if data := string(got.data); !strings.HasSuffix(data, mail) || !strings.Contains(data, "Resent-Message-Id: <"+testID+"@example.com>\r\n") || strings.Count(data, "\r\n\r\n") != 1 {
		t.Errorf("mail %q", data)
	}
	claim := message(m.Context, sdk.InlinePart("claim.json", "application/vnd.fairlead.claim+json", []byte(`{"name":"a.eml"}`)))
	if err := s.Send(t.Context(), claim); err != nil {
		t.Fatal(err)
	}
	if header, parts := unpack(t, server.accepted()[1].data); header.Get("To") != "<a@b.example>" || len(parts) != 1 || parts[0].name != "claim.json" {
		t.Errorf("claim with header %v and parts %q", header, parts)
	}
	two := message(m.Context, m.Parts[0], m.Parts[0])
	if err := s.Send(t.Context(), two); !sdk.IsPermanent(err) {
		t.Errorf("a two-part message is not a raw email: %v", err)
	}
}

// A rejection is permanent, temporary for this email, or a failure of the whole server.
func TestRejectionsAreClassified(t *testing.T) {
	for _, c := range []struct {
		step string
		code int
		more smtp.EnhancedCode
		is   func(error) bool
		kind string
	}{
		{"rcpt", 550, smtp.EnhancedCode{5, 1, 1}, sdk.IsPermanent, "permanent"},
		{"mail", 552, smtp.EnhancedCode{5, 3, 4}, sdk.IsTooLarge, "too large"},
		{"data", 552, smtp.EnhancedCode{5, 2, 3}, sdk.IsTooLarge, "too large"},
		{"rcpt", 450, smtp.EnhancedCode{4, 2, 0}, sdk.IsBusy, "busy"},
		{"rcpt", 552, smtp.EnhancedCode{5, 2, 2}, sdk.IsBusy, "busy"},
		{"rcpt", 452, smtp.EnhancedCode{4, 3, 1}, sdk.IsDisconnected, "disconnected"},
		{"mail", 553, smtp.EnhancedCode{5, 1, 8}, sdk.IsPermanent, "permanent"},
		{"mail", 530, smtp.EnhancedCode{5, 7, 0}, sdk.IsDisconnected, "disconnected"},
		{"mail", 421, smtp.EnhancedCode{4, 3, 2}, sdk.IsDisconnected, "disconnected"},
		{"mail", 503, smtp.EnhancedCode{5, 5, 1}, sdk.IsDisconnected, "disconnected"}, // "need EHLO and AUTH first"
		{"data", 554, smtp.EnhancedCode{5, 7, 1}, sdk.IsPermanent, "permanent"},
		{"data", 451, smtp.EnhancedCode{4, 7, 1}, sdk.IsBusy, "busy"},
	} {
		server := startServer(t)
		s := newSink(t, mailtest.With(server.props, "to", "good@x.example, bad@x.example"))
		server.refuse(func(step, what string) error {
			if step == c.step && (step != "rcpt" || what == "bad@x.example") {
				return &smtp.SMTPError{Code: c.code, EnhancedCode: c.more, Message: "no"}
			}
			return nil
		})
		m := message(nil, sdk.InlinePart("", "", []byte("x")))
		if err := s.Send(t.Context(), m); !c.is(err) {
			t.Errorf("%s %d %v: %v, want %s", c.step, c.code, c.more, err, c.kind)
		}
		if n := len(server.accepted()); n != 0 {
			t.Errorf("%s %d: %d mails were sent to some of the recipients", c.step, c.code, n)
		}
		server.refuse(nil)
		if err := s.Send(t.Context(), m); err != nil {
			t.Errorf("%s %d: the next attempt: %v", c.step, c.code, err)
		}
	}
}

func TestOversizedEmailIsNotSent(t *testing.T) {
	server := startServer(t)
	large := message(nil, sdk.InlinePart("", "", make([]byte, 16<<20)))
	if err := newSink(t, server.props).Send(t.Context(), large); !sdk.IsPermanent(err) || !sdk.IsTooLarge(err) || !strings.Contains(err.Error(), "the server allows 20971520") {
		t.Errorf("above the server's limit: %v", err)
	}
	small := message(nil, sdk.InlinePart("", "", make([]byte, 100_000)))
	if err := newSink(t, mailtest.With(server.props, "max_size", 100_000)).Send(t.Context(), small); !sdk.IsPermanent(err) || !strings.Contains(err.Error(), "max_size") {
		t.Errorf("more than max_size: %v", err)
	}
}

// Encoding can triple the size of text, but rarely does.
func TestTextSizeIsMeasuredExactly(t *testing.T) {
	server := startServer(t)
	s := newSink(t, mailtest.With(server.props, "send_as", "text"))
	text := func(line string, size int) *sdk.Message {
		return message(nil, sdk.InlinePart("", "text/plain", []byte(strings.Repeat(line, size/len(line)))))
	}
	if err := s.Send(t.Context(), text("an ordinary line of text\r\n", 12<<20)); err != nil {
		t.Errorf("12 MiB of text with a 20 MiB limit: %v", err)
	}
	if err := s.Send(t.Context(), text("ä", 12<<20)); !sdk.IsPermanent(err) {
		t.Errorf("12 MiB of umlauts, which encode to 36 MiB: %v", err)
	}
}

func TestSizesAreNeverUnderestimated(t *testing.T) {
	server := startServer(t)
	for _, as := range []string{"attachment", "text"} {
		s := newSink(t, mailtest.With(server.props, "send_as", as))
		for _, size := range []int{0, 1, 56, 57, 58, 5000, 100_000} {
			m := message(nil, sdk.InlinePart("ü.txt", "text/plain", []byte(strings.Repeat("\xfc", size))))
			l, err := compose(s.props, m)
			if err != nil {
				t.Fatal(err)
			}
			if err := s.Send(t.Context(), m); err != nil {
				t.Fatal(err)
			}
			mails := server.accepted()
			if got := int64(len(mails[len(mails)-1].data)); got > l.size() {
				t.Errorf("%s of %d bytes: the mail has %d, and %d were announced", as, size, got, l.size())
			}
		}
	}
}

func TestLogins(t *testing.T) {
	server := startServer(t)
	token := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(token, []byte("T0K3N\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		props []any
		want  string
	}{
		{[]any{"password", "p"}, "PLAIN me p"},
		{[]any{"password", "p", "auth", "login"}, "LOGIN me p"},
		{[]any{"token_file", token}, "XOAUTH2 user=me\x01auth=Bearer T0K3N\x01\x01"},
		{[]any{"token_command", []string{"echo", `{"access_token": "abc", "expires_in": 3600}`}}, "XOAUTH2 user=me\x01auth=Bearer abc\x01\x01"},
	} {
		s := newSink(t, mailtest.With(server.props, append(c.props, "user", "me")...))
		if err := s.Send(t.Context(), message(nil, sdk.InlinePart("", "", nil))); err != nil {
			t.Errorf("%v: %v", c.props, err)
		}
		if got := server.logins[len(server.logins)-1]; got != c.want {
			t.Errorf("%v logged in with %q, want %q", c.props, got, c.want)
		}
	}
	server.refuse(func(step, what string) error {
		if step == "login" {
			return errors.New("wrong: " + what)
		}
		return nil
	})
	s := newSink(t, mailtest.With(server.props, "user", "me", "password", "hunter2"))
	err := s.Send(t.Context(), message(nil, sdk.InlinePart("", "", nil)))
	if !nettest.IsConnectFailed(err) || strings.Contains(err.Error(), "hunter2") {
		t.Errorf("refused login: %v", err)
	}
}

func TestConnectionsAreReused(t *testing.T) {
	server := startServer(t)
	s := newSink(t, server.props)
	m := message(nil, sdk.InlinePart("", "", []byte("x")))
	for range 5 {
		if err := s.Send(t.Context(), m); err != nil {
			t.Fatal(err)
		}
	}
	if server.conns != 1 {
		t.Errorf("%d connections for 5 mails", server.conns)
	}
	server.down()
	server.up(t, server.addr)
	if err := s.Send(t.Context(), m); err != nil {
		t.Errorf("after the server has ended the idle connection: %v", err)
	}
}

func TestAddressesComeFromTheMessage(t *testing.T) {
	server := startServer(t)
	s := newSink(t, mailtest.With(server.props, "to", "{{mail.header.Reply-To}}"))
	for text, want := range map[string]string{
		"A <a@x.example>\r\nBcc: b@x.example": "", "nobody": "", "a@x.example": "a@x.example",
	} {
		err := s.Send(t.Context(), message(map[string]string{"mail.header.Reply-To": text}, sdk.InlinePart("", "", nil)))
		if (want == "") != sdk.IsPermanent(err) {
			t.Errorf("%q: %v", text, err)
		}
	}
	if err := s.Send(t.Context(), message(nil, sdk.InlinePart("", "", nil))); !sdk.IsPermanent(err) {
		t.Errorf("without the property: %v", err)
	}
	if n := len(server.accepted()); n != 1 {
		t.Errorf("%d mails, want 1", n)
	}
}

// Regression: an email without a subject was suspended if the subject template referred to it.
func TestEmailWithoutSubjectIsForwarded(t *testing.T) {
	server := startServer(t)
	s := newSink(t, mailtest.With(server.props, "subject", "Fwd: {{mail.subject}}", "text", "from {{mail.from}}"))
	if err := s.Send(t.Context(), message(map[string]string{"mail.from": "a@x.example"}, sdk.InlinePart("", "", []byte("x")))); err != nil {
		t.Fatal(err)
	}
	if header, parts := unpack(t, server.accepted()[0].data); header.Get("Subject") != "Fwd:" || parts[0].content != "from a@x.example" {
		t.Errorf("subject %q, text %q", header.Get("Subject"), parts[0].content)
	}
	other := newSink(t, mailtest.With(server.props, "subject", "{{ftp.name}}"))
	if err := other.Send(t.Context(), message(nil, sdk.InlinePart("", "", nil))); !sdk.IsPermanent(err) {
		t.Errorf("a property that only files have: %v", err)
	}
}

func TestCancellationAfterDataLeavesEmailInDoubt(t *testing.T) {
	server := startServer(t)
	s := newSink(t, server.props)
	ctx, cancel := context.WithCancel(t.Context())
	server.refuse(func(step, _ string) error {
		if step == "data" {
			cancel()
		}
		return nil
	})
	if err := s.Send(ctx, message(nil, sdk.InlinePart("", "", []byte("x")))); err != nil && sdk.IsDisconnected(err) {
		t.Errorf("the mail was sent whole, so it may have arrived: %v", err)
	}
}
