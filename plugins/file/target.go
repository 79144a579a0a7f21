package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/confine"
	"github.com/fairlead-io/fairlead/internal/lib/localpath"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// target is the file system of a send port. A message's properties cannot escape the base
// directory, even through symbolic links.
type target struct {
	// base is the part of the directory that is the same for all messages.
	base    string
	mount   *mount
	granted []string // see sdk.Env.GrantedDirectories
	// shared keeps base open while sends use it.
	shared sharedDirectory
	// contents and names are the two stages of the group commit.
	contents *groupCommit[*os.File]
	names    *groupCommit[pendingRename]

	log *slog.Logger
	// unsynced and noModes limit the warnings about unsupported fsync and chmod to one each.
	unsynced, noModes sync.Once
}

var (
	_ files.FileSystem        = (*target)(nil)
	_ files.Appender          = (*target)(nil)
	_ files.PermissionChecker = (*target)(nil)
	_ files.NameChecker       = (*target)(nil)
	_ files.DirectorySyncer   = (*target)(nil)
	_ files.UnsyncedCloser    = (*writer)(nil)
	_ files.FileModeSetter    = (*writer)(nil)
	_ files.FileTimeSetter    = (*writer)(nil)
)

func newTarget(base string, log *slog.Logger) *target {
	return &target{base: base, mount: newMount(base).remember(), log: log, contents: newGroupCommit(syncContents), names: newGroupCommit(renameAndSync)}
}

// below returns dir relative to base. ok is false unless dir is strictly inside base.
func (t *target) below(dir string) (path string, ok bool) {
	path, err := filepath.Rel(t.base, dir)
	return path, err == nil && path != "." && filepath.IsLocal(path)
}

// open opens a directory.
func (t *target) open(dir string) (*openDir, error) {
	dir = native(dir)
	below, ok := t.below(dir)
	if !ok && dir != t.base {
		root, err := t.openMounted(dir)
		if err != nil {
			return nil, cmp.Or(t.mount.check(), refused(err))
		}
		return &openDir{Root: root}, nil
	}
	base, err := t.shared.open(t.base, t.openMounted)
	if err != nil {
		return nil, cmp.Or(t.mount.check(), refused(err))
	}
	if !ok {
		return base, nil
	}
	defer base.Close()
	root, err := base.OpenRoot(below)
	if err != nil {
		// The error of os.Root names neither the link nor a remedy.
		return nil, refused(cmp.Or(confine.Check(t.granted, dir), err))
	}
	return &openDir{Root: root}, nil
}

// openMounted opens a directory if its file system is mounted.
func (t *target) openMounted(dir string) (*os.Root, error) {
	if err := t.mount.check(); err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	if err := t.mount.check(); err != nil { // it may have been unmounted in between
		_ = root.Close()
		return nil, err
	}
	return root, nil
}

// in opens the parent directory of path and calls do with it and the base name.
func (t *target) in(path string, do func(dir *os.Root, name string) error) error {
	dir, err := t.open(filepath.Dir(path))
	if err != nil {
		return err
	}
	defer dir.Close()
	return explainReadOnly(do(dir.Root, filepath.Base(path)), t.base)
}

// Close implements [files.FileSystem].
func (t *target) Close() error { return nil }

// List implements [files.FileSystem]. The entries have only names and types.
func (t *target) List(ctx context.Context, path string) ([]fs.FileInfo, error) {
	// An earlier owner may have written here from another node.
	refreshAttributes(path)
	root, err := t.open(path)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	dir, err := root.Open(".")
	if err != nil {
		return nil, refused(err)
	}
	defer dir.Close()
	entries, err := listAll(ctx, dir)
	return entries, refused(err)
}

// Stat implements [files.FileSystem].
func (t *target) Stat(ctx context.Context, path string) (fs.FileInfo, error) {
	if err := ctx.Err(); err != nil {
		return nil, files.Refused(err)
	}
	return fresh(native(path), t.lstat)
}

func (t *target) lstat(path string) (info fs.FileInfo, err error) {
	if _, ok := t.below(path); !ok {
		if err := t.mount.check(); err != nil {
			return nil, err
		}
		info, err = os.Lstat(path)
		return info, refused(err)
	}
	err = t.in(path, func(dir *os.Root, name string) error {
		info, err = dir.Lstat(name)
		return refused(err)
	})
	return info, err
}

// Open implements [files.FileSystem].
func (t *target) Open(ctx context.Context, path string, offset int64) (io.ReadCloser, error) {
	var file *os.File
	err := t.in(path, func(dir *os.Root, name string) (err error) {
		if file, err = dir.Open(name); err == nil && offset > 0 {
			_, err = file.Seek(offset, io.SeekStart)
		}
		return refused(err)
	})
	if err != nil {
		return nil, err
	}
	return &contextReader{file, ctx}, nil
}

// contextReader is a file whose reads fail once the context is canceled.
type contextReader struct {
	*os.File
	ctx context.Context
}

// Read implements [io.Reader].
func (c *contextReader) Read(p []byte) (int, error) {
	if err := c.ctx.Err(); err != nil {
		return 0, err
	}
	sdk.Progressed(c.ctx) // reading a large file back can take minutes
	return c.File.Read(p)
}

// Create implements [files.FileSystem].
func (t *target) Create(ctx context.Context, path string) (io.WriteCloser, error) {
	return t.write(ctx, path, os.O_WRONLY|os.O_CREATE|os.O_EXCL)
}

// Append implements [files.Appender].
func (t *target) Append(ctx context.Context, path string, _ int64) (io.WriteCloser, error) {
	return t.write(ctx, path, os.O_WRONLY|os.O_CREATE|os.O_APPEND)
}

// Rename implements [files.FileSystem]. It renames within one directory, because this adapter
// has no temporary_directory.
func (t *target) Rename(_ context.Context, from, to string, replace bool) error {
	return t.in(from, func(dir *os.Root, name string) error {
		return t.names.do(pendingRename{root: dir, from: name, to: filepath.Base(to), mayReplace: replace})
	})
}

// Remove implements [files.FileSystem]. It does not sync, because at worst a temporary file
// reappears after a crash.
func (t *target) Remove(_ context.Context, path string) error {
	return t.in(path, func(dir *os.Root, name string) error { return refused(dir.Remove(name)) })
}

// Mkdir creates a directory and syncs its parent; otherwise a crash could lose the directory
// with its files. It also syncs if the directory exists, because another process may have only
// just created it.
func (t *target) Mkdir(_ context.Context, path string) error {
	return t.in(path, func(dir *os.Root, name string) error {
		if err := dir.Mkdir(name, directoryMode); err != nil && !errors.Is(err, fs.ErrExist) {
			return refused(err)
		}
		return refused(syncRoot(dir))
	})
}

// SyncDirectory implements [files.DirectorySyncer].
func (t *target) SyncDirectory(_ context.Context, path string) error {
	dir, err := t.open(path)
	if err != nil {
		return err
	}
	defer dir.Close()
	return refused(syncRoot(dir.Root))
}

// CheckName implements [files.NameChecker].
func (t *target) CheckName(path string) error {
	if !onWindows {
		return nil
	}
	if err := localpath.CheckNames(path); err != nil {
		return sdk.Permanent(fmt.Errorf("the name %w; change the port's name or directory property", err))
	}
	return nil
}

// MayRead implements [files.PermissionChecker].
func (t *target) MayRead(path string) error { return mayRead(path) }

// MayWrite implements [files.PermissionChecker].
func (t *target) MayWrite(dir string) error { return explainReadOnly(mayWrite(dir), t.base) }

// writeBackEvery is the chunk size in which a large file is flushed to disk while it is being
// written, which leaves little for the final sync. At most two chunks are queued. Otherwise the
// ledger's writes, which renew leases, would wait behind the whole file.
const writeBackEvery = 8 << 20

// copyPiece is the buffer size for copying large files.
const copyPiece = 1 << 20

// writer is a file open for writing.
type writer struct {
	*os.File
	ctx     context.Context
	target  *target
	dir     *openDir
	name    string
	isNew   bool  // created by Append
	created bool  // created by Create
	size    int64 // bytes written
	begun   int64 // offset up to which write-back has started
	piece   []byte
}

func (t *target) write(ctx context.Context, path string, flags int) (io.WriteCloser, error) {
	if err := ctx.Err(); err != nil {
		return nil, files.Refused(err)
	}
	dir, err := t.open(filepath.Dir(path))
	if err != nil {
		return nil, err
	}
	w := &writer{ctx: ctx, target: t, dir: dir, name: filepath.Base(path), created: flags&os.O_EXCL != 0}
	if flags&os.O_APPEND != 0 {
		_, err = dir.Lstat(w.name)
		w.isNew = errors.Is(err, fs.ErrNotExist)
	}
	if w.File, err = dir.OpenFile(w.name, flags|unpolled, fileMode); err != nil {
		return nil, errors.Join(refused(explainReadOnly(err, t.base)), dir.Close())
	}
	return w, nil
}

// Write implements [io.Writer].
func (w *writer) Write(p []byte) (int, error) {
	if err := w.ctx.Err(); err != nil {
		return 0, files.Refused(err)
	}
	n, err := w.File.Write(p)
	w.wrote(int64(n))
	return n, refused(err)
}

// ReadFrom implements [io.ReaderFrom]. It avoids copying a section of another file if the file
// system supports reflinks or direct I/O. Later changes to either file do not affect the other.
func (w *writer) ReadFrom(r io.Reader) (written int64, err error) {
	if part, ok := r.(*io.LimitedReader); ok {
		if source, isFile := part.R.(*os.File); isFile {
			written, err = w.pass(source, part.N)
			if part.N -= written; !errors.Is(err, errors.ErrUnsupported) {
				return written, refused(err)
			}
		}
	}
	if w.piece == nil {
		w.piece = make([]byte, copyPiece)
	}
	n, err := io.CopyBuffer(struct{ io.Writer }{w}, r, w.piece)
	return written + n, err
}

// pass appends size bytes of another file without copying them. If it returns
// errors.ErrUnsupported, the caller must copy the rest.
func (w *writer) pass(source *os.File, size int64) (written int64, err error) {
	passPiece := writeDirect
	if sharesBlocks(source, w.File) {
		passPiece = func(to, from *os.File, n int64) (int64, error) { return to.ReadFrom(io.LimitReader(from, n)) }
	} else if !supportsDirectIO(w.File) {
		return 0, errors.ErrUnsupported
	}
	for written < size {
		if err := w.ctx.Err(); err != nil {
			return written, err
		}
		n, err := passPiece(w.File, source, min(size-written, writeBackEvery))
		w.wrote(n)
		if written += n; err != nil || n == 0 {
			return written, err
		}
	}
	return written, nil
}

// wrote notes that n more bytes were written, and starts their write-back to disk, so that the
// final sync has less to do.
func (w *writer) wrote(n int64) {
	w.size += n
	for ; w.size-w.begun >= writeBackEvery; w.begun += writeBackEvery {
		beginWriteBack(w.File, w.begun, writeBackEvery)
		if w.begun > 0 {
			awaitWriteBack(w.File, w.begun-writeBackEvery, writeBackEvery)
		}
	}
}

// SetFileMode implements [files.FileModeSetter].
func (w *writer) SetFileMode(mode fs.FileMode) error {
	unhide(w.dir.Root, w.name)
	if err := w.Chmod(mode); err != nil {
		return refused(err)
	}
	if info, err := w.Stat(); err == nil && info.Mode().Perm() != mode {
		w.target.noModes.Do(func() {
			w.target.log.Warn("the file system ignores the configured mode", "directory", w.dir.Name(), "mode", mode, "is", info.Mode().Perm())
		})
	}
	return nil
}

// SetFileTime implements [files.FileTimeSetter].
func (w *writer) SetFileTime(modified time.Time) error {
	return refused(w.setTime(modified))
}

// CloseUnsynced implements [files.UnsyncedCloser].
func (w *writer) CloseUnsynced() error {
	defer w.dir.Close()
	return refused(w.File.Close())
}

// Close makes the content and the name of a new file durable.
func (w *writer) Close() error {
	defer w.dir.Close()
	var err error
	if w.size >= syncAlone {
		err = syncContent(w.File)
	} else {
		err = w.target.contents.do(w.File)
	}
	if errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) {
		w.target.unsynced.Do(func() {
			w.target.log.Warn("the file system does not support fsync; sent files may be lost if the file server crashes", "directory", w.dir.Name(), "error", err)
		})
		err = nil
	}
	syncName := w.isNew || w.created && !syncsNewName(w.File)
	err = errors.Join(err, w.File.Close())
	if err == nil && syncName {
		err = syncRoot(w.dir.Root)
	}
	return refused(err)
}
