// Package dirsync makes renames on a file server durable by syncing their directory.
//
// It never opens the renamed file. A consumer may have taken that, and some servers treat opening
// it as a download or as another upload.
package dirsync

import (
	"errors"
	"io/fs"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// keepOpen is how long a handle is reused. Opening and closing it for each sync would triple the
	// round trips.
	keepOpen = time.Second
	// keepRefusal is how long a directory that cannot be synced is not tried again.
	keepRefusal = time.Minute
	// maxKept limits the directories that are remembered, and thus the open handles.
	maxKept = 32
)

// Handle is an open directory. Its calls end when the connection closes.
type Handle interface {
	Sync() error
	Close() error
}

// Syncer syncs directories over one connection. Concurrent calls share a sync.
type Syncer struct {
	open func(dir string) (Handle, error)

	mu   sync.Mutex
	kept map[string]*directory
}

// directory is the state of one directory, from its first sync until it is dropped.
type directory struct {
	// started counts the syncs that have started.
	started atomic.Uint64
	// turnCh is a lock for the fields below. Unlike a mutex, it serves callers in order.
	turnCh chan struct{}
	handle Handle
	err    error // of the last sync
}

// New returns a syncer. An error from open or [Handle.Sync] must match errors.ErrUnsupported if the
// server has refused the request.
func New(open func(dir string) (Handle, error)) *Syncer {
	return &Syncer{open: open, kept: map[string]*directory{}}
}

// Sync makes the earlier renames in a directory durable. A missing directory is no error, because a
// consumer has then taken it with its files.
func (s *Syncer) Sync(dir string) error {
	d := s.directory(dir)
	before := d.started.Load()
	d.turnCh <- struct{}{}
	defer func() { <-d.turnCh }()
	if d.started.Load() > before || errors.Is(d.err, errors.ErrUnsupported) {
		return d.err
	}
	var err error
	if d.handle == nil {
		defer s.dropLater(dir, d)
		d.handle, err = s.open(dir)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	d.started.Add(1)
	if err == nil {
		err = d.handle.Sync()
	}
	d.err = err
	return err
}

func (s *Syncer) directory(dir string) *directory {
	s.mu.Lock()
	defer s.mu.Unlock()
	d := s.kept[dir]
	if d == nil {
		d = &directory{turnCh: make(chan struct{}, 1)}
		if len(s.kept) < maxKept {
			s.kept[dir] = d
		}
	}
	return d
}

// dropLater schedules the end of a directory that was just opened. The caller has its turn.
func (s *Syncer) dropLater(dir string, d *directory) {
	s.mu.Lock()
	isKept := s.kept[dir] == d
	s.mu.Unlock()
	var wait time.Duration
	switch {
	case !isKept:
	case errors.Is(d.err, errors.ErrUnsupported):
		wait = keepRefusal
		d.close()
	case d.err == nil && d.handle != nil:
		wait = keepOpen
	}
	time.AfterFunc(wait, func() { s.drop(dir, d) })
}

func (s *Syncer) drop(dir string, d *directory) {
	s.mu.Lock()
	if s.kept[dir] == d {
		delete(s.kept, dir)
	}
	s.mu.Unlock()
	d.turnCh <- struct{}{}
	defer func() { <-d.turnCh }()
	d.close()
}

func (d *directory) close() {
	if d.handle != nil {
		_ = d.handle.Close() // nothing was written through it
		d.handle = nil
	}
}
