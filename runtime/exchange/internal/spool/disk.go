package spool

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/datadir"
)

const (
	// recheckInterval is how often a waiting message checks for space that was freed outside the spool.
	recheckInterval = time.Second
	// guardInterval is how often Guard checks the disk.
	guardInterval = 20 * time.Millisecond
)

// errOccupied means that a message fits once others have left the spool.
var errOccupied = errors.New("the spool is full")

// UseBudget limits the spool by the free disk space too. Call it before any other method.
func (s *Spool) UseBudget(b *datadir.Budget) { s.disk = b.For(s.dir) }

// checkDiskLocked returns nil if size more bytes may be written now. One message may take all the
// space. Further ones leave twice their size free, or no message would have room for its steps.
//
// A location gets space for a second message only within a quarter of the limit. Otherwise, messages
// that wait for a full embedded queue would take the space that the queue's reader needs to empty it.
func (s *Spool) checkDiskLocked(location string, size int64) error {
	if size == 0 {
		return nil
	}
	shared := s.onDisk + 3*size
	if s.held[location] > 0 {
		shared = 4 * (s.onDisk + size)
	}
	switch limit := s.disk.Limit(datadir.Transit, s.onDisk, shared); {
	case limit < size:
		return datadir.NoSpace(size, s.dir)
	case limit < shared && s.onDisk > 0:
		return errOccupied
	}
	return nil
}

// Guard runs write, which creates files of unknown size in the reservation. If they outgrow the disk
// budget, it cancels write and returns datadir.ErrNoSpace.
func (l *Reservation) Guard(ctx context.Context, write func(context.Context) error) error {
	if l.s.disk == nil {
		return write(ctx)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watcher := time.AfterFunc(guardInterval, func() {
		for !l.isOverBudget() {
			if !pause.For(ctx, guardInterval) {
				return
			}
		}
		cancel(fmt.Errorf("%w for the output in %s; free up space or enlarge the disk", datadir.ErrNoSpace, l.s.dir))
	})
	defer watcher.Stop()
	err := write(ctx)
	if cause := context.Cause(ctx); err != nil && errors.Is(cause, datadir.ErrNoSpace) {
		return cause
	}
	return err
}

func (l *Reservation) isOverBudget() bool {
	if !l.s.disk.IsInReserve() {
		return false
	}
	written := datadir.Usage(l.dir)
	l.s.mu.Lock()
	used := l.s.onDisk + written
	l.s.mu.Unlock()
	return written > 0 && l.s.disk.Limit(datadir.Transit, used, used) < used
}
