package main

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"github.com/fairlead-io/fairlead/sdk/files"
)

// target is the file system of a send port. A message's properties cannot lead out of its base
// directory, whatever links exist there.
type target struct {
	// base is the part of the directory that is the same for all messages.
	base  string
	mount *mount
	// shared is the base, while sends use it.
	shared sharedDirectory
	// contents and names make files last, those of several sends together.
	contents *together[*os.File]
	names    *together[naming]

	log *slog.Logger
	// unsynced and noModes limit warnings about missing abilities of a share to one each.
	unsynced, noModes sync.Once
}

var (
	_ files.FileSystem      = (*target)(nil)
	_ files.Appender        = (*target)(nil)
	_ files.RightsTeller    = (*target)(nil)
	_ files.DirectorySyncer = (*target)(nil)
	_ files.UnsyncedCloser  = (*writer)(nil)
	_ files.FileModeSetter  = (*writer)(nil)
	_ files.FileTimeSetter  = (*writer)(nil)
)

func newTarget(base string, log *slog.Logger) *target {
	return &target{base: base, mount: newMount(base), log: log, contents: newTogether(syncContents), names: newTogether(nameFiles)}
}

// below is a directory's path from the base; ok is false for the base itself and what is above.
func (t *target) below(dir string) (path string, ok bool) {
	path, err := filepath.Rel(t.base, dir)
	return path, err == nil && path != "." && filepath.IsLocal(path)
}

// open opens a directory.
func (t *target) open(dir string) (*opened, error) {
	if err := t.mount.check(); err != nil {
		return nil, err
	}
	below, ok := t.below(dir)
	if !ok && dir != t.base {
		root, err := os.OpenRoot(dir)
		if err != nil {
			return nil, files.Refused(err)
		}
		return &opened{Root: root}, nil
	}
	base, err := t.shared.open(t.base)
	if err != nil || !ok {
		return base, files.Refused(err)
	}
	defer base.Close()
	root, err := base.OpenRoot(below)
	if err != nil {
		return nil, files.Refused(err)
	}
	return &opened{Root: root}, nil
}

// in does something with a name in its directory.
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
	askServer(path)
	root, err := t.open(path)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	dir, err := root.Open(".")
	if err != nil {
		return nil, files.Refused(err)
	}
	defer dir.Close()
	entries, err := listAll(ctx, dir)
	return entries, files.Refused(err)
}

// Stat implements [files.FileSystem].
func (t *target) Stat(ctx context.Context, path string) (fs.FileInfo, error) {
	if err := ctx.Err(); err != nil {
		return nil, files.Refused(err)
	}
	return fresh(path, t.lstat)
}

func (t *target) lstat(path string) (info fs.FileInfo, err error) {
	if _, ok := t.below(path); !ok {
		if err := t.mount.check(); err != nil {
			return nil, err
		}
		info, err = os.Lstat(path)
		return info, files.Refused(err)
	}
	err = t.in(path, func(dir *os.Root, name string) error {
		info, err = dir.Lstat(name)
		return files.Refused(err)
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
		return files.Refused(err)
	})
	if err != nil {
		return nil, err
	}
	return &checked{file, ctx}, nil
}

// checked is a file whose reading ends with the context.
type checked struct {
	*os.File
	ctx context.Context
}

// Read implements [io.Reader].
func (c *checked) Read(p []byte) (int, error) {
	if err := c.ctx.Err(); err != nil {
		return 0, err
	}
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

// Rename implements [files.FileSystem]: within one directory, as the port has no other for
// temporary files.
func (t *target) Rename(_ context.Context, from, to string, replace bool) error {
	return t.in(from, func(dir *os.Root, name string) error {
		return t.names.do(naming{root: dir, from: name, to: filepath.Base(to), mayReplace: replace})
	})
}

// Remove implements [files.FileSystem]. What comes back after a failure of this machine is a
// temporary file.
func (t *target) Remove(_ context.Context, path string) error {
	return t.in(path, func(dir *os.Root, name string) error { return files.Refused(dir.Remove(name)) })
}

// Mkdir creates a directory and syncs its parent, because files in the directory would be lost with
// it. A directory that another process has just created may not be synced.
func (t *target) Mkdir(_ context.Context, path string) error {
	return t.in(path, func(dir *os.Root, name string) error {
		if err := dir.Mkdir(name, directoryMode); err != nil && !errors.Is(err, fs.ErrExist) {
			return files.Refused(err)
		}
		return files.Refused(syncRoot(dir))
	})
}

// SyncDirectory implements [files.DirectorySyncer].
func (t *target) SyncDirectory(_ context.Context, path string) error {
	dir, err := t.open(path)
	if err != nil {
		return err
	}
	defer dir.Close()
	return files.Refused(syncRoot(dir.Root))
}

// MayRead implements [files.RightsTeller].
func (t *target) MayRead(path string) error { return mayRead(path) }

// MayWrite implements [files.RightsTeller].
func (t *target) MayWrite(dir string) error { return explainReadOnly(mayWrite(dir), t.base) }

// writeBackEvery is the size of the pieces of a large file that are written back to the disk while
// the file is still being written, which leaves little to do for the final sync. At most two pieces
// wait for the disk: otherwise the ledger, whose entries renew the leases, would wait for the whole
// file.
const writeBackEvery = 8 << 20

// copyPiece is how much of a large file is copied at once.
const copyPiece = 1 << 20

// writer is a file that is written.
type writer struct {
	*os.File
	ctx     context.Context
	target  *target
	dir     *opened
	name    string
	isNew   bool  // it was not there, and is appended to
	created bool  // by Create
	size    int64 // how much was written
	begun   int64 // up to where the disk was set to work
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
		return nil, errors.Join(files.Refused(explainReadOnly(err, t.base)), dir.Close())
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
	return n, files.Refused(err)
}

// ReadFrom implements [io.ReaderFrom]. A part of another file is not copied where the file system can
// share blocks between two files, or write directly. Later changes of one file do not change the other
// file.
func (w *writer) ReadFrom(r io.Reader) (written int64, err error) {
	if part, ok := r.(*io.LimitedReader); ok {
		if source, isFile := part.R.(*os.File); isFile {
			written, err = w.pass(source, part.N)
			if part.N -= written; !errors.Is(err, errors.ErrUnsupported) {
				return written, files.Refused(err)
			}
		}
	}
	if w.piece == nil {
		w.piece = make([]byte, copyPiece)
	}
	n, err := io.CopyBuffer(struct{ io.Writer }{w}, r, w.piece)
	return written + n, err
}

// pass adds size bytes of another file without copying them. If the error is errors.ErrUnsupported,
// the rest has to be copied.
func (w *writer) pass(source *os.File, size int64) (written int64, err error) {
	passPiece := writeDirect
	if sharesBlocks(source, w.File) {
		passPiece = func(to, from *os.File, n int64) (int64, error) { return to.ReadFrom(io.LimitReader(from, n)) }
	} else if !takesDirect(w.File) {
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
	if err := w.Chmod(mode); err != nil {
		return files.Refused(err)
	}
	if info, err := w.Stat(); err == nil && info.Mode().Perm() != mode {
		w.target.noModes.Do(func() {
			w.target.log.Warn("files do not keep their mode here: the file system has its own rules", "directory", w.dir.Name(), "mode", mode, "is", info.Mode().Perm())
		})
	}
	return nil
}

// SetFileTime implements [files.FileTimeSetter].
func (w *writer) SetFileTime(modified time.Time) error {
	return files.Refused(w.dir.Chtimes(w.name, modified, modified))
}

// CloseUnsynced implements [files.UnsyncedCloser].
func (w *writer) CloseUnsynced() error {
	defer w.dir.Close()
	return files.Refused(w.File.Close())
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
			w.target.log.Warn("files cannot be synced here: what was sent may be lost if the server of this share fails", "directory", w.dir.Name(), "error", err)
		})
		err = nil
	}
	syncName := w.isNew || w.created && !syncsNewName(w.File)
	err = errors.Join(err, w.File.Close())
	if err == nil && syncName {
		err = syncRoot(w.dir.Root)
	}
	return files.Refused(err)
}
