package main

import (
	"bufio"
	"encoding/base64"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
)

// rejectToken answers like Dovecot and Gmail: with an error challenge, whose response must be base64.
func rejectToken(conn net.Conn) {
	fmt.Fprint(conn, "* OK [CAPABILITY IMAP4rev1 SASL-IR AUTH=XOAUTH2] ready\r\n")
	lines := bufio.NewScanner(conn)
	lines.Scan()
	tag, _, _ := strings.Cut(lines.Text(), " ")
	fmt.Fprintf(conn, "+ %s\r\n", base64.StdEncoding.EncodeToString([]byte(`{"status":"401"}`)))
	lines.Scan()
	reply := "NO [AUTHENTICATIONFAILED] Authentication failed."
	if _, err := base64.StdEncoding.DecodeString(lines.Text()); err != nil {
		reply = "NO [ALERT] Invalid base64 data in continued response"
	}
	fmt.Fprintf(conn, "%s %s\r\n", tag, reply)
	lines.Scan()
}

func TestRejectedTokenIsReportedAsSuch(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() {
		if conn, err := l.Accept(); err == nil {
			defer conn.Close()
			rejectToken(conn)
		}
	}()
	token := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(token, []byte("expired-token"), 0o600); err != nil {
		t.Fatal(err)
	}
	props := map[string]any{"address": l.Addr().String(), "user": testUser, "token_file": token, "timeout": "10s"}
	_, err = newTestSource(t, props).List(t.Context())
	mailtest.Contains(t, err, "Authentication failed", "access token")
}
