package maillogin

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/textproto"
	"os"
	"slices"
	"strings"

	"github.com/emersion/go-smtp"
)

// ErrNoStartTLS means that the server's answer to EHLO lacks STARTTLS.
var ErrNoStartTLS = errors.New("the server does not offer STARTTLS")

// SecureSMTP sets up TLS on a new connection, with STARTTLS unless implicit is set. It never falls
// back to plain text. The result starts with the server's greeting.
func SecureSMTP(ctx context.Context, conn net.Conn, cfg *tls.Config, implicit bool, helloName string) (net.Conn, error) {
	secured := tls.Client(conn, cfg)
	if implicit {
		return secured, secured.HandshakeContext(ctx)
	}
	if err := requestTLS(conn, helloName); err != nil {
		return nil, fmt.Errorf("STARTTLS: %w", err)
	}
	return afterGreeting(secured), secured.HandshakeContext(ctx)
}

// TrySTARTTLS sets up opportunistic TLS (RFC 7435) on a new connection: it accepts any certificate, and
// continues unencrypted if the server declines. The result starts with the server's greeting.
func TrySTARTTLS(ctx context.Context, conn net.Conn, serverName, helloName string) (net.Conn, error) {
	cfg := &tls.Config{ServerName: serverName, InsecureSkipVerify: true} // the alternative is no encryption
	secured, err := SecureSMTP(ctx, conn, cfg, false, helloName)
	reply, refused := errors.AsType[*smtp.SMTPError](err)
	if errors.Is(err, ErrNoStartTLS) || refused && slices.Contains(declinesTLS, reply.Code) {
		return afterGreeting(conn), nil
	}
	return secured, err
}

// declinesTLS lists the replies to STARTTLS (RFC 3207), and to EHLO from a server that knows only HELO,
// after which the session can continue.
var declinesTLS = []int{454, 500, 502}

// HelloName returns the name for EHLO. A machine without a name uses its address (RFC 5321, 4.1.4).
func HelloName(conn net.Conn) string {
	if name, _ := os.Hostname(); name != "" && name != "localhost" && name != "localhost.localdomain" {
		return name
	}
	host, _, _ := net.SplitHostPort(conn.LocalAddr().String())
	if strings.Contains(host, ":") {
		host = "IPv6:" + host
	}
	return "[" + host + "]"
}

// Offered lists a server's SASL mechanisms, separated by spaces.
type Offered string

// Has reports whether the list includes a mechanism.
func (o Offered) Has(mechanism string) bool { return containsWord(string(o), mechanism) }

// OfferedBy returns the SASL mechanisms that the server offers. Old servers announce them only as
// "AUTH=LOGIN PLAIN".
func OfferedBy(c *smtp.Client) Offered {
	_, offered := c.Extension("AUTH")
	for _, first := range []string{"PLAIN", "LOGIN"} {
		if ok, others := c.Extension("AUTH=" + first); ok {
			offered += " " + first + " " + others
		}
	}
	return Offered(offered)
}

func containsWord(text, word string) bool {
	for _, w := range strings.Fields(text) {
		if strings.EqualFold(w, word) {
			return true
		}
	}
	return false
}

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
		return ErrNoStartTLS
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
