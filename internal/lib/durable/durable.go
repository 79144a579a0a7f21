// Package durable writes files that survive a power failure.
package durable

import (
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/fairlead-io/fairlead/internal/lib/acl"
)

// Replace atomically and durably writes a file that only its owner can read.
func Replace(path string, data []byte) error {
	return ReplaceWith(path, func(w io.Writer) error {
		_, err := w.Write(data)
		return err
	})
}

// ReplaceWith is like Replace for streamed content. If write fails, the file is unchanged.
func ReplaceWith(path string, write func(io.Writer) error) error {
	return replace(path, 0o600, func(f *os.File) error {
		if err := acl.Restrict(f.Name()); err != nil {
			return err
		}
		return write(f)
	})
}

// WriteFile is an atomic and durable os.WriteFile. A new file gets perm, less the umask. An existing
// file keeps its mode and owner, and the symbolic links to it stay links.
func WriteFile(path string, data []byte, perm fs.FileMode) error {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	existing, err := os.Stat(path)
	if err == nil {
		perm = 0o600 // until it has the existing file's owner
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return replace(path, perm, func(f *os.File) error {
		if existing != nil {
			if err := copyAccess(f, existing); err != nil {
				return err
			}
		}
		_, err := f.Write(data)
		return err
	})
}

// ReplaceUnsynced atomically writes a file that need not survive a power failure, without waiting for
// the disk. A path must have only one writer at a time.
func ReplaceUnsynced(path string, write func(*os.File) error) error {
	f, err := os.OpenFile(path+".new", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	if err := errors.Join(write(f), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}

// replace fills a temporary file and renames it to path.
func replace(path string, perm fs.FileMode, fill func(*os.File) error) error {
	f, err := os.OpenFile(path+".new-"+rand.Text()[:10], os.O_RDWR|os.O_CREATE|os.O_EXCL, perm)
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	if err := errors.Join(fill(f), f.Sync(), f.Close()); err != nil {
		return err
	}
	if err := os.Rename(f.Name(), path); err != nil {
		return err
	}
	return Directory(filepath.Dir(path))
}

// MkdirAll is a durable os.MkdirAll: it syncs the parent of each directory that it creates.
func MkdirAll(path string, perm fs.FileMode) error {
	var missing []string
	for dir := filepath.Clean(path); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		missing = append(missing, dir)
	}
	if err := os.MkdirAll(path, perm); err != nil {
		return err
	}
	for _, dir := range missing {
		if err := Directory(filepath.Dir(dir)); err != nil {
			return err
		}
	}
	return nil
}
