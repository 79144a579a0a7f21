package tracking

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// Coverage describes the period that a store has, and what it lacks.
type Coverage struct {
	// Created is when the store began. It is zero for one from version 0.6.0 or earlier.
	Created time.Time `json:"created,omitzero"`
	// Removed is the time up to which steps have expired or were removed for space; zero if none has.
	Removed time.Time `json:"removed,omitzero"`
	// Gaps are the periods in which steps may have been lost, oldest first.
	Gaps []Gap `json:"gaps,omitempty"`
	// Untracked has the period in which each location received messages without recording them.
	Untracked map[string]Gap `json:"untracked,omitempty"`
}

// Gap is a period in which steps may have been lost.
type Gap struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
	// Crash means that the process was killed in that period. Otherwise, the disk was full or too slow.
	Crash bool `json:"crash,omitempty"`
}

const (
	coverageFile = "coverage.json"
	maxGaps      = 16
	// gapDistance is the time within which two losses count as one gap.
	gapDistance    = time.Minute
	untrackedAhead = 10 * time.Second
)

// storedCoverage is the content of coverageFile. The store's mutex guards it.
type storedCoverage struct {
	Coverage
	// LastRemoved is the ID of the newest segment that Removed accounts for.
	LastRemoved uint64 `json:"last_removed,omitempty"`
	// Limit is the size limit for which that segment was removed, or 0 if it had expired.
	Limit int64 `json:"limit,omitempty"`
	// Opened is when the store was opened. Close clears it, so a later process can detect a crash.
	Opened time.Time `json:"opened,omitzero"`
	// Originals and Outputs record the copies that are missing for lack of space.
	Originals eviction `json:"originals,omitzero"`
	Outputs   eviction `json:"outputs,omitzero"`
}

// eviction is the time up to which entries were removed for space, and the size limit that caused it.
type eviction struct {
	Until time.Time `json:"until"`
	Limit int64     `json:"limit"`
	saved time.Time
}

// Coverage returns the store's current coverage.
func (s *Store) Coverage() Coverage {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.coverage.Coverage
	c.Gaps = slices.Clone(c.Gaps)
	c.Untracked = maps.Clone(c.Untracked)
	expired := s.cfg.Now().Add(-s.cfg.MaxAge)
	if all := s.spanLocked(); all.n > 0 && all.oldest < expired.UnixNano() { // queries skip these steps
		c.Removed = later(c.Removed, expired)
	}
	return c
}

// spanLocked returns the span of all steps.
func (s *Store) spanLocked() (all span) {
	for _, g := range s.segments {
		if g.n > 0 {
			all.add(g.n, g.oldest, g.newest)
		}
	}
	return all
}

// loadCoverage continues the coverage of an earlier process. The segments must be loaded.
func (s *Store) loadCoverage() {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := &s.coverage
	now := s.cfg.Now()
	data, err := os.ReadFile(filepath.Join(s.cfg.Dir, coverageFile))
	if err != nil || json.Unmarshal(data, c) != nil {
		*c = storedCoverage{}
		if len(s.segments) == 0 {
			c.Created = now
		}
	}
	all := s.spanLocked()
	if all.n > 0 && s.segments[0].id > c.LastRemoved+1 { // by a version that keeps no record
		c.Removed = later(c.Removed, time.Unix(0, all.oldest))
		c.LastRemoved = s.segments[0].id - 1
	}
	if !c.Opened.IsZero() {
		c.addGap(Gap{From: later(c.Opened, time.Unix(0, all.newest)), To: now, Crash: true})
	}
	c.Opened = now
	s.nextID = max(s.nextID, c.LastRemoved+1)
	s.saveCoverageLocked()
}

// saveCoverageLocked replaces the file. After a failure, the next change or Close tries again.
func (s *Store) saveCoverageLocked() {
	path := filepath.Join(s.cfg.Dir, coverageFile)
	data, err := json.Marshal(s.coverage)
	if err == nil {
		err = os.WriteFile(path+unfinished, data, 0o600)
	}
	if err == nil {
		err = os.Rename(path+unfinished, path)
	}
	if err != nil {
		s.unwritable(err)
	}
}

// noteRemovedLocked records that a segment is about to be removed.
func (s *Store) noteRemovedLocked(g *segment) {
	c := &s.coverage
	newest := time.Unix(0, g.newest)
	c.Removed = later(c.Removed, newest.Add(time.Nanosecond))
	c.LastRemoved = g.id
	c.Limit = 0
	if s.cfg.Now().Sub(newest) < s.cfg.MaxAge {
		c.Limit = s.maxBytes
	}
	s.saveCoverageLocked()
}

// noteEvictedLocked records that a copy from the given time is missing for lack of space.
func (s *Store) noteEvictedLocked(e *eviction, at time.Time) {
	e.Until = later(e.Until, at)
	e.Limit = s.maxBytes
	if now := s.cfg.Now(); now.Sub(e.saved) >= cleanInterval { // a full store evicts for every message
		e.saved = now
		s.saveCoverageLocked()
	}
}

// cutShortLocked returns [Stats.CutShort].
func (s *Store) cutShortLocked(e eviction) time.Time {
	if s.cfg.MaxBytes <= e.Limit && s.cfg.Now().Sub(e.Until) < s.cfg.MaxAge {
		return e.Until
	}
	return time.Time{}
}

// noteLoss records that steps since the given time were dropped.
func (s *Store) noteLoss(since time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.coverage.addGap(Gap{From: since, To: s.cfg.Now()})
	s.saveCoverageLocked()
}

// NoteUntracked records that a location has received a message that gets no steps. Like [Store.Note], it
// does not block.
func (s *Store) NoteUntracked(location string) {
	if _, known := s.untracked.LoadOrStore(location, s.cfg.Now()); !known {
		notify(s.buf.first)
	}
}

// saveUntracked extends the periods of the noted locations. Each reaches a little into the future, so that
// the file is not rewritten for every message.
func (s *Store) saveUntracked() {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := &s.coverage
	now, changed := s.cfg.Now(), false
	for key, first := range s.untracked.Range {
		s.untracked.Delete(key)
		location := key.(string)
		g, known := c.Untracked[location]
		if known && g.To.After(now) {
			continue
		}
		if !known {
			g.From = first.(time.Time)
		}
		g.To = now.Add(untrackedAhead)
		if c.Untracked == nil {
			c.Untracked = map[string]Gap{}
		}
		c.Untracked[location], changed = g, true
	}
	if changed {
		maps.DeleteFunc(c.Untracked, func(_ string, g Gap) bool { return now.Sub(g.To) > s.cfg.MaxAge && g.To.Before(c.Removed) })
		s.saveCoverageLocked()
	}
}

// noteClosed records that no buffered step was lost.
func (s *Store) noteClosed() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.coverage.Opened = time.Time{}
	s.saveCoverageLocked()
}

// addGap adds a gap. Beyond maxGaps, the two oldest become one, so that no loss is forgotten.
func (c *storedCoverage) addGap(g Gap) {
	c.Gaps = slices.DeleteFunc(c.Gaps, func(old Gap) bool { return old.To.Before(c.Removed) })
	if n := len(c.Gaps); n > 0 && c.Gaps[n-1].Crash == g.Crash && g.From.Sub(c.Gaps[n-1].To) < gapDistance {
		c.Gaps[n-1].To = g.To
		return
	}
	c.Gaps = append(c.Gaps, g)
	if len(c.Gaps) > maxGaps {
		c.Gaps[1].From = c.Gaps[0].From
		c.Gaps = slices.Delete(c.Gaps, 0, 1)
	}
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
