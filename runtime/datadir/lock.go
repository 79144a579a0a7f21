package datadir

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"
)

// fileName is the name of the locked file in the data directory. The file stays after the
// lock has ended, because deleting it would make the next lock another one.
const fileName = "lock"

const (
	// firstPause and longestPause bound the time between two attempts. The first attempts
	// follow quickly: the kernel needs some milliseconds to close the files of a killed
	// process.
	firstPause   = 2 * time.Millisecond
	longestPause = 250 * time.Millisecond
	// warnAfter is how long Open waits before it logs which processes hold the lock: longer than
	// a killed process takes to end. warnEvery is how often it repeats the warning.
	warnAfter = 500 * time.Millisecond
	warnEvery = 30 * time.Second
)

// ErrUnusable: the directory cannot be used as it is set. Another attempt would not help.
var ErrUnusable = errors.New("it cannot be used")

// errHeld: another open file has the lock.
var errHeld = errors.New("locked by another process")

// HeldError is returned when ctx ended while other processes still held the lock.
type HeldError struct {
	// Path is the locked file.
	Path string
	// Holders has a few of the processes that hold the lock. Further ones may belong to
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
	// Stuck means that the process waits for the kernel, which does not let it end.
	Stuck bool
}

func (e *HeldError) Error() string {
	return fmt.Sprintf("lock %s: %s: %v", e.Path, advice(e.Holders), e.Err)
}

func (e *HeldError) Unwrap() error { return e.Err }

// advice names the processes that hold the lock, and the remedy.
func advice(holders []Holder) string {
	if len(holders) == 0 {
		return "it is held by a process that cannot be seen from here, of another user or in another container: stop the node that uses this node.data_dir, or give this one its own"
	}
	text := "it is held by"
	for i, h := range holders {
		if i > 0 {
			text += ","
		}
		text += fmt.Sprintf(" process %d (%s)", h.PID, h.Name)
	}
	if slices.ContainsFunc(holders, func(h Holder) bool { return h.Stuck }) {
		return text + ", which cannot end, because it waits for a disk or a network share: bring that back, or unmount it by force (umount -f); then this node starts by itself"
	}
	return text + ": if that is another node, give this one its own node.data_dir; if it was left by an earlier run of this one, kill it, and this node starts by itself"
}

// Option configures Open.
type Option func(*options)

type options struct{ log *slog.Logger }

// WithLog makes Open log the processes it waits for, and why the lock proves nothing. By
// default, Open logs nothing.
func WithLog(log *slog.Logger) Option { return func(o *options) { o.log = log } }

// Lock is the lock on a data directory. Every process that inherits [Lock.File] holds the
// lock, too. Safe for concurrent use.
type Lock struct {
	file     *os.File
	id       string
	presence *presence // nil on a disk of this machine
}

// errShared says that other machines may have the same file system, and locks of their own.
var errShared = errors.New("other machines may use it")

// Open creates the directory if necessary, and locks it. It tries until ctx ends; if the
// lock was held until then, the error is a [*HeldError] with the holders. On a file system that
// other machines share it also looks for a node there, for some seconds, and returns a
// [*UsedError]. The caller closes the lock.
func Open(ctx context.Context, dir string, opts ...Option) (*Lock, error) {
	o := options{log: slog.New(slog.DiscardHandler)}
	for _, set := range opts {
		set(&o)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, openError(err)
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
	o.log.Warn("the data directory's lock cannot prove that an earlier run has ended; its lease has to run out",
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

// ID identifies the lock among those of all machines, in hex digits. If two locks have equal
// IDs, holding one proves that the other's processes are gone. The ID is empty if the lock
// proves nothing; see the package comment.
func (l *Lock) ID() string { return l.id }

// Close closes this process's file. The lock ends when all processes that inherited the file
// have closed it. Close may be called repeatedly.
func (l *Lock) Close() error {
	err := l.presence.close()
	if closeErr := l.file.Close(); !errors.Is(closeErr, os.ErrClosed) {
		err = errors.Join(err, closeErr)
	}
	return err
}

// waitForLock tries to lock the file until ctx ends.
func waitForLock(ctx context.Context, path string, log *slog.Logger) (*os.File, error) {
	begun := time.Now()
	pause, nextWarning := firstPause, warnAfter
	for {
		file, err := tryLock(path)
		if !errors.Is(err, errHeld) {
			return file, err
		}
		if waited := time.Since(begun); waited >= nextWarning {
			nextWarning = waited + warnEvery
			log.Warn("waiting for the data directory's lock", "file", path, "reason", advice(holders(path)))
		}
		timer := time.NewTimer(pause)
		select {
		case <-timer.C:
			pause = min(2*pause, longestPause)
		case <-ctx.Done():
			timer.Stop()
			return nil, &HeldError{Path: path, Holders: holders(path), Err: ctx.Err()}
		}
	}
}

// tryLock tries once to lock the file. The error is errHeld if another process has the lock.
func tryLock(path string) (*os.File, error) {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, openError(err)
	}
	if err := lockFile(file); err != nil {
		if !errors.Is(err, errHeld) {
			err = fmt.Errorf("lock %s: %w: node.data_dir has to be on a file system with locks", path, err)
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
		return nil, errors.Join(errHeld, file.Close())
	}
	return file, nil
}

// openError explains why a directory cannot be made, or its lock not be opened.
func openError(err error) error {
	switch {
	case errors.Is(err, syscall.ENOTDIR):
		return fmt.Errorf("node.data_dir: %w: %w: name a directory, not a file", ErrUnusable, err)
	case errors.Is(err, os.ErrPermission):
		return fmt.Errorf("node.data_dir: %w: %w: give it to the user that runs the node", ErrUnusable, err)
	}
	return fmt.Errorf("node.data_dir: %w", err)
}

// pathRefersTo reports whether the path still leads to the file.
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
