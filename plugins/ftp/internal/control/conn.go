// Package control sits between the FTP client library and the control connection. It rewrites
// replies into the form that the library expects, detects replies that belong to no command, and
// lets the adapter pipeline, replace and add commands. It does not dial, log in or time out.
package control

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/textproto"
	"strings"

	ftpclient "github.com/jlaffaye/ftp"
)

var (
	// ErrOutOfSync indicates a bug in this adapter: the library sent a different command from
	// the one that was pipelined.
	ErrOutOfSync = errors.New("ftp: internal error: a command differs from the one that was pipelined")
	// errReplyTooLong stops an endless reply, which the library would buffer forever.
	errReplyTooLong = fmt.Errorf("the server's reply has more than %d bytes; is it an FTP server?", ReplyMax)
	// ErrUnexpectedReply prevents a stray reply from being attributed to the next command.
	ErrUnexpectedReply = errors.New("the server sent unexpected data after its reply; closing the connection because later replies cannot be matched to commands")
)

// Conn is the control connection as the client library sees it: already decrypted, and
// with reply codes normalized to the ones that the library expects (see reply.go).
//
// The library waits for each reply before it sends the next command. To pipeline, Conn
// sends a batch of commands ahead in one write. When the library later issues each of them, the
// write is suppressed and the library reads the reply. RFC 959 requires the server to reply in
// order.
//
// A Conn is not safe for concurrent use.
type Conn struct {
	net.Conn
	// Intercept, if set, may handle a library command in place of the server by returning a
	// non-empty reply. It may send commands of its own.
	Intercept func(line string) (reply string, err error)
	// Charset, if set, converts commands and replies for a server that does not use UTF-8.
	Charset Charset

	// in reads one reply at a time, so unexpected data stays buffered and can be detected. from
	// limits the bytes read per command.
	in   *textproto.Reader
	from io.LimitedReader
	// awaited is the verb of the command whose reply comes next, or greeting, or transferEnd.
	awaited string
	// midCommand means that only part of the last command was sent. The library splits long
	// commands.
	midCommand bool
	// pending is data for the library to read: the rest of a reply, or a reply from Intercept.
	pending []byte
	// ahead holds pipelined commands that the library has not issued yet.
	ahead []byte
	// transferReply is the text of the reply that ended the last transfer.
	transferReply string
	// transferVerb is the command that started the last transfer.
	transferVerb string
	// repeatable is a reply that the server may send a second time, or "". With some settings,
	// ProFTPD confirms NLST twice.
	repeatable string
}

// Charset converts between UTF-8 and the server's character set.
type Charset interface {
	// Encode replaces characters that the server cannot represent, and then reports false.
	Encode(command []byte) (encoded []byte, ok bool)
	Decode(reply string) string
}

// New wraps a connection whose greeting has not been read yet.
func New(conn net.Conn) *Conn {
	c := &Conn{Conn: conn, from: io.LimitedReader{R: conn, N: ReplyMax}}
	c.in = textproto.NewReader(bufio.NewReader(&c.from))
	return c
}

// Read implements io.Reader.
func (c *Conn) Read(p []byte) (int, error) {
	if len(c.pending) == 0 {
		code, text, err := c.Reply()
		if err != nil {
			return 0, err
		}
		c.queueReply(FormatReply(code, text))
	}
	n := copy(p, c.pending)
	c.pending = c.pending[n:]
	return n, nil
}

func (c *Conn) queueReply(reply string) { c.pending = append(c.pending, reply+"\r\n"...) }

// checkSync returns an error if the server's next line would be attributed to the wrong command.
func (c *Conn) checkSync() error {
	if n := len(c.repeatable); n > 0 && c.in.R.Buffered() >= n {
		if next, _ := c.in.R.Peek(n); string(next) == c.repeatable {
			_, _ = c.in.R.Discard(n) // the bytes are buffered
			c.repeatable = ""
		}
	}
	switch {
	case c.from.N <= 0:
		return errReplyTooLong
	case len(c.pending) > 0:
		return ErrOutOfSync
	case len(c.ahead) == 0 && c.in.R.Buffered() > 0:
		return ErrUnexpectedReply
	}
	return nil
}

// Write sends or intercepts a command from the library.
func (c *Conn) Write(p []byte) (int, error) {
	if c.Intercept != nil && len(c.ahead) == 0 && !c.midCommand {
		reply, err := c.Intercept(strings.TrimRight(string(p), "\r\n"))
		if err != nil {
			return 0, err
		}
		if reply != "" {
			c.queueReply(reply)
			return len(p), nil
		}
	}
	if err := c.Send(p); err != nil {
		return 0, err
	}
	return len(p), nil
}

// Send sends all or part of a command, unless it was already pipelined.
func (c *Conn) Send(p []byte) error {
	if err := c.checkSync(); err != nil {
		return err
	}
	sent := len(c.ahead) > 0
	if sent && !bytes.HasPrefix(c.ahead, p) {
		return ErrOutOfSync
	}
	if !c.midCommand {
		verb, _, _ := strings.Cut(strings.TrimRight(string(p), "\r\n"), " ")
		c.awaited = strings.ToUpper(verb)
	}
	c.midCommand, c.from.N = !bytes.HasSuffix(p, []byte("\n")), ReplyMax
	if sent {
		c.ahead = c.ahead[len(p):]
		return nil
	}
	return c.write(p)
}

func (c *Conn) write(commands []byte) error {
	if c.Charset != nil {
		commands, _ = c.Charset.Encode(commands)
	}
	_, err := c.Conn.Write(commands)
	return err
}

// SendAhead pipelines commands that the library will then issue one by one.
func (c *Conn) SendAhead(lines []byte) error {
	if len(c.ahead) > 0 {
		return ErrOutOfSync
	}
	if err := c.checkSync(); err != nil {
		return err
	}
	if err := c.write(lines); err != nil {
		return fmt.Errorf("send commands: %w", err)
	}
	c.ahead = lines
	return nil
}

// StartTLS performs AUTH TLS (RFC 4217, section 4) and hides it from the library, which would
// layer TLS on top of the Conn. wrap is applied to the plain and to the decrypted connection.
func StartTLS(conn net.Conn, cfg *tls.Config, wrap func(net.Conn) net.Conn) (*Conn, error) {
	plain := New(wrap(conn))
	text, err := plain.replyOf(ftpclient.StatusReady)
	if err != nil {
		return nil, err
	}
	if err := plain.Send([]byte("AUTH TLS\r\n")); err != nil {
		return nil, err
	}
	if _, err := plain.replyOf(ftpclient.StatusAuthOK); err != nil {
		return nil, fmt.Errorf("AUTH TLS: %w; if the server has no TLS, tls: none allows an unencrypted login", err)
	}
	// These bytes were not protected by TLS and could have been injected by an attacker.
	if plain.in.R.Buffered() > 0 {
		return nil, errors.New("received plain text after the server agreed to TLS; the server is faulty or the connection was tampered with")
	}
	secured := tls.Client(conn, cfg)
	if err := secured.Handshake(); err != nil {
		return nil, err
	}
	c := New(wrap(secured))
	c.queueReply(FormatReply(ftpclient.StatusReady, text))
	return c, nil
}
