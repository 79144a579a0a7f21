package program

import (
	"context"
	"sync"
	"time"
)

// minWait distinguishes a wait for another message from scheduling delays.
const minWait = 50 * time.Millisecond

// Slots limits the number of messages that a step processes concurrently to its capacity.
type Slots chan struct{}

// Do calls process when a slot is free. It returns overloaded if the wait has caused a timeout.
func (s Slots) Do(ctx context.Context, overloaded error, process func() error) error {
	return s.do(ctx, overloaded, func(func()) error { return process() })
}

// do lets process release its slot early.
func (s Slots) do(ctx context.Context, overloaded error, process func(release func()) error) error {
	queued := time.Now()
	select {
	case s <- struct{}{}:
	case <-ctx.Done():
		return overloaded
	}
	release := sync.OnceFunc(func() { <-s })
	defer release()
	waited := time.Since(queued)
	err := process(release)
	if err != nil && Starved(ctx, waited, time.Since(queued)) {
		return overloaded
	}
	return err
}

// Starved reports whether a message has timed out after spending much of its time waiting for
// others. Such a timeout is not the message's fault.
func Starved(ctx context.Context, waited, total time.Duration) bool {
	return ctx.Err() != nil && waited > max(total/10, minWait)
}
