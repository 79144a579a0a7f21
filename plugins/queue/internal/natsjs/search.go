package natsjs

import (
	"context"
	"sync"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// searches lets concurrent searches share one scan of the stream. After a failover, hundreds of
// parts of one file can be in doubt, and a scan for each would time out.
type searches struct {
	mu sync.Mutex
	// next collects the searches that arrive during the running scan.
	next, running *searchBatch
}

// searchBatch is the searches of one scan. Only the scan uses it between its start and done.
type searchBatch struct {
	found   map[string]uint64 // the sequence of each wanted ID, or 0
	missing int
	oldest  time.Time
	last    uint64 // the stream's last sequence when the latest search began

	done chan struct{}
	err  error
}

// markFound notes a message in the stream, and reports whether all wanted ones have been found.
func (s *searchBatch) markFound(id string, sequence uint64) bool {
	if found, wanted := s.found[id]; wanted && found == 0 {
		s.found[id] = sequence
		s.missing--
	}
	return s.missing == 0
}

// join adds a search to the next scan.
func (s *searches) join(id string, made time.Time, last uint64) *searchBatch {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.next == nil {
		s.next = &searchBatch{found: map[string]uint64{}, oldest: made, done: make(chan struct{})}
	}
	b := s.next
	if made.Before(b.oldest) {
		b.oldest = made
	}
	b.found[id], b.last = 0, max(b.last, last)
	b.missing = len(b.found)
	return b
}

// await returns once the batch has been scanned. The first of its searches that finds no scan
// running calls scan.
func (s *searches) await(ctx context.Context, b *searchBatch, scan func() error) error {
	for {
		s.mu.Lock()
		running, leads := s.running, s.running == nil && s.next == b
		if leads {
			s.running, s.next = b, nil
		} else if s.next != b {
			running = b
		}
		s.mu.Unlock()
		if leads {
			b.err = scan()
			s.mu.Lock()
			s.running = nil
			s.mu.Unlock()
			close(b.done)
			return nil
		}
		select {
		case <-running.done:
			if running == b {
				return nil
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// search returns the sequence of a message that was created at made or later, or 0.
func (b *Broker) search(ctx context.Context, c *conn, info *jetstream.StreamInfo, id string, made time.Time) (uint64, error) {
	batch := b.searches.join(id, made, info.State.LastSeq)
	if err := b.searches.await(ctx, batch, func() error { return b.scan(ctx, c, info, batch) }); err != nil {
		return 0, err
	}
	if sequence := batch.found[id]; sequence > 0 {
		return sequence, nil
	}
	return 0, batch.err
}
