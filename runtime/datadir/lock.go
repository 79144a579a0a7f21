package datadir

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/acl"
	"github.com/fairlead-io/fairlead/internal/lib/durable"
	"github.com/fairlead-io/fairlead/internal/lib/filelock"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
)

// fileName is the name of the lock file in the data directory. The file is never deleted,
// because a new file would have a different lock ID.
const fileName = "lock"

const (
	// firstPause and longestPause are the minimum and maximum retry delays. The first retries
	// are quick, because the kernel needs only a few milliseconds to close a killed process's
	// files.
	firstPause   = 2 * time.Millisecond
	longestPause = 250 * time.Millisecond
	// warnAfter is how long Open waits before it logs which processes hold the lock. It is
	// longer than a killed process takes to exit. warnEvery is how often the warning is
	// repeated.
	warnAfter = 500 * time.Millisecond
	warnEvery = 30 * time.Second
)

// ErrUnusable means that the configured directory cannot be used, and retrying will not help.
var ErrUnusable = errors.New("the directory is unusable")

// HeldError is returned if ctx is done while other processes still hold the lock.
type HeldError struct {
	// Path is the locked file.
	Path string
	// Holders lists some of the processes that hold the lock. There may be more that belong to
	// other users or run in other containers.
	Holders []Holder
	// Err is the error of the context that ended the wait.
	Err error
}

// Holder is a process that has the locked file open.
type Holder struct {
	PID int
	// Name is the name of the process's program.
	Name string
	// Stuck means that the process is in uninterruptible sleep and cannot exit.
	Stuck bool
}

func (e *HeldError) Error() string {
	return fmt.Sprintf("lock %s: %s: %v", e.Path, advice(e.Holders), e.Err)
}

func (e *HeldError) Unwrap() error { return e.Err }

// advice describes which processes hold the lock and what to do about it.
func advice(holders []Holder) string {
	if len(holders) == 0 {
		return "held by a process that is not visible from here (another user or container): stop the node that uses this node.data_dir, or give this node its own"
	}
	text := "held by"
	for i, h := range holders {
		if i > 0 {
			text += ","
		}
		text += fmt.Sprintf(" process %d (%s)", h.PID, h.Name)
	}
	if slices.ContainsFunc(holders, func(h Holder) bool { return h.Stuck }) {
		return text + ", which is blocked on a disk or network share and cannot exit: restore the storage or force an unmount (umount -f), and this node will start automatically"
	}
	return text + ": if that is another node, give this node its own node.data_dir; if it is left over from an earlier run, kill it, and this node will start automatically"
}

// Option configures Open.
type Option func(*options)

type options struct {
	log     *slog.Logger
	private bool
}

// WithLog makes Open log which processes it is waiting for, and warn if the lock cannot be
// trusted. By default, Open logs nothing.
func WithLog(log *slog.Logger) Option { return func(o *options) { o.log = log } }

// Private takes the lock for one part of a program, so that [HeldByProgram] does not report it.
func Private() Option { return func(o *options) { o.private = true } }

// programLocks is the set of this process's locked files, except the private ones. The kernel does
// not tell a process whether a lock is its own.
var programLocks sync.Map

// HeldByProgram reports whether this process holds a lock on dir from [Open].
func HeldByProgram(dir string) bool {
	for key := range programLocks.Range {
		file, _ := key.(*os.File)
		if same, _ := pathRefersTo(filepath.Join(dir, fileName), file); same {
			return true
		}
	}
	return false
}

// Lock is the lock on a data directory. Every process that inherits [Lock.File] holds the
// lock, too. Safe for concurrent use.
type Lock struct {
	file     *os.File
	id       string
	presence *presence // nil on a local disk
}

// errShared means that other machines may mount the same file system and hold their own locks.
var errShared = errors.New("other machines may use it")

// Open creates the directory if necessary and locks it. It retries until ctx is done, and then
// returns a [*HeldError]. On a shared file system it also spends a few seconds checking for a
// node on another machine, and returns a [*UsedError] if it finds one. The caller must close the
// lock.
func Open(ctx context.Context, dir string, opts ...Option) (*Lock, error) {
	o := options{log: slog.New(slog.DiscardHandler)}
	for _, set := range opts {
		set(&o)
	}
	l, err := lockDirectory(ctx, dir, o)
	if err == nil && !o.private {
		programLocks.Store(l.file, true)
	}
	return l, err
}

func lockDirectory(ctx context.Context, dir string, o options) (*Lock, error) {
	if err := durable.MkdirAll(dir, 0o700); err != nil {
		return nil, openError(err)
	}
	if err := errors.Join(acl.CheckOwner(dir), acl.Restrict(dir)); err != nil {
		return nil, fmt.Errorf("node.data_dir: %w: %w", ErrUnusable, err)
	}
	path := filepath.Join(dir, fileName)
	file, err := waitForLock(ctx, path, o.log)
	if err != nil {
		return nil, err
	}
	id, err := identify(file)
	if err == nil {
		return &Lock{file: file, id: id}, nil
	}
	o.log.Warn("the data directory lock cannot prove that an earlier run has exited; after a restart, its lease must expire first",
		"file", path, "reason", err)
	if !errors.Is(err, errShared) {
		return &Lock{file: file}, nil
	}
	shown, err := startPresence(ctx, filepath.Join(dir, presenceName), o.log)
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return &Lock{file: file, presence: shown}, nil
}

// File returns the locked file. A child process only inherits the lock if it is started with
// this file, which is otherwise closed on exec. The file belongs to the lock.
func (l *Lock) File() *os.File { return l.file }

// ID returns a hex string that identifies the lock across all machines. If two locks have the
// same ID, holding one proves that the other's processes have exited. The ID is empty if the
// lock proves nothing; see the package comment.
func (l *Lock) ID() string { return l.id }

// Close closes this process's file. The lock is released once all processes that inherited the
// file have closed it. Close may be called repeatedly.
func (l *Lock) Close() error {
	programLocks.Delete(l.file)
	err := l.presence.close()
	if closeErr := l.file.Close(); !errors.Is(closeErr, os.ErrClosed) {
		err = errors.Join(err, closeErr)
	}
	return err
}

// waitForLock tries to lock the file until ctx is done.
func waitForLock(ctx context.Context, path string, log *slog.Logger) (*os.File, error) {
	begun := time.Now()
	nextWarning := warnAfter
	for failures := 0; ; failures++ {
		file, err := tryLock(path)
		if !errors.Is(err, filelock.ErrHeld) {
			return file, err
		}
		if waited := time.Since(begun); waited >= nextWarning {
			nextWarning = waited + warnEvery
			log.Warn("waiting for the data directory's lock", "file", path, "reason", advice(holders(path)))
		}
		if !pause.For(ctx, pause.Doubling(firstPause, longestPause, failures)) {
			return nil, &HeldError{Path: path, Holders: holders(path), Err: ctx.Err()}
		}
	}
}

// tryLock tries once to lock the file. The error is filelock.ErrHeld if another process has the lock.
func tryLock(path string) (*os.File, error) {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, openError(err)
	}
	if err := filelock.Try(file); err != nil {
		if !errors.Is(err, filelock.ErrHeld) {
			err = fmt.Errorf("lock %s: %w: node.data_dir must be on a file system that supports locks", path, err)
		}
		return nil, errors.Join(err, file.Close())
	}
	same, err := pathRefersTo(path, file)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("lock %s: %w", path, err), file.Close())
	}
	if !same {
		// The file was deleted or replaced between opening and locking, so this lock would
		// not stop a process that opens the path now.
		return nil, errors.Join(filelock.ErrHeld, file.Close())
	}
	return file, nil
}

// openError adds advice to an error from creating the directory or opening its lock file.
func openError(err error) error {
	switch {
	case errors.Is(err, syscall.ENOTDIR):
		return fmt.Errorf("node.data_dir: %w: %w: specify a directory, not a file", ErrUnusable, err)
	case errors.Is(err, os.ErrPermission):
		return fmt.Errorf("node.data_dir: %w: %w: make it writable by the user that runs the node", ErrUnusable, err)
	}
	return fmt.Errorf("node.data_dir: %w", err)
}

// pathRefersTo reports whether the path still refers to the open file.
func pathRefersTo(path string, file *os.File) (bool, error) {
	opened, err := file.Stat()
	if err != nil {
		return false, err
	}
	found, err := os.Stat(path)
	if errors.Is(err, os.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return os.SameFile(opened, found), nil
}
