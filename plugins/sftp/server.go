package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"time"

	"github.com/pkg/sftp"

	"github.com/fairlead-io/fairlead/sdk/files"
)

// Extensions of the protocol, supported by OpenSSH and other servers.
const (
	extRename = "posix-rename@openssh.com" // overwrites atomically
	extSpace  = "statvfs@openssh.com"
	extSync   = "fsync@openssh.com"
)

var (
	_ files.FileSystem  = (*link)(nil)
	_ files.SizedOpener = (*link)(nil)
	_ files.Appender    = (*link)(nil)
	_ files.Overwriter  = (*link)(nil)
	_ files.Resumer     = (*link)(nil)
	_ files.TimeSetter  = (*link)(nil)
	_ files.Describer   = (*link)(nil)
)

func (l *link) on(ctx context.Context, do func(c *channel) error) error {
	c := l.enter(ctx)
	defer l.leave(c)
	return classify(do(c))
}

// List implements [files.FileSystem].
func (l *link) List(ctx context.Context, dir string) (entries []fs.FileInfo, err error) {
	err = l.on(ctx, func(c *channel) error {
		if entries, err = c.ReadDirContext(ctx, dir); err != nil {
			return err
		}
		for i, e := range entries {
			if hasType(e) {
				continue
			}
			if entries[i], err = c.typed(path.Join(dir, e.Name()), e); err != nil {
				return err
			}
		}
		return nil
	})
	return entries, err
}

// hasType reports whether the entry has a type. The type is part of the permissions, which servers
// may omit (section 5 of the protocol).
func hasType(info fs.FileInfo) bool {
	stat, ok := info.Sys().(*sftp.FileStat)
	return !ok || stat.Mode&0o170000 != 0
}

// typed determines the type of an entry whose listing lacks it. An entry that can be listed is a
// directory.
func (c *channel) typed(name string, listed fs.FileInfo) (fs.FileInfo, error) {
	info, err := c.Lstat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return listed, nil // removed since the listing
	}
	if err == nil && hasType(info) {
		return info, nil
	}
	if err != nil && !isRefusal(err) {
		return nil, err
	}
	if _, err = c.ReadDir(name); err != nil {
		if isRefusal(err) {
			return listed, nil
		}
		return nil, err
	}
	return files.Info{Base: listed.Name(), Modified: listed.ModTime(), Type: fs.ModeDir}, nil
}

// Stat implements [files.FileSystem].
func (l *link) Stat(ctx context.Context, name string) (info fs.FileInfo, err error) {
	err = l.on(ctx, func(c *channel) error {
		info, err = c.Lstat(name)
		return err
	})
	if err != nil {
		return nil, err
	}
	return owned{info}, nil
}

// owned is a file with its owner.
type owned struct{ fs.FileInfo }

// Owner implements [files.Owned].
func (o owned) Owner() string {
	stat, ok := o.Sys().(*sftp.FileStat)
	if !ok {
		return "an unknown user"
	}
	return fmt.Sprintf("user %d and group %d", stat.UID, stat.GID)
}

// Rename implements [files.FileSystem]. The protocol's own rename must not replace a file (section
// 6.5), but on some servers it does.
func (l *link) Rename(ctx context.Context, from, to string, replace bool) error {
	return l.on(ctx, func(c *channel) error {
		if replace {
			if _, ok := c.HasExtension(extRename); !ok {
				return errors.ErrUnsupported
			}
			err := c.PosixRename(from, to)
			if statusOf(err) == codeUnsupported { // gateways announce extensions that their storage lacks
				return errors.ErrUnsupported
			}
			return err
		}
		if err := c.isFree(to); err != nil {
			return err
		}
		err := c.Rename(from, to)
		if err != nil && isRefusal(err) && errors.Is(c.isFree(to), fs.ErrExist) {
			return fs.ErrExist // created between the check and the rename
		}
		return err
	})
}

func (c *channel) isFree(name string) error {
	_, err := c.Lstat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = fs.ErrExist
	}
	return err
}

// Remove implements [files.FileSystem].
func (l *link) Remove(ctx context.Context, name string) error {
	return l.on(ctx, func(c *channel) error { return c.Remove(name) })
}

// Mkdir implements [files.FileSystem].
func (l *link) Mkdir(ctx context.Context, dir string) error {
	return l.on(ctx, func(c *channel) error { return c.Mkdir(dir) })
}

// SetTime implements [files.TimeSetter].
func (l *link) SetTime(ctx context.Context, name string, modified time.Time) error {
	return l.on(ctx, func(c *channel) error { return c.Chtimes(name, modified, modified) })
}

// open opens a file at an offset. The file occupies its channel until it is closed.
func (l *link) open(ctx context.Context, name string, flags int, offset int64) (*file, error) {
	f := &file{link: l, channel: l.enter(ctx)}
	var err error
	if f.File, err = f.channel.OpenFile(name, flags); err == nil && offset > 0 {
		_, err = f.Seek(offset, io.SeekStart)
	}
	if err != nil {
		l.leave(f.channel)
		return nil, classify(err)
	}
	return f, nil
}

// Open implements [files.FileSystem].
func (l *link) Open(ctx context.Context, name string, offset int64) (io.ReadCloser, error) {
	return l.OpenSized(ctx, name, offset, 0)
}

// OpenSized implements [files.SizedOpener].
func (l *link) OpenSized(ctx context.Context, name string, offset, size int64) (io.ReadCloser, error) {
	f, err := l.open(ctx, name, os.O_RDONLY, 0)
	if err != nil {
		return nil, err
	}
	return &download{file: f, size: size, n: offset, asked: offset}, nil
}

// Create implements [files.FileSystem].
func (l *link) Create(ctx context.Context, name string) (io.WriteCloser, error) {
	f, err := l.open(ctx, name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0)
	if err != nil {
		return nil, err
	}
	return &upload{file: f}, nil
}

// Overwrite implements [files.Overwriter].
func (l *link) Overwrite(ctx context.Context, name string) (io.WriteCloser, error) {
	f, err := l.open(ctx, name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0)
	if err != nil {
		return nil, err
	}
	return &upload{file: f}, nil
}

// Resume implements [files.Resumer].
func (l *link) Resume(ctx context.Context, name string, offset int64) (io.WriteCloser, error) {
	f, err := l.open(ctx, name, os.O_WRONLY, offset)
	if err != nil {
		return nil, err
	}
	return &upload{file: f}, nil
}

// Append implements [files.Appender]. Servers that support the append flag ignore the offset;
// others write at the offset.
func (l *link) Append(ctx context.Context, name string, size int64) (io.WriteCloser, error) {
	f, err := l.open(ctx, name, os.O_WRONLY|os.O_CREATE|os.O_APPEND, size)
	if statusOf(err) == codeUnsupported {
		return nil, fmt.Errorf("%w; the server cannot append: to write one file per message, set direct_upload: true instead", err)
	}
	if err != nil {
		return nil, err
	}
	return &upload{file: f, inOrder: true}, nil
}

// file is an open file with its channel.
type file struct {
	*sftp.File
	link    *link
	channel *channel
}

// Close implements [io.Closer].
func (f *file) Close() error {
	defer f.link.leave(f.channel)
	return classify(f.File.Close())
}

// upload is a file open for writing.
type upload struct {
	*file
	// inOrder sends one request at a time. Appends need this, because the server may execute
	// concurrent requests in any order.
	inOrder bool
}

// writeAhead is the number of write requests in flight per upload.
const writeAhead = 32

// Write implements [io.Writer].
func (u *upload) Write(p []byte) (n int, err error) {
	if u.inOrder || len(p) <= packetSize {
		n, err = u.File.Write(p) // one request at a time, which needs no goroutines
		return n, u.classifyWrite(err)
	}
	written, err := u.ReadFromWithConcurrency(bytes.NewReader(p), writeAhead)
	return int(written), u.classifyWrite(err)
}

// SetFileMode implements [files.FileModeSetter].
func (u *upload) SetFileMode(mode fs.FileMode) error { return classify(u.Chmod(mode)) }

// CloseUnsynced implements [files.UnsyncedCloser].
func (u *upload) CloseUnsynced() error { return u.file.Close() }

// Close syncs the file, if the server supports that, and closes it.
func (u *upload) Close() error { return errors.Join(u.sync(), u.file.Close()) }

// sync does not ignore a general failure, which is also how a server reports that it has lost data.
func (u *upload) sync() error {
	if _, ok := u.channel.HasExtension(extSync); !ok || u.link.end.props.noSync {
		return nil
	}
	err := u.classifyWrite(u.Sync())
	switch {
	case statusOf(err) == codeUnsupported:
		return nil
	case isRefusal(err):
		return fmt.Errorf("sync the upload (%s): %w; check the server's disk, or set disable_fsync: true if the server cannot sync", extSync, err)
	}
	return err
}
