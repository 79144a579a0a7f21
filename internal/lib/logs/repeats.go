// Package logs provides shared logging helpers: rate limiting of repeated messages, and a bridge
// from library loggers to the node's logger.
package logs

import (
	"sync"
	"time"
)

// maxRepeats is the maximum number of messages that a Repeats tracks.
const maxRepeats = 1000

// Repeats suppresses repeated log messages. The zero value is ready, and safe for concurrent
// use.
type Repeats struct {
	mu   sync.Mutex
	seen map[string]*repeat
}

type repeat struct {
	at         time.Time
	suppressed int
}

// Allow reports whether to log a message now, allowing it once per period. It also returns how
// many repeats were suppressed since it was last logged.
func (r *Repeats) Allow(message string, every time.Duration, now time.Time) (suppressed int, due bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if earlier := r.seen[message]; earlier != nil {
		if now.Sub(earlier.at) < every {
			earlier.suppressed++
			return 0, false
		}
		suppressed = earlier.suppressed
	}
	if r.seen == nil || len(r.seen) >= maxRepeats {
		r.seen = map[string]*repeat{}
	}
	r.seen[message] = &repeat{at: now}
	return suppressed, true
}
