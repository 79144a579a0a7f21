package tracking

import "time"

// findDamageLocked adds a gap wherever a loaded segment is damaged, missing or shorter than it was.
// The lost steps lie between those of its neighbors.
func (s *Store) findDamageLocked() {
	c := &s.coverage
	now := s.cfg.Now()
	from := later(c.Created, now.Add(-s.cfg.MaxAge)) // no later than the first lost step
	lost := false
	next := c.LastRemoved + 1
	for _, g := range s.segments {
		lost = lost || g.damaged || g.id > next
		next = g.id + 1
		if g.damaged || g.n == 0 {
			continue
		}
		if lost {
			c.addGap(Gap{From: from, To: time.Unix(0, g.oldest), Damage: true})
		}
		from, lost = time.Unix(0, g.newest), false
	}
	if lost || c.End.Segment > c.LastRemoved && s.endLocked().before(c.End) {
		c.addGap(Gap{From: from, To: now, Damage: true})
	}
}

func (e end) before(other end) bool {
	return e.Segment < other.Segment || e.Segment == other.Segment && e.Offset < other.Offset
}

// noteDamaged records a step that a query cannot read. Its time is unknown, so the gap is the
// segment's whole period.
func (s *Store) noteDamaged(g *segment, offset int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.damaged.Add(1)
	if g.damaged {
		return
	}
	g.damaged = true
	s.cfg.Log.Warn("skipping corrupt history entry; check the disk", "file", g.path, "offset", offset)
	s.coverage.addGap(Gap{From: time.Unix(0, g.oldest), To: time.Unix(0, g.newest+1), Damage: true})
	s.coverageChangedLocked()
}
