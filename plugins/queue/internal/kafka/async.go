package kafka

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

// asyncSends tracks messages in flight without a goroutine for each.
type asyncSends struct {
	wg       sync.WaitGroup // for watch and run
	progress mq.Progress

	mu   sync.Mutex
	over bool
	// all holds the sends in start order. Completed ones stay until watch removes them.
	all []*send
}

type send struct {
	since time.Time
	bytes int
	done  func(error)
	// abandoned returns the result if the connection is closed first.
	abandoned func() error
	ended     atomic.Bool
}

func (s *send) end(err error) {
	if !s.ended.Swap(true) {
		s.done(err)
	}
}

// add registers a send. It returns nil if the connection is closed.
func (s *asyncSends) add(bytes int, done func(error), abandoned func() error) *send {
	one := &send{since: time.Now(), bytes: bytes, done: done, abandoned: abandoned}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.over {
		return nil
	}
	s.all = append(s.all, one)
	return one
}

// run calls f in a goroutine, unless the connection is closed.
func (s *asyncSends) run(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.over {
		s.wg.Go(f)
	}
}

// watch closes the connection if a send times out, because the client would wait forever for a
// record that may have reached the broker. Once the connection is closed, watch fails all
// remaining sends.
func (s *asyncSends) watch(life context.Context, giveUp func(), timeout time.Duration, m *monitor) {
	ticker := time.NewTicker(min(timeout, 250*time.Millisecond))
	defer ticker.Stop()
	for {
		select {
		case <-life.Done():
			s.mu.Lock()
			left := s.all
			s.over, s.all = true, nil
			s.mu.Unlock()
			for _, one := range left {
				if !one.ended.Load() {
					one.end(one.abandoned())
				}
			}
			return
		case <-ticker.C:
			if s.isOverdue(timeout, m.throttledUntil()) {
				giveUp()
			}
		}
	}
}

// isOverdue removes completed sends and reports whether the oldest remaining one has timed out.
func (s *asyncSends) isOverdue(timeout time.Duration, throttledUntil time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	left := s.all[:0]
	bytes := 0
	for _, one := range s.all {
		if !one.ended.Load() {
			left = append(left, one)
			bytes += one.bytes
		}
	}
	clear(s.all[len(left):])
	s.all = left
	return len(left) > 0 && isOverdue(s.progress.Since(left[0].since), throttledUntil, timeout+transferTime(bytes))
}

// transferTime is how long the next request may take on a slow line. The broker confirms nothing until
// it has a whole request.
func transferTime(bytes int) time.Duration {
	const slowestRate = 32 << 10 // bytes per second
	return time.Duration(min(bytes, minRequestBytes)) * time.Second / slowestRate
}

// maxThrottleWait limits how long a throttle can extend a send's timeout.
const maxThrottleWait = 5 * time.Minute

// isOverdue reports whether a send has timed out. The timeout restarts when a throttle ends, because
// the client sends nothing until then.
func isOverdue(since, throttledUntil time.Time, timeout time.Duration) bool {
	age := time.Since(since)
	return age > timeout && (time.Since(throttledUntil) > timeout || age > timeout+maxThrottleWait)
}
