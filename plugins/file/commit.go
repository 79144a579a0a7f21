package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// commitMax is the maximum number of files in a group commit. Larger batches do not lower the
// cost per file, and make the first file wait longer.
const commitMax = 64

// syncAlone is the size at which a file is synced on its own, so that it does not delay a batch.
const syncAlone = 1 << 20

// maxConcurrentSyncs limits concurrent fsyncs within a batch. The disk merges their flushes, so
// more would only use more threads.
const maxConcurrentSyncs = 4

// Group commit
//
// A send is acknowledged once its content and its name are on disk. That takes two fsyncs: one
// of the file before the rename, so that the final name never refers to partial content, and one
// of the directory afterward. On a journaling file system each fsync commits the journal, which
// costs about the same for many files as for one. Concurrent sends are therefore committed
// together, in two stages that may overlap between batches:
//
//  1. Content: start write-back of every file, then fsync every file. The first fsync commits the
//     transaction that holds all of them, so the others have little left to do.
//  2. Name: rename every file, then fsync each directory once.
//
// Ordering is preserved. A file is renamed only after its own fsync returns, and is acknowledged
// only after a directory fsync that started after its rename returns. An error on one file
// affects only that file. A failed directory fsync fails every file renamed in that directory.

// groupCommit batches concurrent calls so that one of them does the work for all. Calls that
// arrive during a round wait for the next.
type groupCommit[T any] struct {
	// work returns one result per input.
	work func([]T) []error
	// turnCh holds a token while a round is running.
	turnCh chan struct{}

	mu      sync.Mutex
	waiting []*commitRequest[T]
}

type commitRequest[T any] struct {
	what T
	done chan error // receives the result exactly once
}

func newGroupCommit[T any](work func([]T) []error) *groupCommit[T] {
	return &groupCommit[T]{work: work, turnCh: make(chan struct{}, 1)}
}

// do submits one value and returns its result. Unless the queue exceeds commitMax, it waits at
// most for the current round and the next.
func (t *groupCommit[T]) do(what T) error {
	own := &commitRequest[T]{what: what, done: make(chan error, 1)}
	t.mu.Lock()
	t.waiting = append(t.waiting, own)
	t.mu.Unlock()
	for {
		select {
		case err := <-own.done:
			return err
		case t.turnCh <- struct{}{}:
			t.gather()
			t.round()
		}
	}
}

// gather yields the processor for as long as more sends keep joining the round. Sends arrive in
// bursts, and on a single processor no other send can join while this one waits for the disk.
func (t *groupCommit[T]) gather() {
	for before, now := -1, t.count(); now > before && now < commitMax; before, now = now, t.count() {
		runtime.Gosched()
	}
}

func (t *groupCommit[T]) count() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.waiting)
}

// round processes the oldest waiting calls and releases the turn.
func (t *groupCommit[T]) round() {
	defer func() { <-t.turnCh }()
	t.mu.Lock()
	n := min(commitMax, len(t.waiting))
	batch := t.waiting[:n:n]
	t.waiting = t.waiting[n:]
	t.mu.Unlock()
	if n == 0 {
		return // an earlier round already processed this call
	}
	what := make([]T, n)
	for i, w := range batch {
		what[i] = w.what
	}
	for i, err := range t.work(what) {
		batch[i].done <- err
	}
}

// syncContents fsyncs the files.
func syncContents(all []*os.File) []error {
	if len(all) > 1 {
		for _, f := range all {
			beginWriteBack(f, 0, 0)
		}
	}
	errs := make([]error, len(all))
	var next atomic.Int64
	var syncing sync.WaitGroup
	for range min(maxConcurrentSyncs, len(all)) {
		syncing.Go(func() {
			for i := next.Add(1) - 1; i < int64(len(all)); i = next.Add(1) - 1 {
				errs[i] = syncContent(all[i])
			}
		})
	}
	syncing.Wait()
	return errs
}

func syncContent(f *os.File) error {
	if err := f.Sync(); err != nil {
		return fmt.Errorf("sync file: %w", err)
	}
	return nil
}

// pendingRename is a complete, synced file that is waiting for its final name.
type pendingRename struct {
	root       *os.Root
	from, to   string
	mayReplace bool
}

// rename gives the file its final name. It returns fs.ErrExist if the name exists and must not
// be replaced.
func (n pendingRename) rename() error {
	rename := renameNoReplace
	if n.mayReplace {
		rename = replace
	}
	return n.explain(rename(n.root, n.from, n.to))
}

// explain classifies the error of a rename.
func (n pendingRename) explain(err error) error {
	var open *notSyncedError
	switch {
	case isInUse(err):
		return files.InUse(fmt.Errorf("another program has the old file open: %w", err))
	case errors.As(err, &open), errors.Is(err, errors.ErrUnsupported):
		return err
	case errors.Is(err, syscall.EINVAL) && strings.ContainsAny(n.to, `<>:"|?*`):
		return files.Refused(sdk.Permanent(fmt.Errorf(`the file system rejects the name %q: Windows does not allow < > : " | ? or * in names: %w`, n.to, err)))
	}
	return refused(err)
}

// notSyncedError is an error after the rename, so the file may have arrived. It deliberately
// does not unwrap, because the system error could be mistaken for a refusal.
type notSyncedError struct{ err error }

func (e *notSyncedError) Error() string { return "sync directory: " + e.err.Error() }

// renameAndSync renames the files and then syncs each directory once. Sends open their
// directories separately, but usually they are all the same one.
func renameAndSync(all []pendingRename) []error {
	errs := make([]error, len(all))
	var synced directories
	for i, f := range all {
		errs[i] = f.rename()
	}
	for i, f := range all {
		if errs[i] == nil {
			errs[i] = synced.sync(f.root)
		}
	}
	return errs
}

// directories records the directories already synced, with the results.
type directories []struct {
	root *os.Root
	info fs.FileInfo
	err  error
}

func (d *directories) sync(root *os.Root) error {
	for _, known := range *d {
		if known.root == root {
			return known.err
		}
	}
	info, err := root.Stat(".")
	if err != nil {
		return &notSyncedError{err}
	}
	for _, known := range *d {
		if os.SameFile(known.info, info) {
			return known.err
		}
	}
	if err = syncRoot(root); err != nil {
		err = &notSyncedError{err}
	}
	*d = append(*d, struct {
		root *os.Root
		info fs.FileInfo
		err  error
	}{root, info, err})
	return err
}

// syncPaths makes renames and removals durable, syncing each directory once.
func syncPaths(dirs []string) []error {
	errs, synced := make([]error, len(dirs)), map[string]error{}
	for i, dir := range dirs {
		err, ok := synced[dir]
		if !ok {
			if err = syncPath(dir); err != nil {
				err = &notSyncedError{err}
			}
			synced[dir] = err
		}
		errs[i] = err
	}
	return errs
}
