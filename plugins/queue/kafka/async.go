package kafka

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// asyncSends tracks messages in flight without a goroutine for each.
type asyncSends struct {
	wg sync.WaitGroup // for watch

	mu   sync.Mutex
	over bool
	// all holds the sends in start order. Completed ones stay until watch removes them.
	all []*send
}

type send struct {
	since time.Time
	done  func(error)
	ended atomic.Bool
}

func (s *send) end(err error) {
	if !s.ended.Swap(true) {
		s.done(err)
	}
}

// add registers a send. It returns nil if the connection is closed.
func (s *asyncSends) add(done func(error)) *send {
	one := &send{since: time.Now(), done: done}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.over {
		return nil
	}
	s.all = append(s.all, one)
	return one
}

// watch closes the connection if a send times out, because the client would wait forever for a
// record that may have reached the broker. Once the connection is closed, watch fails all
// remaining sends.
func (s *asyncSends) watch(life context.Context, giveUp func(), timeout time.Duration) {
	ticker := time.NewTicker(min(timeout, time.Second))
	defer ticker.Stop()
	for {
		select {
		case <-life.Done():
			s.mu.Lock()
			left := s.all
			s.over, s.all = true, nil
			s.mu.Unlock()
			for _, one := range left {
				one.end(errAbandoned)
			}
			return
		case <-ticker.C:
			if s.isOverdue(timeout) {
				giveUp()
			}
		}
	}
}

// isOverdue removes completed sends and reports whether the oldest remaining one has timed out.
func (s *asyncSends) isOverdue(timeout time.Duration) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	left := s.all[:0]
	for _, one := range s.all {
		if !one.ended.Load() {
			left = append(left, one)
		}
	}
	clear(s.all[len(left):])
	s.all = left
	return len(left) > 0 && time.Since(left[0].since) > timeout
}
