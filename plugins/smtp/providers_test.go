package main

import (
	"bufio"
	"fmt"
	"mime"
	"net"
	"strings"
	"testing"

	"github.com/emersion/go-smtp"

	"github.com/fairlead-io/fairlead/internal/lib/maillogin"
	"github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestAccountProblemsPauseThePort(t *testing.T) {
	server := startServer(t)
	for _, c := range []struct {
		step, reply string
		pauses      bool
	}{
		{"data", "550 5.4.5 Daily user sending quota exceeded.", true},
		{"data", "554 5.2.0 STOREDRV.Submission.Exception:SubmissionQuotaExceededException", true},
		{"data", "554 5.7.0 The limit on the number of allowed outgoing messages was exceeded.", true},
		{"data", `451 4.7.1 Ratelimit "user" exceeded`, true},
		{"mail", "550 User has exceeded outgoing email quota", true},
		{"rcpt", "550 authentication required", true},
		{"rcpt", "553 5.7.1 <a@x>: Sender address rejected: not logged in", true},
		{"rcpt", "550 relay not permitted", true},
		{"rcpt", "550 5.1.1 <ratelimit.login@x>: unknown user", false},
		{"rcpt", "552 5.2.2 Daily quota of this mailbox exceeded", false},
		{"data", "552 outgoing message size limit exceeded", false},
		{"mail", "550 5.7.23 SPF authentication failed", false},
	} {
		reply := &smtp.SMTPError{EnhancedCode: smtp.NoEnhancedCode, Message: c.reply[4:]}
		fmt.Sscan(c.reply, &reply.Code)
		server.refuse(func(step, _ string) error {
			if step == c.step {
				return reply
			}
			return nil
		})
		err := newSink(t, server.props).Send(t.Context(), message(nil, sdk.InlinePart("", "", nil)))
		if err == nil || sdk.IsDisconnected(err) != c.pauses {
			t.Errorf("%s: %v, want a pause: %v", c.reply, err, c.pauses)
		}
	}
}

func TestForeignRecipientOfOneMessageDoesNotPauseThePort(t *testing.T) {
	server := startServer(t)
	server.refuse(func(step, _ string) error {
		if step == "rcpt" {
			return &smtp.SMTPError{Code: 554, Message: "Relay access denied; authentication required"}
		}
		return nil
	})
	s := newSink(t, mailtest.With(server.props, "to", "{{mail.to}}", "user", "me", "password", "secret"))
	if err := s.Send(t.Context(), message(map[string]string{"mail.to": "a@x.example"}, sdk.InlinePart("", "", nil))); !sdk.IsPermanent(err) {
		t.Errorf("got %v, want a permanent error", err)
	}
}

func TestLegacyAuthAnnouncementIsUnderstood(t *testing.T) {
	client, server := net.Pipe()
	defer client.Close()
	go func() {
		defer server.Close()
		fmt.Fprint(server, "220 relay\r\n")
		bufio.NewScanner(server).Scan()
		fmt.Fprint(server, "250-relay\r\n250 AUTH=LOGIN PLAIN\r\n")
	}()
	se := &session{client: smtp.NewClient(client)}
	if got := maillogin.OfferedBy(se.client); !got.Has("LOGIN") || !got.Has("PLAIN") {
		t.Errorf("mechanisms are %q", got)
	}
}

const attachedMail = "Subject: Order 7\r\n\r\n.\r\n10 pencils\r\n"

func TestDeclaredTypesAreTrue(t *testing.T) {
	server := startServer(t)
	s := newSink(t, server.props)
	for i, c := range []struct{ name, contentType, content, want string }{
		{"", mailType, attachedMail, mailType},
		{"", mailType, attachedMail + "no line ending", mailType},
		{"", mailType, attachedMail + "\xfc\r\n", binaryType},
		{"", mailType, attachedMail + "bare\nline feed", binaryType},
		{"", mailType, attachedMail + strings.Repeat("x", 999), binaryType},
		{"", mailType, attachedMail + "--fairlead-" + testID + "--\r\n", binaryType},
		{"a.html", "", "grüße", "text/html; charset=utf-8"},
		{"a.html", "", "gr\xfc\xdfe", "text/html; charset=unknown-8bit"},
	} {
		if err := s.Send(t.Context(), message(nil, sdk.InlinePart(c.name, c.contentType, []byte(c.content)))); err != nil {
			t.Fatal(err)
		}
		data := server.accepted()[i].data
		_, parts := unpack(t, data)
		got, encoded := parts[0], strings.Contains(string(data), "base64")
		if got.content != c.content || !strings.HasPrefix(got.contentType, c.want) || encoded == (c.want == mailType) || c.name == "" && got.name != testID+".eml" {
			t.Errorf("%.60q arrived as %.200q, in base64: %v; want %s", c.content, got, encoded, c.want)
		}
	}
}

func TestNoLineExceedsTheLimit(t *testing.T) {
	server := startServer(t)
	for i, long := range []string{strings.Repeat("請", 400), strings.Repeat("x", 1500)} {
		s := newSink(t, mailtest.With(server.props, "subject", long))
		m := message(nil, sdk.InlinePart(long+".pdf", "", []byte(long)))
		if err := s.Send(t.Context(), m); err != nil {
			t.Fatal(err)
		}
		data := server.accepted()[i].data
		for line := range strings.Lines(string(data)) {
			if len(line) > lineMax {
				t.Errorf("line of %d bytes: %.60s", len(line), line)
			}
		}
		_, parts := unpack(t, data)
		_, params, _ := mime.ParseMediaType(parts[0].contentType)
		legacy, _ := new(mime.WordDecoder).DecodeHeader(params["name"])
		if name := parts[0].name; !strings.HasSuffix(name, ".pdf") || legacy != name || len(m.Dropped()) != 1 {
			t.Errorf("names %q and %q, dropped %v", name, legacy, m.Dropped())
		}
	}
}
