package batchstore

import (
	"fmt"
	"slices"
)

// state is the result of replaying a log up to the entry applied.
type state struct {
	applied uint64
	batches map[string]*batch
	open    map[slot]*batch
	// members has the batch ID of every member, including those of the batches in removed.
	members map[key]string
	removed []removedKeys // oldest first
	horizon int64
	// garbage lists removed batches whose content may still be stored.
	garbage            []*batch
	gathering, backlog usage // of the open and the closed batches
	// verified is true once the replica that served the first replay, replayedFrom, has proved intact.
	verified     bool
	replayedFrom string
}

// slot is what the members of a batch have in common. A slot has at most one open batch.
type slot struct {
	group    string
	envelope Envelope
}

type batch struct {
	Info
	slot    slot
	entries []uint64
	keys    []byte
	pieces  []string
}

type removedKeys struct {
	sequence uint64
	keys     []byte
}

type usage struct {
	batches, members int
	bytes            int64
}

func (u usage) reaches(limit usage) bool {
	return u.batches >= limit.batches || u.members >= limit.members || u.bytes >= limit.bytes
}

func newState() *state {
	return &state{batches: map[string]*batch{}, open: map[slot]*batch{}, members: map[key]string{}}
}

func (s *state) apply(names subjects, subject string, sequence uint64, data []byte) (err error) {
	switch subject {
	case names.owner():
	case names.removals():
		err = s.applyRemoval(sequence, data)
	default:
		err = s.applyEntry(sequence, data)
	}
	if err != nil {
		return fmt.Errorf("entry %d of stream %s is damaged: %w", sequence, names.stream(), err)
	}
	s.applied = sequence
	return nil
}

func (s *state) applyEntry(sequence uint64, data []byte) error {
	var e entry
	if _, err := decode(data, &e); err != nil {
		return err
	}
	b := s.batches[e.Info.ID]
	switch {
	case b != nil:
		s.count(b, -1)
	case e.Envelope == nil:
		return fmt.Errorf("the start of batch %s is missing", e.Info.ID)
	default:
		b = &batch{slot: slot{e.Info.Group, *e.Envelope}}
		s.batches[e.Info.ID], s.open[b.slot] = b, b
	}
	b.Info, b.entries = e.Info, append(b.entries, sequence)
	s.count(b, 1)
	for _, m := range e.Members {
		k := keyOf(m.ID)
		s.members[k], b.keys = b.ID, append(b.keys, k[:]...)
		if m.Pieces != "" {
			b.pieces = append(b.pieces, m.Pieces)
		}
	}
	if b.Reason != "" {
		delete(s.open, b.slot)
	}
	return nil
}

func (s *state) applyRemoval(sequence uint64, data []byte) error {
	var r removal
	keys, err := decode(data, &r)
	if err != nil {
		return err
	}
	for k := range slices.Chunk(keys, keySize) {
		s.members[key(k)] = r.Batch
	}
	s.removed, s.horizon = append(s.removed, removedKeys{sequence, keys}), max(s.horizon, r.Horizon)
	if b := s.batches[r.Batch]; b != nil && r.Last {
		s.count(b, -1)
		delete(s.batches, b.ID)
		if s.open[b.slot] == b { // its later entries were purged during the replay
			delete(s.open, b.slot)
		}
		s.garbage = append(s.garbage, b)
	}
	return nil
}

func (s *state) count(b *batch, sign int) {
	u := &s.gathering
	if b.Reason != "" {
		u = &s.backlog
	}
	u.batches, u.members, u.bytes = u.batches+sign, u.members+sign*b.Count, u.bytes+int64(sign)*b.Bytes
}

// expiring returns how many of the oldest removals exceed the limit, and the horizon without them.
func (s *state) expiring(limit usage) (n int, horizon int64) {
	keys := 0
	for n = len(s.removed); n > 0 && keys < limit.members && len(s.removed)-n < limit.batches; n-- {
		keys += len(s.removed[n-1].keys) / keySize
	}
	horizon = s.horizon
	for _, r := range s.removed[:n] {
		for k := range slices.Chunk(r.keys, keySize) {
			horizon = max(horizon, key(k).time())
		}
	}
	return n, horizon
}

func (s *state) expire(n int) {
	for _, r := range s.removed[:n] {
		for k := range slices.Chunk(r.keys, keySize) {
			delete(s.members, key(k))
		}
	}
	s.removed = slices.Delete(s.removed, 0, n)
}

func (s *state) oldestOpen() (oldest *batch) {
	for _, b := range s.open {
		if oldest == nil || b.entries[0] < oldest.entries[0] {
			oldest = b
		}
	}
	return oldest
}
