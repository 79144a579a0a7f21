package main

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
)

// traceLineMax is the maximum length of a trace line, in bytes.
const traceLineMax = 8 << 10

// trace logs the commands and replies of one session. A nil trace logs nothing.
type trace struct {
	log *slog.Logger
	// secrets are redacted in every line, because servers echo the commands that they refuse.
	secrets []string
}

// newTrace returns nil if tracing is disabled. Each session logs with its own number.
func (e *endpoint) newTrace() *trace {
	if !e.props.Trace {
		return nil
	}
	return &trace{log: e.log.With("session", e.sessions.Add(1)), secrets: e.props.secrets()}
}

// secrets returns the values that must never appear in logs or errors.
func (c connection) secrets() []string { return []string{c.Password.Reveal(), c.Account.Reveal()} }

// redact replaces secrets in text, including their Go-quoted forms.
func redact(text string, secrets []string) string { return credential.Hide(text, secrets...) }

func (t *trace) sent(line string) {
	verb, _, more := strings.Cut(line, " ")
	if upper := strings.ToUpper(verb); more && (upper == "PASS" || upper == "ACCT") {
		line = verb + " ***"
	}
	t.log.Info("trace: command", "sent", printable(redact(line, t.secrets)))
}

func (t *trace) received(line string) {
	t.log.Info("trace: reply", "received", printable(redact(line, t.secrets)))
}

// wrap returns a connection that traces every line.
func (t *trace) wrap(conn net.Conn) net.Conn {
	if t == nil {
		return conn
	}
	return &tracedConn{Conn: conn, out: traceLines{report: t.sent}, in: traceLines{report: t.received}}
}

// data logs a summary of a closed data connection.
func (t *trace) data(c *dataConn) {
	if t == nil {
		return
	}
	about := []any{"sent", c.sent, "received", c.received, "duration", time.Since(c.begun).Round(time.Millisecond), "tls", "none"}
	if c.tls != nil {
		about[len(about)-1] = "not started"
		if state := c.tls.ConnectionState(); state.HandshakeComplete {
			about[len(about)-1] = tls.VersionName(state.Version)
			about = append(about, "resumed", state.DidResume)
		}
	}
	t.log.Info("trace: data connection closed", about...)
}

// tracedConn traces a decrypted control connection.
type tracedConn struct {
	net.Conn
	in, out traceLines
}

// Read implements io.Reader.
func (c *tracedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.in.add(p[:n])
	return n, err
}

// Write implements io.Writer. It traces a command before sending it, so failed writes are logged
// too.
func (c *tracedConn) Write(p []byte) (int, error) {
	c.out.add(p)
	return c.Conn.Write(p)
}

// traceLines splits a byte stream into lines.
type traceLines struct {
	report func(line string)
	line   []byte
	// skipped counts the discarded bytes of an overlong line. No part of such a line is logged,
	// because a secret cut off at its end would escape redaction.
	skipped int
}

func (l *traceLines) add(p []byte) {
	for len(p) > 0 {
		piece, rest, whole := bytes.Cut(p, []byte("\n"))
		if l.skipped > 0 || len(l.line)+len(piece) > traceLineMax {
			l.skipped, l.line = l.skipped+len(l.line)+len(piece), nil
		} else {
			l.line = append(l.line, piece...)
		}
		if !whole {
			return
		}
		if l.skipped > 0 {
			l.report(fmt.Sprintf("(a line of %d bytes)", l.skipped))
		} else {
			l.report(strings.TrimSuffix(string(l.line), "\r"))
		}
		l.line, l.skipped, p = l.line[:0], 0, rest
	}
}
