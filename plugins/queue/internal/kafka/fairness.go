package kafka

import (
	"context"
	"slices"
	"time"
)

// In FormatRecords, the runtime delivers a partition's messages one at a time. A partition therefore
// holds only a few, so that neither its backlog nor a suspended batch takes the room of the others.

const (
	// partitionLimit covers a message in flight, the one before it until its offset is committed, and the next.
	partitionLimit = 3
	// resumeDelay limits how long a resumed partition waits for a fetch of idle ones to end.
	resumeDelay = 200 * time.Millisecond
)

// isFull reports whether a partition must wait for a commit before it forms another message.
func (p *partitionState) isFull() bool {
	return p.cfg.inLines() && len(p.open)+len(p.done) >= partitionLimit
}

// pauseFull stops fetching the full partitions that have records waiting, and resumes all others.
func (r *receiver) pauseFull() {
	var full []int32
	r.mu.Lock()
	for n, p := range r.parts {
		if p.isFull() && len(p.waiting) > 0 {
			full = append(full, n)
		}
	}
	r.mu.Unlock()
	paused := r.c.PauseFetchPartitions(map[string][]int32{r.topic: full})[r.topic]
	if paused = slices.DeleteFunc(paused, func(n int32) bool { return slices.Contains(full, n) }); len(paused) > 0 {
		r.c.ResumeFetchPartitions(map[string][]int32{r.topic: paused})
	}
}

// untilRoom returns a context that is canceled when a message is released.
func (r *receiver) untilRoom(parent context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(parent)
	doneCh := make(chan struct{})
	go func() {
		defer close(doneCh)
		select {
		case <-r.roomCh:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, func() {
		cancel()
		<-doneCh // or it could take the signal that awaitRoom waits for
	}
}
