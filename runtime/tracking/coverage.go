package tracking

import (
	"errors"
	"io/fs"
	"maps"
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
	// Crash means that the process was killed in that period, and Damage that a file is damaged.
	// Otherwise, the disk was full or too slow.
	Crash  bool `json:"crash,omitempty"`
	Damage bool `json:"damage,omitempty"`
}

const (
	maxGaps = 16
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
	// End is where the steps ended when the store was closed, so a later process can detect a truncation.
	End end `json:"end,omitzero"`
	// Originals and Outputs record the copies that are missing for lack of space.
	Originals eviction `json:"originals,omitzero"`
	Outputs   eviction `json:"outputs,omitzero"`
}

// end is the position after the last step.
type end struct {
	Segment uint64 `json:"segment"`
	Offset  int64  `json:"offset"`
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
	var err error
	*c, err = readCoverage(s.cfg.Dir)
	if err != nil && len(s.segments) == 0 {
		c.Created = now
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.cfg.Log.Warn("cannot read the record of the history's gaps, so the history until now counts as incomplete; check the disk", "error", err)
		c.addGap(Gap{From: now.Add(-s.cfg.MaxAge), To: now, Damage: true})
	}
	all := s.spanLocked()
	if all.n > 0 && s.segments[0].id > c.LastRemoved+1 { // by a version that keeps no record
		c.Removed = later(c.Removed, time.Unix(0, all.oldest))
		c.LastRemoved = s.segments[0].id - 1
	}
	if !c.Opened.IsZero() {
		c.addGap(Gap{From: later(c.Opened, time.Unix(0, all.newest)), To: now, Crash: true})
	}
	s.findDamageLocked()
	s.nextID = max(s.nextID, c.LastRemoved+1)
	c.Opened = now
	c.End = end{}
	s.coverageChangedLocked()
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
	s.coverageChangedLocked()
}

// noteEvictedLocked records that a copy from the given time is missing for lack of space.
func (s *Store) noteEvictedLocked(e *eviction, at time.Time) {
	e.Until = later(e.Until, at)
	e.Limit = s.maxBytes
	if now := s.cfg.Now(); now.Sub(e.saved) >= cleanInterval { // a full store evicts for every message
		e.saved = now
		s.coverageChangedLocked()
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
	s.coverageChangedLocked()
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
		s.coverageChangedLocked()
	}
}

// noteClosed records that no step was lost. The steps must be on disk.
func (s *Store) noteClosed() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.coverage.Opened = time.Time{}
	s.coverage.End = s.endLocked()
	s.coverageChangedLocked()
}

func (s *Store) endLocked() end {
	if len(s.segments) == 0 {
		return end{}
	}
	g := s.segments[len(s.segments)-1]
	return end{g.id, g.size}
}

// addGap adds a gap. Beyond maxGaps, the two oldest become one, so that no loss is forgotten.
func (c *storedCoverage) addGap(g Gap) {
	c.Gaps = slices.DeleteFunc(c.Gaps, func(old Gap) bool { return old.To.Before(c.Removed) })
	if i := slices.IndexFunc(c.Gaps, g.joins); i >= 0 {
		c.Gaps[i].cover(g)
		return
	}
	c.Gaps = append(c.Gaps, g)
	slices.SortStableFunc(c.Gaps, func(a, b Gap) int { return a.From.Compare(b.From) })
	if len(c.Gaps) > maxGaps {
		c.Gaps[1].cover(c.Gaps[0])
		c.Gaps = slices.Delete(c.Gaps, 0, 1)
	}
}

// joins reports whether two gaps count as one.
func (g Gap) joins(other Gap) bool {
	sameCause := g.Crash == other.Crash && g.Damage == other.Damage
	return sameCause && g.From.Sub(other.To) < gapDistance && other.From.Sub(g.To) < gapDistance
}

// cover extends the gap to include another.
func (g *Gap) cover(other Gap) {
	if other.From.Before(g.From) {
		g.From = other.From
	}
	g.To = later(g.To, other.To)
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
