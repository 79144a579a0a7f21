package main

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"net"
	"os"
	"path"
	"reflect"
	"time"

	"github.com/cloudsoda/go-smb2"

	"github.com/fairlead-io/fairlead/plugins/internal/dirsync"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// share is a mounted share.
type share struct {
	*smb2.Share
	tcp   net.Conn
	about string // for [namespace.Describe]
	dirs  *dirsync.Syncer
}

var _ files.FileSystem = (*share)(nil)

// isNamespace reports whether the server flagged the share as part of DFS. The library keeps the
// flags ([MS-SMB2], section 2.2.10) but does not export them.
func (s *share) isNamespace() bool {
	const dfsFlags = 0x1 | 0x2
	flags := reflect.ValueOf(s.Share).Elem().FieldByName("shareFlags")
	return !flags.CanUint() || flags.Uint()&dfsFlags != 0
}

// Close implements [files.FileSystem].
func (s *share) Close() error { return s.tcp.Close() }

// List implements [files.FileSystem].
func (s *share) List(ctx context.Context, dir string) ([]fs.FileInfo, error) {
	entries, err := s.WithContext(ctx).ReadDir(inShare(dir))
	for i, e := range entries {
		entries[i] = withAttributes(e)
	}
	return entries, classify(err)
}

// Stat implements [files.FileSystem].
func (s *share) Stat(ctx context.Context, name string) (fs.FileInfo, error) {
	info, err := s.WithContext(ctx).Lstat(inShare(name))
	return withAttributes(info), classify(err)
}

// Open implements [files.FileSystem].
func (s *share) Open(ctx context.Context, name string, offset int64) (io.ReadCloser, error) {
	return s.open(ctx, name, os.O_RDONLY, func(f *smb2.File) error {
		_, err := f.Seek(offset, io.SeekStart)
		return err
	})
}

// Create implements [files.FileSystem].
func (s *share) Create(ctx context.Context, name string) (io.WriteCloser, error) {
	return s.open(ctx, name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, func(*smb2.File) error { return nil })
}

// Append implements [files.Appender]. Finding the end of the file needs read permission.
func (s *share) Append(ctx context.Context, name string, _ int64) (io.WriteCloser, error) {
	return s.open(ctx, name, os.O_RDWR|os.O_CREATE, func(f *smb2.File) error {
		_, err := f.Seek(0, io.SeekEnd)
		return err
	})
}

func (s *share) open(ctx context.Context, name string, flag int, begin func(*smb2.File) error) (*file, error) {
	f, err := s.WithContext(ctx).OpenFile(inShare(name), flag, 0o666)
	if err != nil && flag&os.O_CREATE != 0 {
		err = s.explainVeto(ctx, name, err)
	}
	if err != nil {
		return nil, classify(err)
	}
	if err := begin(f); err != nil {
		return nil, classify(errors.Join(err, f.Close()))
	}
	return &file{f, flag != os.O_RDONLY}, nil
}

// Rename implements [files.FileSystem].
func (s *share) Rename(ctx context.Context, from, to string, replace bool) error {
	var err error
	if replace {
		err = s.WithContext(ctx).Rename(inShare(from), inShare(to))
	} else {
		err = renameIfFree(ctx, s.WithContext(ctx), inShare(from), inShare(to))
	}
	err = classify(err)
	if errors.Is(err, fs.ErrNotExist) {
		if _, statErr := s.Stat(ctx, from); statErr == nil {
			return s.explainVeto(ctx, to, err)
		}
	}
	if replace && errors.Is(err, fs.ErrPermission) {
		// Windows gives the same reply when another program has the old file open.
		if f, openErr := s.WithContext(ctx).OpenFile(inShare(to), os.O_RDWR, 0); openErr != nil {
			if openErr = classify(openErr); isInUse(openErr) {
				return openErr
			}
		} else {
			return errors.Join(err, f.Close())
		}
	}
	return err
}

// Remove implements [files.FileSystem].
func (s *share) Remove(ctx context.Context, name string) error {
	return classify(s.WithContext(ctx).Remove(inShare(name)))
}

// Mkdir implements [files.FileSystem].
func (s *share) Mkdir(ctx context.Context, dir string) error {
	return classify(s.WithContext(ctx).Mkdir(inShare(dir), 0o777))
}

// SetTime implements [files.TimeSetter].
func (s *share) SetTime(ctx context.Context, name string, modified time.Time) error {
	return classify(s.WithContext(ctx).Chtimes(inShare(name), modified, modified))
}

// inShare converts a path to SMB form: no leading slash, and "" for the root of the share.
func inShare(name string) string {
	if name = path.Clean("/" + name); name == "/" {
		return ""
	}
	return name[1:]
}

// file is an open file.
type file struct {
	*smb2.File
	written bool
}

// Read implements [io.Reader].
func (f *file) Read(p []byte) (int, error) {
	n, err := f.File.Read(p)
	if err == io.EOF { //nolint:errorlint // a wrapped io.EOF means a broken connection
		return n, err
	}
	return n, classify(err)
}

// Write implements [io.Writer].
func (f *file) Write(p []byte) (int, error) {
	n, err := f.File.Write(p)
	return n, classify(err)
}

// CloseUnsynced implements [files.UnsyncedCloser].
func (f *file) CloseUnsynced() error { return classify(f.File.Close()) }

// Close syncs a written file, if the server supports that, and closes it.
func (f *file) Close() error {
	var err error
	if f.written {
		if err = classify(f.Sync()); errors.Is(err, errors.ErrUnsupported) {
			err = nil
		}
	}
	return errors.Join(err, classify(f.File.Close()))
}
