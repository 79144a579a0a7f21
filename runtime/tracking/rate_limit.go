package tracking

import (
	"log/slog"
	"sync"
	"time"
)

// rateLimiter logs each message at most once per logInterval, so that a full disk does not also
// flood the log.
type rateLimiter struct {
	log *slog.Logger
	now func() time.Time

	mu   sync.Mutex
	last map[string]time.Time // by message; there are only a few fixed ones
}

const logInterval = time.Minute

// warn logs the message, unless it was logged recently, and reports whether it did.
func (s *rateLimiter) warn(msg string, args ...any) bool {
	now := s.now()
	s.mu.Lock()
	last, before := s.last[msg]
	due := !before || now.Sub(last) >= logInterval || now.Before(last)
	if due {
		if s.last == nil {
			s.last = make(map[string]time.Time)
		}
		s.last[msg] = now
	}
	s.mu.Unlock()
	if due {
		s.log.Warn(msg, args...)
	}
	return due
}
