package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"path"
	"strings"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// server is the file system of an endpoint. Each call acquires its own connection; a link makes
// several calls on the same one.
type server struct {
	end  *endpoint
	pool *files.Connections
	// directory is the receive location's directory, or "" for a send port.
	directory string
	// filesStay means that files stay on the server after delivery.
	filesStay bool
	times     mtimeCaches
	// refused records when the server first refused each file, by path.
	refused refusals
	// features are requested on first use.
	features knownFeatures
}

var (
	_ files.FileSystem       = (*server)(nil)
	_ files.Sessions         = (*server)(nil)
	_ files.SizedOpener      = (*server)(nil)
	_ files.DirectoryChecker = (*server)(nil)
	_ files.NameChecker      = (*server)(nil)
	_ files.Measurer         = (*server)(nil)
	_ files.SelfExaminer     = (*server)(nil)
)

// newServer returns the file system of an endpoint that uses the given directories.
func newServer(ctx context.Context, props connection, log *slog.Logger, directories ...string) (*server, error) {
	end, err := newEndpoint(ctx, props, log, directories...)
	if err != nil {
		return nil, err
	}
	s := &server{end: end}
	s.pool = files.NewConnections(s.dial, end.limits())
	return s, nil
}

// Close implements [files.FileSystem].
func (s *server) Close() error { return s.pool.Close() }

// Session implements [files.Sessions].
func (s *server) Session(ctx context.Context, listing bool, do func(on files.FileSystem) (again bool, err error)) error {
	acquire := s.acquire
	if listing {
		acquire = s.acquireSoon
	}
	err := s.withSession(ctx, acquire, func(c *session) (bool, error) { return do(&link{s, c}) })
	if listing && err == nil {
		s.times.listed()
	}
	if err != nil && !strings.Contains(err.Error(), s.end.addr) {
		err = s.end.at(err)
	}
	return err
}

// one calls do on a connection, and again on another if the connection breaks.
func (s *server) one(ctx context.Context, do func(l *link) error) error {
	return s.withSession(ctx, s.acquire, func(c *session) (bool, error) { return true, do(&link{s, c}) })
}

// List implements [files.FileSystem].
func (s *server) List(ctx context.Context, dir string) (entries []fs.FileInfo, err error) {
	err = s.one(ctx, func(l *link) (err error) { entries, err = l.List(ctx, dir); return err })
	return entries, err
}

// Stat implements [files.FileSystem].
func (s *server) Stat(ctx context.Context, name string) (info fs.FileInfo, err error) {
	err = s.one(ctx, func(l *link) (err error) { info, err = l.Stat(ctx, name); return err })
	return info, err
}

// Create implements [files.FileSystem].
func (s *server) Create(ctx context.Context, name string) (io.WriteCloser, error) {
	return create(ctx, s, name, func(content io.Reader) error {
		return s.withSession(ctx, s.acquire, func(c *session) (bool, error) {
			return false, (&link{s, c}).Put(ctx, name, content, 0) // the content can be read only once
		})
	})
}

// create checks that name does not exist and starts the upload. FTP has no exclusive create.
func create(ctx context.Context, on files.FileSystem, name string, put func(content io.Reader) error) (io.WriteCloser, error) {
	switch _, err := on.Stat(ctx, name); {
	case err == nil:
		return nil, fmt.Errorf("%s: %w", name, fs.ErrExist)
	case !errors.Is(err, fs.ErrNotExist):
		return nil, err
	}
	return files.Piped(put)
}

// Rename implements [files.FileSystem]. It is not retried once it may have been executed,
// because the second reply would not show whether the first attempt succeeded.
func (s *server) Rename(ctx context.Context, from, to string, replace bool) error {
	return s.withSession(ctx, s.acquire, func(c *session) (bool, error) {
		err := (&link{s, c}).Rename(ctx, from, to, replace)
		return sdk.IsDisconnected(err), err
	})
}

// Remove implements [files.FileSystem].
func (s *server) Remove(ctx context.Context, name string) error {
	return s.one(ctx, func(l *link) error { return l.Remove(ctx, name) })
}

// Mkdir implements [files.FileSystem].
func (s *server) Mkdir(ctx context.Context, dir string) error {
	return s.one(ctx, func(l *link) error { return l.Mkdir(ctx, dir) })
}

// Directory implements [files.DirectoryChecker].
func (s *server) Directory(ctx context.Context, dir string) error {
	return s.one(ctx, func(l *link) error { return l.Directory(ctx, dir) })
}

// Measure implements [files.Measurer].
func (s *server) Measure(ctx context.Context, name string, listed, read int64) error {
	return s.one(ctx, func(l *link) error { return l.measure(ctx, name, listed, read) })
}

// CheckName implements [files.NameChecker].
func (s *server) CheckName(name string) error {
	if unsendable(name) {
		return sdk.Permanent(fmt.Errorf("the name %q contains a line break or a NUL, which FTP commands cannot carry; rename the file", path.Base(name)))
	}
	if _, ok := s.end.names.Encode([]byte(name)); !ok {
		return sdk.Permanent(fmt.Errorf("the name %q contains characters that cannot be represented in encoding: %s", name, s.end.props.Encoding))
	}
	return nil
}
