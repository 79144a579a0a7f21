package notify

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/sdk"
)

func report() Report {
	since := time.Date(2026, 12, 1, 6, 30, 0, 0, time.UTC)
	return NewReport("edi", "node-a", []Line{{Kind: "port", Name: "erp", Title: "port erp\nis down", Text: "port erp is down: Größe\r\nBcc: x@y", Since: since}},
		[]Line{{Kind: "node", Name: "node-b", Text: "node node-b is dead", Since: since}})
}

// mailServer accepts one mail and returns the commands and content that it received.
func mailServer(t *testing.T, cert *tls.Certificate) (address string, got <-chan string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	all := make(chan string, 1)
	go func() {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		defer func() { _ = conn.Close() }()
		_ = conn.SetDeadline(time.Now().Add(time.Minute))
		all <- converse(conn, cert)
	}()
	return l.Addr().String(), all
}

func converse(conn net.Conn, cert *tls.Certificate) string {
	var heard strings.Builder
	say := func(text string) { _, _ = io.WriteString(conn, text+"\r\n") }
	say("220 test")
	for in := bufio.NewReader(conn); ; {
		line, err := in.ReadString('\n')
		if err != nil {
			return heard.String()
		}
		heard.WriteString(line)
		switch word := strings.ToUpper(strings.Fields(line + " x")[0]); word {
		case "EHLO":
			if cert != nil {
				say("250-test\r\n250 STARTTLS")
			} else {
				say("250-test\r\n250 AUTH PLAIN")
			}
		case "STARTTLS":
			say("220 go on")
			conn = tls.Server(conn, &tls.Config{Certificates: []tls.Certificate{*cert}})
			in, cert = bufio.NewReader(conn), nil
		case "RCPT":
			switch {
			case strings.Contains(line, "gone@"):
				say("550 no such user")
			case strings.Contains(line, "busy@"):
				say("451 try again")
			default:
				say("250 ok")
			}
		case "AUTH":
			say("235 welcome")
		case "DATA":
			say("354 go on")
			for line != ".\r\n" {
				if line, err = in.ReadString('\n'); err != nil {
					return heard.String()
				}
				heard.WriteString(line)
			}
			say("250 taken")
		case "QUIT":
			say("221 bye")
			return heard.String()
		default:
			say("250 ok")
		}
	}
}

func TestMailIsEncryptedAndListsAlerts(t *testing.T) {
	s := httptest.NewUnstartedServer(nil) // for its certificate
	s.StartTLS()
	defer s.Close()
	roots := x509.NewCertPool()
	roots.AddCert(s.Certificate())
	address, got := mailServer(t, &s.TLS.Certificates[0])
	m := Mail{Server: address, From: "edi@example.com", To: []string{"a@example.com", "b@example.com"}, User: "edi", Password: "dummy-password", Roots: &tls.Config{RootCAs: roots}}
	if err := m.Send(t.Context(), report()); err != nil {
		t.Fatal(err)
	}
	text := await.Receive(t, "the mail", got)
	login := base64.StdEncoding.EncodeToString([]byte("\x00edi\x00dummy-password"))
	for _, want := range []string{"STARTTLS\r\n", login, "RCPT TO:<b@example.com>", "Subject: fairlead edi: port erp is down (1 thing needs attention)\r\n", "port erp is down: Gr=C3=B6=C3=9Fe", "node node-b is dead"} {
		if !strings.Contains(text, want) {
			t.Errorf("the server did not receive %q:\n%s", want, text)
		}
	}
	head, _, _ := strings.Cut(text, "\r\n\r\n")
	if strings.Contains(head, "Bcc") {
		t.Errorf("untrusted text is among the headers:\n%s", head)
	}
}

func TestPlaintextMailNeedsOptIn(t *testing.T) {
	address, _ := mailServer(t, nil)
	m := Mail{Server: address, From: "edi@example.com", To: []string{"a@example.com"}}
	if err := m.Send(t.Context(), report()); err == nil || !strings.Contains(err.Error(), "smtp_tls: none") {
		t.Errorf("got %v, want an error about STARTTLS", err)
	}
	address, got := mailServer(t, nil)
	m.Server, m.TLS = address, "none"
	if err := m.Send(t.Context(), report()); err != nil || !strings.Contains(await.Receive(t, "the mail", got), "port erp is down") {
		t.Errorf("got %v, want the mail to be sent unencrypted", err)
	}
}

func TestWebhookUsesTemplateAndStableID(t *testing.T) {
	var bodies, ids []string
	s := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		bodies, ids = append(bodies, string(body)), append(ids, r.Header.Get("Idempotency-Key")+r.Header.Get("Authorization"))
	}))
	defer s.Close()
	h := HTTP{URL: sdk.Secret(s.URL), Authorization: "Bearer dummy", Template: `{"n":{{len .Begun}},"first":{{json (index .Begun 0).Name}}}`}
	for range 2 {
		if err := h.Send(t.Context(), report()); err != nil {
			t.Fatal(err)
		}
	}
	if len(bodies) != 2 || bodies[0] != `{"n":1,"first":"erp"}` || ids[0] != ids[1] || !strings.HasSuffix(ids[0], "Bearer dummy") {
		t.Errorf("got bodies %q with %q", bodies, ids)
	}
}

func TestErrorsNameServerWithoutSecrets(t *testing.T) {
	s := httptest.NewServer(http.RedirectHandler("http://127.0.0.1:1/elsewhere", http.StatusFound))
	gone := httptest.NewServer(nil)
	gone.Close()
	defer s.Close()
	for _, address := range []string{s.URL, gone.URL} {
		h := HTTP{URL: sdk.Secret(address + "/hook/token-1234?key=token-1234"), Authorization: "token-1234"}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		err := h.Send(ctx, report())
		cancel()
		if err == nil || strings.Contains(err.Error(), "token") || !strings.Contains(err.Error(), strings.TrimPrefix(address, "http://")) {
			t.Errorf("%s: got %v", address, err)
		}
		if text := fmt.Sprintf("%v %+v", h, h); strings.Contains(text, "token") {
			t.Errorf("printed as %s", text)
		}
	}
}

func TestCheckTemplateRejectsInvalidTemplates(t *testing.T) {
	for _, text := range []string{"{{.Nothing}}", "{{", "{{index .Begun 7}}"} {
		if CheckTemplate(text) == nil {
			t.Errorf("%q is taken", text)
		}
	}
}

func TestRejectedAddressDoesNotBlockTheOthers(t *testing.T) {
	for to, want := range map[string]bool{"gone@x a@x": true, "gone@x": false, "busy@x a@x": false} {
		address, got := mailServer(t, nil)
		m := Mail{Server: address, TLS: "none", From: "edi@x", To: strings.Fields(to)}
		err := m.Send(t.Context(), report())
		sent := strings.Contains(await.Receive(t, "the session", got), "port erp is down")
		if err == nil || errors.Is(err, ErrPartial) != want || sent != want {
			t.Errorf("to %s: got sent %v and error %v, want sent %v", to, sent, err, want)
		}
	}
}
