package main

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
	// errOutOfSync indicates a bug in this adapter: the library sent a different command from
	// the one that was pipelined.
	errOutOfSync = errors.New("ftp: internal error: a command differs from the one that was pipelined")
	// errReplyTooLong stops an endless reply, which the library would buffer forever.
	errReplyTooLong = fmt.Errorf("the server's reply has more than %d bytes; is it an FTP server?", replyMax)
	// errUnexpectedReply prevents a stray reply from being attributed to the next command.
	errUnexpectedReply = errors.New("the server sent unexpected data after its reply; closing the connection because later replies cannot be matched to commands")
)

// controlConn is the control connection as the client library sees it: already decrypted, and
// with reply codes normalized to the ones that the library expects (see reply.go).
//
// The library waits for each reply before it sends the next command. To pipeline, controlConn
// sends a batch of commands ahead in one write. When the library later issues each of them, the
// write is suppressed and the library reads the reply. RFC 959 requires the server to reply in
// order.
//
// A controlConn is not safe for concurrent use.
type controlConn struct {
	net.Conn
	// in reads one reply at a time, so unexpected data stays buffered and can be detected. from
	// limits the bytes read per command.
	in   *textproto.Reader
	from io.LimitedReader
	// awaited is the verb of the command whose reply comes next, or greeting, or transferEnd.
	awaited string
	// midCommand means that only part of the last command was sent. The library splits long
	// commands.
	midCommand bool
	// pending is data for the library to read: the rest of a reply, or a reply from intercept.
	pending []byte
	// intercept, if set, may handle a library command in place of the server by returning a
	// non-empty reply. It may send commands of its own.
	intercept func(line string) (reply string, err error)
	// ahead holds pipelined commands that the library has not issued yet.
	ahead []byte
	names nameCodec
}

func newControl(conn net.Conn) *controlConn {
	c := &controlConn{Conn: conn, from: io.LimitedReader{R: conn, N: replyMax}}
	c.in = textproto.NewReader(bufio.NewReader(&c.from))
	return c
}

// Read implements io.Reader.
func (c *controlConn) Read(p []byte) (int, error) {
	if len(c.pending) == 0 {
		code, text, err := c.reply()
		if err != nil {
			return 0, err
		}
		c.queueReply(replyText(code, text))
	}
	n := copy(p, c.pending)
	c.pending = c.pending[n:]
	return n, nil
}

func (c *controlConn) queueReply(reply string) { c.pending = append(c.pending, reply+"\r\n"...) }

// checkSync returns an error if the server's next line would be attributed to the wrong command.
func (c *controlConn) checkSync() error {
	switch {
	case c.from.N <= 0:
		return errReplyTooLong
	case len(c.pending) > 0:
		return errOutOfSync
	case len(c.ahead) == 0 && c.in.R.Buffered() > 0:
		return errUnexpectedReply
	}
	return nil
}

// Write sends or intercepts a command from the library.
func (c *controlConn) Write(p []byte) (int, error) {
	if c.intercept != nil && len(c.ahead) == 0 && !c.midCommand {
		reply, err := c.intercept(strings.TrimRight(string(p), "\r\n"))
		if err != nil {
			return 0, err
		}
		if reply != "" {
			c.queueReply(reply)
			return len(p), nil
		}
	}
	if err := c.send(p); err != nil {
		return 0, err
	}
	return len(p), nil
}

// send sends all or part of a command, unless it was already pipelined.
func (c *controlConn) send(p []byte) error {
	if err := c.checkSync(); err != nil {
		return err
	}
	sent := len(c.ahead) > 0
	if sent && !bytes.HasPrefix(c.ahead, p) {
		return errOutOfSync
	}
	if !c.midCommand {
		verb, _, _ := strings.Cut(strings.TrimRight(string(p), "\r\n"), " ")
		c.awaited = strings.ToUpper(verb)
	}
	c.midCommand, c.from.N = !bytes.HasSuffix(p, []byte("\n")), replyMax
	if sent {
		c.ahead = c.ahead[len(p):]
		return nil
	}
	encoded, _ := c.names.encode(p)
	_, err := c.Conn.Write(encoded)
	return err
}

// sendAhead pipelines commands that the library will then issue one by one.
func (c *controlConn) sendAhead(lines []byte) error {
	if len(c.ahead) > 0 {
		return errOutOfSync
	}
	if err := c.checkSync(); err != nil {
		return err
	}
	encoded, _ := c.names.encode(lines)
	if _, err := c.Conn.Write(encoded); err != nil {
		return fmt.Errorf("send commands: %w", err)
	}
	c.ahead = lines
	return nil
}

// startTLS performs AUTH TLS (RFC 4217, section 4) and hides it from the library, which would
// layer TLS on top of the controlConn.
func startTLS(conn net.Conn, cfg *tls.Config, told *trace) (*controlConn, error) {
	plain := newControl(told.wrap(conn))
	text, err := plain.replyOf(ftpclient.StatusReady)
	if err != nil {
		return nil, err
	}
	if err := plain.send([]byte("AUTH TLS\r\n")); err != nil {
		return nil, err
	}
	if _, err := plain.replyOf(ftpclient.StatusAuthOK); err != nil {
		return nil, err
	}
	// These bytes were not protected by TLS and could have been injected by an attacker.
	if plain.in.R.Buffered() > 0 {
		return nil, errors.New("received plain text after the server agreed to TLS; the server is faulty or the connection was tampered with")
	}
	secured := tls.Client(conn, cfg)
	if err := secured.Handshake(); err != nil {
		return nil, err
	}
	c := newControl(told.wrap(secured))
	c.queueReply(replyText(ftpclient.StatusReady, text))
	return c, nil
}
