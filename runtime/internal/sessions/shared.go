package sessions

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"maps"
	"slices"
	"sync"
	"time"
)

// Hash is the SHA-256 of a credential.
type Hash = [sha256.Size]byte

// HashOf hashes a credential.
func HashOf(credential string) Hash { return sha256.Sum256([]byte(credential)) }

// Record describes a token's session. It has only hashes, so reading it grants nothing.
type Record struct {
	ID, Token, Key Hash
	EndsMS         int64
	// SignedOut is final. The record stays, so that an outdated copy cannot revive the session.
	SignedOut bool
}

// Shared has the sessions that nodes copy from each other. The zero value is ready to use. Safe for
// concurrent use.
type Shared struct {
	mu       sync.Mutex
	records  map[Hash]Record
	revision string
}

// Begin starts a session.
func (s *Shared) Begin(id, token, key string, now time.Time) {
	s.Merge(now, Record{ID: HashOf(id), Token: HashOf(token), Key: HashOf(key), EndsMS: now.Add(Lifetime).UnixMilli()})
}

// Lookup returns an open session.
func (s *Shared) Lookup(id string, now time.Time) (Record, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.records[HashOf(id)]
	return r, now.UnixMilli() < r.EndsMS && !r.SignedOut
}

// End ends a session if it is open.
func (s *Shared) End(id string, now time.Time) {
	if r, ok := s.Lookup(id, now); ok {
		r.SignedOut = true
		s.Merge(now, r)
	}
}

// Merge adds new sessions and sign-outs.
func (s *Shared) Merge(now time.Time, records ...Record) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.records == nil {
		s.records = map[Hash]Record{}
	}
	for _, r := range records {
		known, isKnown := s.records[r.ID]
		if !isKnown || r.SignedOut && !known.SignedOut {
			s.records[r.ID] = r
			s.revision = rand.Text()
		}
	}
	maps.DeleteFunc(s.records, func(_ Hash, r Record) bool { return r.EndsMS <= now.UnixMilli() })
	if extra := len(s.records) - maxSessions; extra > 0 {
		byEnd := func(a, b Record) int { return cmp.Compare(a.EndsMS, b.EndsMS) }
		for _, r := range slices.SortedFunc(maps.Values(s.records), byEnd)[:extra] {
			delete(s.records, r.ID)
		}
	}
}

// Changed returns the current revision, and all records unless that is the known one.
func (s *Shared) Changed(known string) (revision string, records []Record) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if known != s.revision {
		records = slices.Collect(maps.Values(s.records))
	}
	return s.revision, records
}
