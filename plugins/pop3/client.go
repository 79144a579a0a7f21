package main

import (
	"bufio"
	"context"
	"crypto/md5"
	"crypto/tls"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/neterr"
	"github.com/fairlead-io/fairlead/plugins/internal/mail"
	"github.com/fairlead-io/fairlead/sdk"
)

// disconnectTimeout is how long to wait for the server to close its side of the connection. Once
// it has, it has also released the maildrop.
const disconnectTimeout = time.Second

// client is a connection to a POP3 server. One goroutine uses it at a time. Every read and write
// has a timeout, and bind adds cancellation.
type client struct {
	props receiveProperties
	raw   *mail.Conn
	conn  net.Conn // raw, or TLS over it
	r     *bufio.Reader
	stamp string // timestamp from the greeting, for APOP
	// caps maps upper-case capability names to their arguments. It is nil if the server does not
	// support CAPA.
	caps map[string][]string
}

// dial connects and logs in. Its errors are marked as [sdk.Disconnected].
func dial(ctx context.Context, props receiveProperties) (*client, error) {
	return sdk.LogIn(ctx, props.Account(ports, props.Auth), func(ctx context.Context) (*client, error) {
		c, err := dialOnce(ctx, props, true)
		if errors.Is(err, errHungUp) && ctx.Err() == nil {
			return dialOnce(ctx, props, false)
		}
		return c, err
	})
}

// errHungUp means that the server closed the connection in response to CAPA, as some old servers
// do.
var errHungUp = errors.New("the server closed the connection in response to CAPA")

func dialOnce(ctx context.Context, props receiveProperties, ask bool) (*client, error) {
	raw, cfg, err := props.Dial(ctx, ports)
	if err != nil {
		return nil, props.ConnectError("connect to", mail.Ended(ctx, err))
	}
	c := &client{props: props, raw: raw}
	c.use(raw)
	release := c.bind(ctx)
	defer release()
	for _, step := range []struct {
		name string
		do   func() error
	}{
		{"TLS handshake with", func() error { return c.implicitTLS(ctx, cfg) }},
		{"read greeting from", c.greet},
		{"STLS with", func() error { return c.startTLS(ctx, cfg) }},
		{"read capabilities from", func() error {
			if !ask {
				return nil
			}
			return c.capabilities()
		}},
		{"enable UTF8 on", c.utf8},
		{"log in to", func() error { return c.login(ctx) }},
	} {
		if err := step.do(); err != nil {
			c.close()
			return nil, props.ConnectError(step.name, mail.Ended(ctx, err))
		}
	}
	return c, nil
}

func (c *client) use(conn net.Conn) {
	c.conn = conn
	c.r = bufio.NewReaderSize(conn, lineMax)
}

// bind closes the connection if ctx is done before release is called.
func (c *client) bind(ctx context.Context) (release func()) {
	stop := context.AfterFunc(ctx, c.close)
	return func() { stop() }
}

// close may be called at any time, from any goroutine.
func (c *client) close() { _ = c.raw.Close() }

// encrypt runs the TLS handshake. close still closes the raw socket, without a TLS shutdown.
func (c *client) encrypt(ctx context.Context, cfg *tls.Config) error {
	t := tls.Client(c.raw, cfg)
	if err := t.HandshakeContext(ctx); err != nil {
		return err
	}
	c.use(t)
	return nil
}

func (c *client) implicitTLS(ctx context.Context, cfg *tls.Config) error {
	if c.props.TLS != mail.TLSImplicit {
		return nil
	}
	return c.encrypt(ctx, cfg)
}

func (c *client) greet() error {
	text, err := c.answer()
	if err != nil {
		return err
	}
	if from := strings.LastIndexByte(text, '<'); from >= 0 {
		if to := strings.IndexByte(text[from:], '>'); to > 0 {
			c.stamp = text[from : from+to+1]
		}
	}
	return nil
}

// startTLS runs STLS (RFC 2595). It never falls back to plain text.
func (c *client) startTLS(ctx context.Context, cfg *tls.Config) error {
	if c.props.TLS != mail.TLSStart {
		return nil
	}
	if _, err := c.command("STLS"); err != nil {
		return fmt.Errorf("%w; the server may require tls: implicit; if it has no TLS, tls: none allows an unencrypted login", err)
	}
	if c.r.Buffered() > 0 {
		// This data was sent before encryption started, so an attacker may have injected it.
		return errors.New("received unexpected plain text after the STLS response")
	}
	return c.encrypt(ctx, cfg)
}

// capabilities runs CAPA (RFC 2449). A server without it is assumed to have no extensions.
func (c *client) capabilities() error {
	if _, err := c.command("CAPA"); err != nil {
		switch {
		case isRefusal(err):
			return nil
		case errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, neterr.ErrReset):
			return fmt.Errorf("%w: %w", errHungUp, err)
		}
		return err
	}
	c.caps = map[string][]string{}
	return readLines(c.r, func(line string) error {
		if fields := strings.Fields(strings.ToUpper(line)); len(fields) > 0 {
			c.caps[fields[0]] = fields[1:]
		}
		return nil
	})
}

// utf8 runs UTF8 (RFC 6856). Without it, some servers replace emails that have non-ASCII headers
// with a notice.
func (c *client) utf8() error {
	if _, offered := c.caps["UTF8"]; !offered {
		return nil
	}
	if _, err := c.command("UTF8"); err != nil && !isRefusal(err) {
		return err
	}
	return nil
}

// forever is the retention of a server that never expires emails.
const forever = math.MaxInt

// retention returns the minimum number of days for which the server keeps emails (RFC 2449,
// 6.7), or 0 if not announced. A per-user value (EXPIRE 5 USER) is the minimum across users,
// which is good enough.
func (c *client) retention() int {
	expire := c.caps["EXPIRE"]
	if len(expire) == 0 {
		return 0
	}
	if expire[0] == "NEVER" {
		return forever
	}
	days, err := strconv.Atoi(expire[0])
	if err != nil {
		return 0
	}
	return days
}

// command sends one line and reads the status line of the response.
func (c *client) command(line string) (string, error) {
	if _, err := c.conn.Write([]byte(line + "\r\n")); err != nil {
		return "", err
	}
	return c.answer()
}

func (c *client) answer() (string, error) {
	line, err := readLine(c.r)
	if err != nil {
		return "", err
	}
	return c.parse(line)
}

// parse parses a status line. It redacts errors, because the server may echo the password.
func (c *client) parse(line string) (string, error) {
	text, err := parseReply(line)
	var r *refusal
	if errors.As(err, &r) {
		r.text, r.code = c.props.Clean(r.text), c.props.Clean(r.code)
	} else if err != nil {
		err = errors.New(c.props.Clean(err.Error()))
	}
	return text, err
}

func (c *client) login(ctx context.Context) error {
	err := c.authenticate(ctx)
	var r *refusal
	if !errors.As(err, &r) {
		return err
	}
	switch {
	case mail.IsOverload(r.text):
		return err
	case r.locked():
		return fmt.Errorf("mailbox of %s is locked by another session: %w", c.props.User, err)
	case r.code == "LOGIN-DELAY":
		return fmt.Errorf("%w; poll less often", err)
	case strings.HasPrefix(r.code, "SYS/"):
		return err
	}
	c.props.TokenRefused()
	return c.props.LoginError(mail.MarkRefusal(err), "user, password and auth")
}

func (c *client) authenticate(ctx context.Context) error {
	user, password := c.props.User, c.props.Password.Reveal()
	switch c.props.Auth {
	case authAPOP:
		if c.stamp == "" {
			return errors.New("the server does not support APOP; choose a different auth method")
		}
		sum := md5.Sum([]byte(c.stamp + password)) // APOP requires MD5
		_, err := c.command("APOP " + user + " " + hex.EncodeToString(sum[:]))
		return err
	case authUser:
	default:
		mechanism := c.props.Mechanism(c.props.Auth, func(name string) bool {
			return slices.Contains(c.caps["SASL"], name) && name != "LOGIN" // equivalent to USER, which every server supports
		})
		if mechanism != "" {
			return c.sasl(ctx, mechanism)
		}
	}
	if _, err := c.command("USER " + user); err != nil {
		return err
	}
	_, err := c.command("PASS " + password)
	return err
}

// sasl runs AUTH (RFC 5034). It sends no initial response, which RFC 1734 servers do not support.
func (c *client) sasl(ctx context.Context, mechanism string) error {
	client, err := c.props.SASL(ctx, mechanism)
	if err != nil {
		return err
	}
	_, next, err := client.Start()
	if err != nil {
		return err
	}
	line := "AUTH " + mechanism
	for range saslSteps {
		question, asked, err := c.exchange(line)
		if err != nil || !asked {
			return err
		}
		if next == nil {
			if next, err = client.Next(question); err != nil {
				_, refused := c.command("*") // cancels the exchange
				return errors.Join(err, refused)
			}
		}
		line, next = base64.StdEncoding.EncodeToString(next), nil
	}
	return fmt.Errorf("too many challenges from the server in AUTH %s", mechanism)
}

// saslSteps is the maximum number of challenges in a login.
const saslSteps = 10

// exchange sends one line of a SASL exchange and reads the reply, which is a challenge or the
// final status.
func (c *client) exchange(line string) (question []byte, asked bool, err error) {
	if _, err := c.conn.Write([]byte(line + "\r\n")); err != nil {
		return nil, false, err
	}
	answer, err := readLine(c.r)
	if err != nil {
		return nil, false, err
	}
	if answer == "+" || strings.HasPrefix(answer, "+ ") {
		question, _ = base64.StdEncoding.DecodeString(strings.TrimSpace(answer[1:])) // some servers send challenges as plain text
		return question, true, nil
	}
	_, err = c.parse(answer)
	return nil, false, err
}

// quit ends the session. A nil error means that the server has applied the deletions. The
// connection is always closed.
func (c *client) quit() error {
	defer c.close()
	if _, err := c.command("QUIT"); err != nil {
		return fmt.Errorf("the server did not confirm QUIT: %w", err)
	}
	c.awaitEnd()
	return nil
}

// leave ends the session without QUIT, so nothing is deleted.
func (c *client) leave() {
	defer c.close()
	if t, ok := c.conn.(*tls.Conn); ok {
		_ = t.CloseWrite() // if this is lost, the server still sees the TCP close
	}
	if c.raw.CloseWrite() == nil {
		c.awaitEnd()
	}
}

// awaitEnd waits up to disconnectTimeout for the server to close the connection.
func (c *client) awaitEnd() {
	// Bypass the rolling timeout. This wait is shorter, and its outcome does not matter.
	_ = c.raw.Conn.SetReadDeadline(time.Now().Add(disconnectTimeout))
	var sink [512]byte
	for {
		if _, err := c.raw.Conn.Read(sink[:]); err != nil {
			return
		}
	}
}
