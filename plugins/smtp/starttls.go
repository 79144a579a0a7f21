package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/textproto"
	"strings"

	"github.com/emersion/go-smtp"
)

// preambleMax limits the server's replies before TLS.
const preambleMax = 64 << 10

// requestTLS runs the plain-text exchange up to the TLS handshake (RFC 3207). The client library
// can do this only with "EHLO localhost", which some relays reject.
func requestTLS(conn net.Conn, helloName string) error {
	r := textproto.NewReader(bufio.NewReader(io.LimitReader(conn, preambleMax)))
	exchange := func(command string, want int) (string, error) {
		if command != "" {
			if _, err := io.WriteString(conn, command+"\r\n"); err != nil {
				return "", err
			}
		}
		_, text, err := r.ReadResponse(want)
		if reply := (*textproto.Error)(nil); errors.As(err, &reply) {
			err = &smtp.SMTPError{Code: reply.Code, Message: reply.Msg}
		}
		return text, err
	}
	if _, err := exchange("", 220); err != nil {
		return err
	}
	extensions, err := exchange("EHLO "+helloName, 250)
	if err != nil {
		return fmt.Errorf("EHLO %s: %w", helloName, err)
	}
	if !containsWord(extensions, "STARTTLS") {
		return errors.New("the server does not offer STARTTLS; check address and tls; if the server has no TLS, tls: none allows an unencrypted login")
	}
	if _, err := exchange("STARTTLS", 220); err != nil {
		return err
	}
	if r.R.Buffered() > 0 { // an attacker may have injected it
		return errors.New("received unexpected plain text after the STARTTLS response")
	}
	return nil
}

// greetedConn replays a greeting, which the client library expects and a server does not repeat
// after STARTTLS.
type greetedConn struct {
	net.Conn
	r io.Reader
}

func afterGreeting(conn net.Conn) net.Conn {
	return greetedConn{conn, io.MultiReader(strings.NewReader("220 ready\r\n"), conn)}
}

// Read implements [io.Reader].
func (c greetedConn) Read(p []byte) (int, error) { return c.r.Read(p) }
