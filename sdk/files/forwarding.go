package files

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"time"
)

var (
	_ FileSystem  = (*Connections)(nil)
	_ Appender    = (*Connections)(nil)
	_ Resumer     = (*Connections)(nil)
	_ SizedOpener = (*Connections)(nil)
	_ TimeSetter  = (*Connections)(nil)
	_ ModeSetter  = (*Connections)(nil)
	_ Describer   = (*Connections)(nil)
)

// List implements [FileSystem].
func (c *Connections) List(ctx context.Context, dir string) (entries []fs.FileInfo, err error) {
	err = c.do(ctx, true, func(ctx context.Context, on FileSystem) (err error) {
		entries, err = on.List(ctx, dir)
		return err
	})
	return entries, err
}

// Stat implements [FileSystem].
func (c *Connections) Stat(ctx context.Context, path string) (info fs.FileInfo, err error) {
	err = c.do(ctx, true, func(ctx context.Context, on FileSystem) (err error) {
		info, err = on.Stat(ctx, path)
		return err
	})
	return info, err
}

// Rename implements [FileSystem].
func (c *Connections) Rename(ctx context.Context, from, to string, replace bool) error {
	return c.do(ctx, false, func(ctx context.Context, on FileSystem) error { return on.Rename(ctx, from, to, replace) })
}

// Remove implements [FileSystem].
func (c *Connections) Remove(ctx context.Context, path string) error {
	return c.do(ctx, false, func(ctx context.Context, on FileSystem) error { return on.Remove(ctx, path) })
}

// Mkdir implements [FileSystem].
func (c *Connections) Mkdir(ctx context.Context, dir string) error {
	return c.do(ctx, true, func(ctx context.Context, on FileSystem) error { return on.Mkdir(ctx, dir) })
}

// Open implements [FileSystem].
func (c *Connections) Open(ctx context.Context, path string, offset int64) (io.ReadCloser, error) {
	return c.read(ctx, func(ctx context.Context, on FileSystem) (io.ReadCloser, error) { return on.Open(ctx, path, offset) })
}

// OpenSized implements [SizedOpener].
func (c *Connections) OpenSized(ctx context.Context, path string, offset, size int64) (io.ReadCloser, error) {
	return c.read(ctx, func(ctx context.Context, on FileSystem) (io.ReadCloser, error) {
		return openSized(ctx, on, path, offset, size)
	})
}

// Create implements [FileSystem].
func (c *Connections) Create(ctx context.Context, path string) (io.WriteCloser, error) {
	return c.write(ctx, func(ctx context.Context, on FileSystem) (io.WriteCloser, error) { return on.Create(ctx, path) })
}

// Append implements [Appender].
func (c *Connections) Append(ctx context.Context, path string, size int64) (io.WriteCloser, error) {
	return c.write(ctx, func(ctx context.Context, on FileSystem) (io.WriteCloser, error) {
		return openToAppend(ctx, on, path, size)
	})
}

// Overwrite implements [Overwriter].
func (c *Connections) Overwrite(ctx context.Context, path string) (io.WriteCloser, error) {
	return c.write(ctx, func(ctx context.Context, on FileSystem) (io.WriteCloser, error) {
		return openToOverwrite(ctx, on, path)
	})
}

// Resume implements [Resumer].
func (c *Connections) Resume(ctx context.Context, path string, offset int64) (io.WriteCloser, error) {
	return c.write(ctx, func(ctx context.Context, on FileSystem) (io.WriteCloser, error) {
		return openToResume(ctx, on, path, offset)
	})
}

// SetTime implements [TimeSetter].
func (c *Connections) SetTime(ctx context.Context, path string, modified time.Time) error {
	return c.do(ctx, true, func(ctx context.Context, on FileSystem) error { return setTime(ctx, on, path, modified) })
}

// SetMode implements [ModeSetter].
func (c *Connections) SetMode(ctx context.Context, path string, mode fs.FileMode) error {
	return c.do(ctx, true, func(ctx context.Context, on FileSystem) error { return setMode(ctx, on, path, mode) })
}

// Describe implements [Describer].
func (c *Connections) Describe(ctx context.Context) (text string, err error) {
	err = c.do(ctx, true, func(ctx context.Context, on FileSystem) (err error) {
		text, err = describe(ctx, on)
		return err
	})
	return text, err
}

// SyncDirectory implements [DirectorySyncer].
func (c *Connections) SyncDirectory(ctx context.Context, dir string) error {
	return c.do(ctx, true, func(ctx context.Context, on FileSystem) error { return syncDirectory(ctx, on, dir) })
}

// The following helpers call optional interfaces. If the file system lacks one, they fall back
// to a default or return errors.ErrUnsupported.

func openSized(ctx context.Context, on FileSystem, path string, offset, size int64) (io.ReadCloser, error) {
	if s, ok := on.(SizedOpener); ok {
		return s.OpenSized(ctx, path, offset, size)
	}
	return on.Open(ctx, path, offset)
}

// statListed fills in the attributes of listed files, unless the listing already has them.
func statListed(ctx context.Context, on FileSystem, dir string, listed []fs.FileInfo) ([]fs.FileInfo, error) {
	if l, ok := on.(LazyStater); ok && len(listed) > 0 {
		return l.Look(ctx, dir, listed)
	}
	return listed, nil
}

func openToAppend(ctx context.Context, on FileSystem, path string, size int64) (io.WriteCloser, error) {
	if a, ok := on.(Appender); ok {
		return a.Append(ctx, path, size)
	}
	return nil, errors.ErrUnsupported
}

func openToOverwrite(ctx context.Context, on FileSystem, path string) (io.WriteCloser, error) {
	if o, ok := on.(Overwriter); ok {
		return o.Overwrite(ctx, path)
	}
	return nil, errors.ErrUnsupported
}

func openToResume(ctx context.Context, on FileSystem, path string, offset int64) (io.WriteCloser, error) {
	if r, ok := on.(Resumer); ok {
		return r.Resume(ctx, path, offset)
	}
	return nil, errors.ErrUnsupported
}

func setTime(ctx context.Context, on FileSystem, path string, modified time.Time) error {
	if s, ok := on.(TimeSetter); ok {
		return s.SetTime(ctx, path, modified)
	}
	return errors.ErrUnsupported
}

func setMode(ctx context.Context, on FileSystem, path string, mode fs.FileMode) error {
	if s, ok := on.(ModeSetter); ok {
		return s.SetMode(ctx, path, mode)
	}
	return errors.ErrUnsupported
}

func describe(ctx context.Context, on FileSystem) (string, error) {
	if d, ok := on.(Describer); ok {
		return d.Describe(ctx)
	}
	return "", nil
}

func syncDirectory(ctx context.Context, on FileSystem, dir string) error {
	if s, ok := on.(DirectorySyncer); ok {
		return s.SyncDirectory(ctx, dir)
	}
	return nil
}

func closeUnsynced(file io.Closer) error {
	if f, ok := file.(UnsyncedCloser); ok {
		return f.CloseUnsynced()
	}
	return file.Close()
}
