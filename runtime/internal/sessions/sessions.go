// Package sessions keeps the sessions of the web console in memory. A session in a [Store] is valid only
// on the node that created it, and ends when that node stops. One in [Shared] survives a failover.
package sessions

import (
	"crypto/rand"
	"errors"
	"strings"
	"sync"
	"time"
)

const (
	// Lifetime is how long a session lasts, about one work shift.
	Lifetime = 10 * time.Hour
	// maxSessions limits the open sessions. At the limit, a new session evicts the oldest.
	maxSessions = 10_000

	prefix = "fairlead_session_"
)

// ErrEnded is the error for a session that has expired, was signed out, or never existed.
var ErrEnded = errors.New("your session has ended: sign in again")

// NewID returns a random session ID.
func NewID() string { return prefix + rand.Text() }

// IsID reports whether a credential has the form of a session ID.
func IsID(credential string) bool { return strings.HasPrefix(credential, prefix) }

// Store maps session IDs to values. The zero value is ready to use. Safe for concurrent use.
type Store[T any] struct {
	mu   sync.Mutex
	open map[string]session[T]
}

type session[T any] struct {
	value T
	ends  time.Time
}

// Begin starts a session and returns its ID.
func (s *Store[T]) Begin(value T, now time.Time) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	oldest := ""
	for id, one := range s.open {
		if one.ends.Before(now) {
			delete(s.open, id)
		} else if oldest == "" || one.ends.Before(s.open[oldest].ends) {
			oldest = id
		}
	}
	if len(s.open) >= maxSessions {
		delete(s.open, oldest)
	}
	if s.open == nil {
		s.open = map[string]session[T]{}
	}
	id := NewID()
	s.open[id] = session[T]{value, now.Add(Lifetime)}
	return id
}

// Lookup returns the value of an open session.
func (s *Store[T]) Lookup(id string, now time.Time) (value T, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if one, ok := s.open[id]; ok && now.Before(one.ends) {
		return one.value, true
	}
	return value, false
}

// End ends a session if it is open.
func (s *Store[T]) End(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.open, id)
}
