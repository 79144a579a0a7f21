package notify

import (
	"encoding/base64"
	"net"
	"net/textproto"
	"strings"
	"testing"
)

// playMailServer answers each command that starts as expected, and hangs up on any other, and on localhost.
func playMailServer(t *testing.T, dialog [][2]string) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		c := textproto.NewConn(conn)
		_ = c.PrintfLine("220 ready")
		for _, step := range dialog {
			if step[0] == "." {
				_, _ = c.ReadDotBytes()
			} else if line, _ := c.ReadLine(); !strings.HasPrefix(line, step[0]) || line == "EHLO localhost" {
				return
			}
			_ = c.PrintfLine("%s", step[1])
		}
	}()
	return l.Addr().String()
}

func TestMailGreetsByNameAndUsesAnOfferedLogin(t *testing.T) {
	encode := func(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) }
	m := Mail{TLS: "none", From: "edi@example.com", To: []string{"a@example.com"}, User: "edi", Password: "dummy-password"}
	m.Server = playMailServer(t, [][2]string{
		{"EHLO", "250-exchange\r\n250 AUTH NTLM LOGIN"},
		{"AUTH LOGIN", "334 " + encode("Username:")}, {encode("edi"), "334 " + encode("Password:")}, {encode("dummy-password"), "235 ok"},
		{"MAIL", "250 ok"}, {"RCPT", "250 ok"}, {"DATA", "354 continue"}, {".", "250 queued"},
	})
	if err := m.Send(t.Context(), report()); err != nil {
		t.Error(err)
	}
}

func TestRefusedGreetingIsNotBlamedOnTLS(t *testing.T) {
	m := Mail{Server: playMailServer(t, [][2]string{{"EHLO", "421 unknown host"}})}
	if err := m.Send(t.Context(), report()); err == nil || !strings.Contains(err.Error(), "unknown host") || strings.Contains(err.Error(), "smtp_tls") {
		t.Errorf("got %v, want the server's reply", err)
	}
}
