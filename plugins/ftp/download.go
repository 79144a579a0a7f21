package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	ftpclient "github.com/jlaffaye/ftp"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// resumeMin is the minimum progress at which an interrupted download is resumed.
const resumeMin = 1 << 20

// Open implements [files.FileSystem].
func (s *server) Open(ctx context.Context, name string, offset int64) (io.ReadCloser, error) {
	return s.OpenSized(ctx, name, offset, -1)
}

// OpenSized implements [files.SizedOpener]. The file holds a connection until it is closed.
func (s *server) OpenSized(ctx context.Context, name string, offset, size int64) (io.ReadCloser, error) {
	s.times.take(name)
	for {
		c, err := s.acquire(ctx)
		if err != nil {
			return nil, err
		}
		again := c.borrowed.Reused
		d, err := (&link{s, c}).open(ctx, name, offset, size)
		if err == nil {
			s.refused.forget(name)
			d.release = c.release
			return d, nil
		}
		gone := c.isDead()
		if !gone {
			err = (&link{s, c}).explainRefusal(ctx, name, err)
		}
		c.release()
		s.times.forget(name)
		switch {
		case !gone:
			return nil, err
		case ctx.Err() != nil:
			return nil, classify(err)
		case !again:
			return nil, sdk.Disconnected(err) // the connection broke before any data arrived
		}
		s.pool.CloseIdle()
	}
}

// explainRefusal checks whether a refused file is really missing. Servers send the same reply
// for files that the user cannot read and for files that another program has open.
func (l *link) explainRefusal(ctx context.Context, name string, refusal error) error {
	if !isFileRefusal(refusal) {
		return classify(refusal)
	}
	switch _, err := l.Stat(ctx, name); {
	case err != nil:
		return classify(refusal) // the caller's own check will explain it
	case !unreadableText.MatchString(refusal.Error()) && l.server.refused.since(name, time.Now()) < heldMax:
		return files.InUse(refusal)
	}
	return files.Refused(refusal)
}

// Open implements [files.FileSystem].
func (l *link) Open(ctx context.Context, name string, offset int64) (io.ReadCloser, error) {
	return l.OpenSized(ctx, name, offset, -1)
}

// OpenSized implements [files.SizedOpener].
func (l *link) OpenSized(ctx context.Context, name string, offset, size int64) (io.ReadCloser, error) {
	d, err := l.open(ctx, name, offset, size)
	if err != nil {
		return nil, classify(err)
	}
	return d, nil
}

func (l *link) open(ctx context.Context, name string, offset, size int64) (*download, error) {
	d := &download{link: l, ctx: ctx, name: name, began: offset, at: offset, size: size, release: func() {}}
	err := l.c.run(ctx, func() (err error) {
		if l.receives() {
			err = l.c.commandsBefore()
		}
		if err == nil {
			d.response, err = l.c.retrieve(l.c.absolute(name), offset)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	d.stop = context.AfterFunc(ctx, l.c.kill) // cancellation also aborts the read
	return d, nil
}

// download reads a file. It is not safe for concurrent use.
type download struct {
	link     *link
	ctx      context.Context
	name     string
	response *ftpclient.Response
	stop     func() bool
	release  func()
	began    int64 // starting offset
	at       int64 // current offset
	size     int64 // as listed
	ended    bool
	broke    bool
}

// Read implements [io.Reader].
func (d *download) Read(p []byte) (int, error) {
	if d.ended {
		return 0, io.EOF
	}
	if d.ctx.Err() != nil {
		d.link.c.kill() // the goroutine that closes the connection may not have run yet
	}
	n, err := d.response.Read(p)
	d.at += int64(n)
	switch {
	case err == nil:
		return n, nil
	case !errors.Is(err, io.EOF):
	case d.at < d.size && d.at > resumeMin && d.at > d.began && !d.link.c.end.props.ascii():
		// A broken data connection can look like EOF.
		err = io.ErrUnexpectedEOF
	default:
		d.ended = true
		return n, io.EOF
	}
	d.broke = true
	return n, withCause(d.ctx, d.link.c.end.at(err))
}

// Close implements [io.Closer]. The server must confirm the transfer. If the file was not read to
// its end, the connection is closed, because servers differ in their replies to an aborted
// transfer, and some do not reply.
func (d *download) Close() error {
	err := d.finish()
	if err == nil && d.ended && d.link.receives() {
		d.link.c.commandsAfter(d.ctx)
	}
	if !d.stop() {
		d.link.c.kill()
	}
	d.release()
	server := d.link.server
	if d.broke {
		server.pool.CloseIdle() // the same failure may have broken them
	}
	switch {
	case err != nil || !d.ended:
		server.times.forget(d.name)
	case server.filesStay:
		server.times.untake(d.name)
	case d.at == d.size && !server.end.props.ascii():
		server.times.readWhole(d.name)
	}
	return err
}

func (d *download) finish() error {
	if !d.ended {
		d.link.c.kill()
		return nil
	}
	err := d.response.Close()
	if err == nil || isRefusal(err) {
		d.link.c.endTransfer()
	}
	if err == nil {
		return nil
	}
	if !isRefusal(err) {
		d.link.c.kill()
	}
	return unavailable(withCause(d.ctx, fmt.Errorf("the server did not confirm the transfer: %w", d.link.c.end.at(err))))
}
