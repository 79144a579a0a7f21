// Package spool holds large content on disk while it is in transit.
package spool

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/runtime/datadir"
)

// Spool is a size-limited directory for large content in transit. Only this process uses it. It
// is emptied at startup, which is safe because the content is still at the source. Safe for
// concurrent use.
type Spool struct {
	dir    string
	budget int64
	disk   *datadir.Budget

	mu     sync.Mutex
	used   int64
	onDisk int64         // like used, but without estimates and not capped at the budget
	freed  chan struct{} // closed and replaced whenever a reservation is freed
	next   uint64
	held   map[string]int // the number of reservations that have disk space, by location
}

// InlineMax is the largest content that is kept in memory.
const InlineMax = 256 << 10

// lostAndFound belongs to the file system, if one is mounted on the spool directory.
const lostAndFound = "lost+found"

// Open empties the directory and returns the spool. It keeps the directory itself, which
// may be a mount point.
func Open(dir string, budget int64) (*Spool, error) {
	if info, err := os.Lstat(dir); err == nil && info.Mode().IsRegular() {
		if err := os.Remove(dir); err != nil {
			return nil, fmt.Errorf("empty the spool: %w", err)
		}
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("create the spool: %w", err)
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("empty the spool: %w", err)
	}
	for _, e := range entries {
		if e.Name() == lostAndFound {
			continue
		}
		if err := os.RemoveAll(filepath.Join(dir, e.Name())); err != nil {
			return nil, fmt.Errorf("empty the spool: %w", err)
		}
	}
	return &Spool{dir: dir, budget: budget, freed: make(chan struct{}), held: map[string]int{}}, nil
}

// Reservation is spool space for one message, with its own directory.
type Reservation struct {
	s      *Spool
	dir    string
	size   int64
	onDisk int64
	claim  *datadir.Claim
	made   bool // the directory exists
	once   sync.Once
	// location is set if the reservation counts in Spool.held.
	location string
}

// Reserve waits until size bytes are free. A message larger than the budget waits for the whole
// spool. waiting is called once if the space is not immediately available. Reserve fails with
// datadir.ErrNoSpace if the disk could not hold the message even with an empty spool.
func (s *Spool) Reserve(ctx context.Context, size int64, waiting func()) (*Reservation, error) {
	return s.ReserveBetween(ctx, "", size, size, waiting)
}

// ReserveBetween is like Reserve for content whose size is not known exactly. Only the minimum has
// to fit on the disk, so that an estimate cannot keep small content off a small disk. location
// names the location whose delivery keeps the space, or is empty if the space is needed only briefly.
func (s *Spool) ReserveBetween(ctx context.Context, location string, minimum, estimate int64, waiting func()) (*Reservation, error) {
	for waited := false; ; waited = true {
		s.mu.Lock()
		room, err := s.reserveLocked(location, max(minimum, 0), min(max(estimate, 0), s.budget))
		freed := s.freed
		s.mu.Unlock()
		if !errors.Is(err, errOccupied) {
			return room, err
		}
		if !waited {
			waiting()
		}
		select {
		case <-freed:
		case <-time.After(recheckInterval):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func (s *Spool) reserveLocked(location string, onDisk, size int64) (*Reservation, error) {
	if err := s.checkDiskLocked(location, onDisk); err != nil {
		return nil, err
	}
	if s.used+size > s.budget {
		return nil, errOccupied
	}
	s.next++
	dir := filepath.Join(s.dir, fmt.Sprintf("%d", s.next))
	claim, err := s.disk.Claim(datadir.Transit, s.onDisk, onDisk, dir)
	if err != nil {
		return nil, errOccupied // another store has just taken the space
	}
	s.used += size
	s.onDisk += onDisk
	room := &Reservation{s: s, dir: dir, size: size, onDisk: onDisk, claim: claim}
	if location != "" && onDisk > 0 {
		room.location = location
		s.held[location]++
	}
	return room, nil
}

// Scratch returns a directory for the output of steps, without creating it. It does not wait,
// because the size is unknown and the caller may already hold the whole budget.
func (s *Spool) Scratch() *Reservation {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.next++
	return &Reservation{s: s, dir: filepath.Join(s.dir, fmt.Sprintf("%d", s.next)), made: true}
}

// Grow adds bytes that are already on disk to the reservation, as far as the budget allows, so
// that large reads wait for them.
func (l *Reservation) Grow(size int64) {
	l.s.mu.Lock()
	defer l.s.mu.Unlock()
	l.onDisk += size
	l.s.onDisk += size
	size = min(size, l.s.budget-l.s.used)
	l.size += size
	l.s.used += size
}

// Path creates the reservation's directory and returns it.
func (l *Reservation) Path() (string, error) {
	if err := os.MkdirAll(l.dir, 0o700); err != nil {
		return "", fmt.Errorf("spool: %w", err)
	}
	l.made = true
	return l.dir, nil
}

// MayExist makes Free delete a directory that an adapter may have created.
func (l *Reservation) MayExist() { l.made = true }

// Free deletes the reserved directory and releases the space. It does nothing on nil.
func (l *Reservation) Free() {
	if l == nil {
		return
	}
	l.once.Do(func() {
		l.claim.Release() // first, or the deleted files would count as still to be written
		if l.made {
			l.Clear()
		}
		l.s.mu.Lock()
		defer l.s.mu.Unlock()
		l.s.used -= l.size
		l.s.onDisk -= l.onDisk
		l.s.held[l.location]--
		if l.s.held[l.location] <= 0 {
			delete(l.s.held, l.location)
		}
		close(l.s.freed)
		l.s.freed = make(chan struct{})
	})
}

// Clear deletes the reserved directory, even after Free. It does nothing on nil.
func (l *Reservation) Clear() {
	if l != nil {
		_ = os.RemoveAll(l.dir) // files that cannot be deleted now are deleted at the next start
	}
}

// Dir returns the reservation's directory, which may not exist yet.
func (l *Reservation) Dir() string { return l.dir }

// Budget returns the spool's size limit in bytes.
func (s *Spool) Budget() int64 { return s.budget }

// Used returns the number of reserved bytes.
func (s *Spool) Used() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.used
}
