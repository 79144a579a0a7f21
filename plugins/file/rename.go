package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// renamer renames a file without overwriting, within a directory or between two.
type renamer interface {
	// atomically renames in a single system call. It returns errors.ErrUnsupported if the file
	// system has no rename that refuses to overwrite.
	atomically() error
	// byLink creates the new name as a link and removes the old one. It returns
	// errors.ErrUnsupported, and changes nothing, if the file system has no links.
	byLink() error
}

// noReplace renames a file, and returns fs.ErrExist if the new name exists.
//
// NFS and many other file systems have no such rename, and the SMB client checks first and then
// overwrites. None of them creates a hard link over an existing file, so that is the fallback.
// A check followed by a plain rename would overwrite a file that another program creates in between.
// If links are unsupported too, the error is errors.ErrUnsupported.
func noReplace(r renamer) error {
	err := r.atomically()
	if errors.Is(err, errors.ErrUnsupported) {
		err = r.byLink()
	}
	return err
}

// renameNoReplace renames within the directory.
func renameNoReplace(root *os.Root, from, to string) error { return noReplace(within{root, from, to}) }

// moveNoReplace is like renameNoReplace, but between two directories.
func moveNoReplace(from, to string) error {
	err := noReplace(between{from, to})
	if errors.Is(err, fs.ErrExist) && linked(err, os.Lstat, from, to) == nil {
		return os.Remove(from) // an earlier process crashed after creating the link
	}
	return err
}

// within renames a send attempt's temporary file inside one directory.
type within struct {
	root     *os.Root
	from, to string
}

func (w within) atomically() error {
	dir, err := w.root.Open(".")
	if err != nil {
		return err
	}
	defer dir.Close()
	return renameatNoReplace(dir, w.from, dir, w.to)
}

func (w within) byLink() error {
	linking := files.LinkingName(w.from)
	if err := w.renameTemporary(w.from, linking); err != nil {
		return err
	}
	err := w.root.Link(linking, w.to)
	if isOneOf(err, unreachableErrors) || errors.Is(err, syscall.EIO) {
		return err // the server may have made the link, which only the linking name shows
	}
	if err = linked(err, w.root.Lstat, linking, w.to); err != nil {
		return errors.Join(err, w.renameTemporary(linking, w.from))
	}
	if err := w.root.Remove(linking); err != nil {
		return &notSyncedError{err}
	}
	unhide(w.root, w.to) // the SMB client hides a read-only file to delete one of its names
	return nil
}

func (w within) renameTemporary(from, to string) error {
	err := w.root.Rename(from, to)
	if err == nil {
		unhide(w.root, to)
	}
	return err
}

// between renames a file from one directory to another.
type between struct{ from, to string }

func (b between) atomically() error {
	fromDir, err := os.Open(filepath.Dir(b.from))
	if err != nil {
		return err
	}
	defer fromDir.Close()
	toDir, err := os.Open(filepath.Dir(b.to))
	if err != nil {
		return err
	}
	defer toDir.Close()
	return renameatNoReplace(fromDir, filepath.Base(b.from), toDir, filepath.Base(b.to))
}

func (b between) byLink() error {
	if err := linked(os.Link(b.from, b.to), os.Lstat, b.from, b.to); err != nil {
		return err
	}
	return os.Remove(b.from)
}

// linked interprets the error from creating a hard link. If the new name already refers to the
// same file, the link was created before a crash or by a call whose reply was lost, which counts
// as success.
func linked(err error, lstat func(string) (fs.FileInfo, error), from, to string) error {
	switch {
	case errors.Is(err, fs.ErrExist):
		a, errA := lstat(from)
		b, errB := lstat(to)
		if errA == nil && errB == nil && os.SameFile(a, b) {
			return nil
		}
		return err
	case err == nil || errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.EXDEV):
		return err
	}
	// Systems report unsupported links with many different errors. A real failure will recur in
	// the next step.
	return fmt.Errorf("%w: %w", errors.ErrUnsupported, err)
}

func syncRoot(root *os.Root) error {
	dir, err := root.OpenFile(".", os.O_RDONLY|unpolled, 0)
	if err != nil {
		return err
	}
	defer dir.Close()
	return syncDir(dir)
}

func syncPath(path string) error {
	dir, err := os.OpenFile(path, os.O_RDONLY|unpolled, 0)
	if err != nil {
		return err
	}
	defer dir.Close()
	return syncDir(dir)
}

// syncDir makes renames and removals in a directory durable. It ignores the error from file
// systems that do not support syncing a directory.
func syncDir(dir *os.File) error {
	if onWindows {
		return durable.Directory(dir.Name())
	}
	err := dir.Sync()
	if errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) {
		return nil
	}
	return err
}
