package main

import (
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"time"
)

const (
	// listingMax limits the size of a listing in memory.
	listingMax = 64 << 20
	// drainMax limits how long an upload waits for the server to close its side.
	drainMax = 5 * time.Second
	// copyBuffer is the buffer size for uploads.
	copyBuffer = 128 << 10
	// sendPiece is the amount that the kernel sends under one deadline in a zero-copy upload.
	sendPiece = 256 << 10
	// A deadline is extended by an extra 1/deadlineSlack of the timeout.
	deadlineSlack = 8
)

// rollingConn gives every read and write the full timeout, so a transfer may take hours but must
// make progress. It ignores deadlines set by the library or crypto/tls, which set none for some
// replies and would shorten or clear ours elsewhere.
//
// A deadline is set slightly later than necessary and reused until it gets too close, so most
// connections need only one per direction.
type rollingConn struct {
	net.Conn
	timeout time.Duration
	// The current read and write deadlines.
	readUntil, writeUntil time.Time
	// closed is called by the first Close.
	closed func()
	once   sync.Once
	err    error
}

// waitForServer waits for the server to connect, in active mode.
func (c *rollingConn) waitForServer() error {
	if a, ok := c.Conn.(*activeConn); ok {
		return a.waitForServer()
	}
	return nil
}

// roll extends the deadline if less than the full timeout remains.
func (c *rollingConn) roll(until *time.Time, set func(time.Time) error) error {
	now := time.Now()
	if until.Sub(now) >= c.timeout {
		return nil
	}
	*until = now.Add(c.timeout + c.timeout/deadlineSlack)
	return set(*until)
}

func (c *rollingConn) Read(p []byte) (int, error) {
	if err := c.waitForServer(); err != nil {
		return 0, err
	}
	if err := c.roll(&c.readUntil, c.Conn.SetReadDeadline); err != nil {
		return 0, err
	}
	return c.Conn.Read(p)
}

func (c *rollingConn) Write(p []byte) (int, error) {
	if err := c.waitForServer(); err != nil {
		return 0, err
	}
	if err := c.roll(&c.writeUntil, c.Conn.SetWriteDeadline); err != nil {
		return 0, err
	}
	return c.Conn.Write(p)
}

// sendPart sends a section of a file with zero-copy I/O, in chunks. If that is unsupported, it
// sends nothing and ok is false.
func (c *rollingConn) sendPart(part *io.LimitedReader) (sent int64, ok bool, err error) {
	to, ok := c.Conn.(io.ReaderFrom)
	for ok && part.N > 0 {
		if err := c.roll(&c.writeUntil, c.Conn.SetWriteDeadline); err != nil {
			return sent, true, err
		}
		n, err := to.ReadFrom(&io.LimitedReader{R: part.R, N: min(part.N, sendPiece)})
		sent, part.N = sent+n, part.N-n
		if err != nil || n == 0 {
			return sent, true, err
		}
	}
	return sent, ok, nil
}

func (c *rollingConn) Close() error {
	c.once.Do(func() {
		c.err = c.Conn.Close()
		c.closed()
	})
	return c.err
}

// CloseWrite shuts down the writing side, which the server reads as EOF. In active mode it does
// not wait for the server to connect, because the server may have refused to.
func (c *rollingConn) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return nil
}

func (c *rollingConn) SetDeadline(time.Time) error      { return nil }
func (c *rollingConn) SetReadDeadline(time.Time) error  { return nil }
func (c *rollingConn) SetWriteDeadline(time.Time) error { return nil }

// dataConn is a data connection as the client library sees it.
type dataConn struct {
	net.Conn              // raw, or tls over raw
	listing  io.Reader    // decodes a listing to UTF-8; nil if no decoding is needed
	raw      *rollingConn // the socket
	tls      *tls.Conn    // nil without TLS
	record   *bytes.Buffer
	upload   bool
	once     sync.Once
	closeErr error

	trace          *trace
	begun          time.Time
	sent, received int64
}

// Read also records the raw listing, because the library silently drops lines that it cannot parse.
func (c *dataConn) Read(p []byte) (int, error) {
	from := io.Reader(c.Conn)
	if c.listing != nil {
		from = c.listing
	}
	n, err := from.Read(p)
	c.received += int64(n)
	if c.record != nil && n > 0 {
		if c.record.Len()+n > listingMax {
			return 0, fmt.Errorf("listing has more than %d bytes", listingMax)
		}
		c.record.Write(p[:n])
	}
	return n, err
}

// Write implements io.Writer.
func (c *dataConn) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	c.sent += int64(n)
	return n, err
}

// copyBuffers pools the upload buffers, which are larger than most files.
var copyBuffers = sync.Pool{New: func() any { return new([copyBuffer]byte) }}

// ReadFrom copies in larger chunks than io.Copy, each with its own deadline. Without TLS, a
// section of a file is sent with zero-copy I/O.
func (c *dataConn) ReadFrom(r io.Reader) (int64, error) {
	if part, ok := partOfFile(r); ok && c.tls == nil {
		if n, ok, err := c.raw.sendPart(part); ok {
			c.sent += n
			return n, err
		}
	}
	lent := copyBuffers.Get().(*[copyBuffer]byte)
	defer copyBuffers.Put(lent)
	buf := lent[:]
	var total int64
	for {
		n, readErr := r.Read(buf)
		if n > 0 {
			written, err := c.Write(buf[:n])
			total += int64(written)
			if err != nil {
				return total, err
			}
		}
		if errors.Is(readErr, io.EOF) {
			return total, nil
		}
		if readErr != nil {
			return total, readErr
		}
	}
}

func partOfFile(r io.Reader) (part *io.LimitedReader, ok bool) {
	if part, ok = r.(*io.LimitedReader); ok {
		_, ok = part.R.(*os.File)
	}
	return part, ok
}

// Handshake is called by the library for empty uploads, which never write.
func (c *dataConn) Handshake() error {
	if c.tls == nil {
		return c.raw.waitForServer()
	}
	return c.tls.Handshake()
}

// Close closes the connection. For an upload, it first shuts down the writing side and reads to
// EOF. Under TLS 1.3, closing with unread session tickets resets the connection, and some
// servers then keep a truncated file and report success.
func (c *dataConn) Close() error {
	c.once.Do(func() {
		defer c.trace.data(c)
		if c.upload {
			c.closeErr = c.finishUpload()
			if c.closeErr == nil && c.closesWithReply() {
				return
			}
		}
		if err := c.Conn.Close(); c.closeErr == nil && !c.upload {
			c.closeErr = err
		}
		// tls.Conn does not close the socket if its own shutdown failed.
		_ = c.raw.Close()
	})
	return c.closeErr
}

// closesWithReply reports whether an upload is so small that the server's reply follows
// immediately and no other data is expected. session.send then closes the connection after the
// reply; if the process dies before that, the transfer ends too.
func (c *dataConn) closesWithReply() bool { return c.tls == nil && c.sent <= copyBuffer }

func (c *dataConn) finishUpload() error {
	if c.tls != nil {
		if err := c.tls.CloseWrite(); err != nil {
			return fmt.Errorf("end upload: %w", err)
		}
	}
	if err := c.raw.CloseWrite(); err != nil {
		return fmt.Errorf("end upload: %w", err)
	}
	if c.closesWithReply() {
		return nil
	}
	// Ignore the data and any error. The reply on the control connection and the file's size
	// determine the outcome.
	c.raw.timeout, c.raw.readUntil = min(c.raw.timeout, drainMax), time.Time{}
	_, _ = io.Copy(io.Discard, c.Conn)
	return nil
}
