package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/confine"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

const (
	// listBatch is the number of directory entries read per call.
	listBatch = 1024
	// fileMode and directoryMode are the permissions before the umask is applied.
	fileMode, directoryMode = 0o666, 0o777
)

// folder is the file system of a receive location.
type folder struct {
	directory string
	granted   []string // see sdk.Env.GrantedDirectories
	mount     *mount
	// systems has the systemKind of each device on which a directory was listed.
	systems sync.Map
	// writers is nil unless the location relies on seeing that a file is open for writing.
	writers *writerDetector
	// removals batches the directory syncs that make removals durable.
	removals *groupCommit[string]
}

var (
	_ files.FileSystem        = (*folder)(nil)
	_ files.LazyStater        = (*folder)(nil)
	_ files.DirectoryComparer = (*folder)(nil)
	_ files.PermissionChecker = (*folder)(nil)
)

func newFolder(directory string, env sdk.Env) *folder {
	return &folder{
		directory: directory, granted: env.GrantedDirectories,
		mount: newMount(directory).remember(), removals: newGroupCommit(syncPaths),
	}
}

// writeDelay is the [files.Location.WriteDelay] of the location.
func (f *folder) writeDelay(info fs.FileInfo) time.Duration {
	if system, _ := f.systems.Load(deviceNumber(info)); system == nfsSystem {
		return nfsWriteDelay
	}
	return 0
}

// isLocal reports whether every listed directory was on a local file system.
func (f *folder) isLocal() (local bool) {
	for _, system := range f.systems.Range {
		if system != localSystem {
			return false
		}
		local = true
	}
	return local
}

// checkLinks returns an error if a link takes one of the paths out of the granted directories. A
// listing skips links, but one can replace a listed file or subdirectory, or lie below move_to.
func (f *folder) checkLinks(paths ...string) error {
	for _, path := range paths {
		if err := confine.Check(f.granted, path); err != nil {
			return sdk.Disconnected(err)
		}
	}
	return nil
}

// checkClosed returns an error if the location must wait for the file's writer.
func (f *folder) checkClosed(path string) error {
	if f.writers != nil && f.writers.isWriting(path) {
		return files.InUse(errors.New("waiting for another program to close the file; if it never does, set stable_for"))
	}
	return nil
}

// classify marks err as a refusal. If another program has the file open or the share is
// unreachable, the file is retried later without using up an attempt.
func (f *folder) classify(err error) error {
	if lost := lostShare(err); lost != nil {
		return files.InUse(lost)
	}
	if errors.Is(err, fs.ErrNotExist) {
		if unmounted := f.mount.check(); unmounted != nil {
			return files.InUse(unmounted) // the file is not gone
		}
	}
	if err != nil && isTransient(err, f.directory) {
		return files.InUse(err)
	}
	return files.Refused(explainReadOnly(err, f.directory))
}

// Close implements [files.FileSystem].
func (f *folder) Close() error { return nil }

// List implements [files.FileSystem]. It returns names and types.
func (f *folder) List(ctx context.Context, dir string) ([]fs.FileInfo, error) {
	if err := f.checkLinks(dir); err != nil {
		return nil, err
	}
	if dir = native(dir); dir == f.directory {
		if err := f.mount.check(); err != nil {
			return nil, err
		}
	}
	open, err := os.Open(dir)
	if err != nil {
		return nil, f.classify(err)
	}
	defer open.Close()
	info, err := open.Stat()
	if err != nil {
		return nil, f.classify(err)
	}
	system, err := systemOf(open)
	if err != nil {
		return nil, f.classify(err)
	}
	f.systems.Store(deviceNumber(info), system)
	if f.writers != nil {
		f.writers.beforeListing(dir, system)
	}
	entries, err := listAll(ctx, open)
	return entries, f.classify(err)
}

func listAll(ctx context.Context, dir *os.File) (all []fs.FileInfo, err error) {
	dropListing(dir)
	for {
		entries, err := dir.ReadDir(listBatch)
		for _, e := range entries {
			all = append(all, files.Info{Base: e.Name(), Type: e.Type(), Bytes: -1})
		}
		if errors.Is(err, io.EOF) {
			return all, nil
		}
		if err == nil {
			err = ctx.Err()
		}
		if err != nil {
			return nil, err
		}
	}
}

// Look implements [files.LazyStater].
func (f *folder) Look(ctx context.Context, dir string, listed []fs.FileInfo) ([]fs.FileInfo, error) {
	all := make([]fs.FileInfo, len(listed))
	for i, l := range listed {
		if i%listBatch == 0 && ctx.Err() != nil {
			return nil, ctx.Err()
		}
		info, err := os.Lstat(native(dir + "/" + l.Name()))
		if errors.Is(err, fs.ErrPermission) && isDeleted(native(dir), l.Name()) {
			continue
		}
		if err = f.classify(err); errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		all[i] = info
	}
	if f.writers != nil {
		f.writers.afterListing()
	}
	return all, nil
}

// Stat implements [files.FileSystem].
func (f *folder) Stat(ctx context.Context, path string) (fs.FileInfo, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if path = native(path); path == f.directory {
		if err := f.mount.check(); err != nil {
			return nil, err
		}
	}
	info, err := freshStat(path)
	return info, f.classify(err)
}

// Open implements [files.FileSystem].
func (f *folder) Open(ctx context.Context, path string, offset int64) (io.ReadCloser, error) {
	if err := f.checkLinks(path); err != nil {
		return nil, err
	}
	path = native(path)
	if err := f.checkClosed(path); err != nil {
		return nil, err
	}
	file, err := openReceived(path)
	if err == nil && offset > 0 {
		_, err = file.Seek(offset, io.SeekStart)
	}
	if err != nil {
		return nil, f.classify(err)
	}
	return &reader{ctx: ctx, folder: f, path: path, file: file, stableInode: isAt(file, path)}, nil
}

// isAt reports whether path still refers to the open file.
func isAt(file *os.File, path string) bool {
	there, err := os.Lstat(path)
	if err != nil {
		return false
	}
	opened, err := file.Stat()
	return err == nil && os.SameFile(there, opened)
}

// reader reads a file that is being received.
type reader struct {
	ctx    context.Context
	folder *folder
	path   string
	file   *os.File
	// stableInode means that inode numbers identify files. Some shares return a different number
	// for every stat.
	stableInode bool
}

// Read implements [io.Reader].
func (r *reader) Read(p []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, files.Refused(err)
	}
	n, err := r.file.Read(p)
	if err == io.EOF {
		return n, err
	}
	return n, r.folder.classify(err)
}

// Close returns an error if the path now refers to a different file, even one with the same size
// and time.
func (r *reader) Close() error {
	defer r.file.Close()
	if !r.stableInode {
		return nil
	}
	there, err := freshStat(r.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // the next stat reports the reason
	}
	if err != nil {
		return r.folder.classify(err)
	}
	if opened, err := r.file.Stat(); err != nil || !os.SameFile(there, opened) {
		return sdk.Gone(errors.New("the file was replaced while it was being read"))
	}
	return nil
}

// Create implements [files.FileSystem]. A receive location creates only lock files.
func (f *folder) Create(_ context.Context, path string) (io.WriteCloser, error) {
	if err := f.checkLinks(path); err != nil {
		return nil, err
	}
	file, err := os.OpenFile(native(path), os.O_WRONLY|os.O_CREATE|os.O_EXCL, fileMode)
	if err != nil {
		return nil, f.classify(err)
	}
	return file, nil
}

// Rename implements [files.FileSystem]. A rename within a directory is a claim, which does not
// need to survive a crash of this machine and is not synced.
func (f *folder) Rename(_ context.Context, from, to string, replace bool) error {
	if err := f.checkLinks(filepath.Dir(from), filepath.Dir(to)); err != nil {
		return err
	}
	from, to = native(from), native(to)
	if err := f.checkClosed(from); err != nil {
		return err
	}
	rename := moveNoReplace
	if replace {
		rename = os.Rename
	}
	err := withoutWriters(from, func() error { return rename(from, to) })
	switch {
	case errors.Is(err, errors.ErrUnsupported):
		return err
	case errors.Is(err, errCrossDevice):
		return files.Refused(fmt.Errorf("%w; move_to must be on the same file system as directory", err))
	case err != nil:
		return f.classify(err)
	case filepath.Dir(from) == filepath.Dir(to):
		if !f.isLocal() {
			refreshName(to)
		}
		return nil
	}
	return errors.Join(f.removals.do(filepath.Dir(to)), f.removals.do(filepath.Dir(from)))
}

// Remove implements [files.FileSystem].
func (f *folder) Remove(_ context.Context, path string) error {
	if err := f.checkLinks(filepath.Dir(path)); err != nil {
		return err
	}
	path = native(path)
	if err := f.checkClosed(path); err != nil {
		return err
	}
	if err := withoutWriters(path, func() error { return os.Remove(path) }); err != nil {
		return f.classify(err)
	}
	return f.removals.do(filepath.Dir(path))
}

// Mkdir implements [files.FileSystem].
func (f *folder) Mkdir(_ context.Context, dir string) error {
	if err := f.mount.check(); err != nil {
		return err
	}
	if err := f.checkLinks(dir); err != nil {
		return err
	}
	return f.classify(os.Mkdir(native(dir), 0o755))
}

// SameDirectory implements [files.DirectoryComparer]. A directory may have several paths because of
// links, or of letter case where the file system ignores it.
func (f *folder) SameDirectory(_ context.Context, a, b string) (bool, error) {
	a, b = native(a), native(b)
	infoA, err := os.Stat(a)
	if err == nil {
		var infoB fs.FileInfo
		if infoB, err = os.Stat(b); err == nil {
			return a == b || os.SameFile(infoA, infoB), nil
		}
	}
	if err = f.classify(err); errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return false, err
}

// MayRead implements [files.PermissionChecker].
func (f *folder) MayRead(path string) error { return mayRead(path) }

// MayWrite implements [files.PermissionChecker].
func (f *folder) MayWrite(dir string) error { return explainReadOnly(mayWrite(dir), f.directory) }
