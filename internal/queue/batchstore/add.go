package batchstore

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// An entry takes no more members once it has this much content or this many members.
const (
	maxEntryBytes   = 512 << 10
	maxEntryMembers = 256
)

// ErrTooLarge means that a member does not even fit into an empty batch.
var ErrTooLarge = errors.New("the message alone exceeds max_bytes")

// Policy determines when batches close.
type Policy struct {
	MaxMessages int
	MaxBytes    int64
	// Schedule returns Info.Due and Info.Date for a new batch.
	Schedule func(opened time.Time) (due time.Time, date string)
}

// Member is a message to add. Members share a batch only if Group and Envelope are equal. All text
// must be valid UTF-8.
type Member struct {
	// ID is the delivery ID, and Name is an optional file name.
	ID, Name string
	Group    string
	Envelope Envelope
	Content  *Upload
}

func (m *Member) slot() slot { return slot{m.Group, m.Envelope} }

// sizeWith returns the size of a batch after the member has joined it.
func (m *Member) sizeWith(b Info) int64 {
	if b.Count == 0 {
		return int64(len(m.Envelope.Prefix)+len(m.Envelope.Suffix)) + m.Content.size
	}
	return b.Bytes + int64(len(m.Envelope.Separator)) + m.Content.size
}

// addition is a call to Add that waits for its result.
type addition struct {
	Member
	key    key
	policy *Policy
	done   chan struct{}

	batch    string
	repeated bool
	err      error
}

func (a *addition) finish(batch string, err error) {
	a.batch, a.err = batch, err
	close(a.done)
}

// Add puts a member into its open batch and returns that batch's ID. If the member has been added
// before, it only returns the ID. Concurrent calls share their writes.
func (s *Store) Add(ctx context.Context, m Member, p *Policy) (batch string, err error) {
	if m.sizeWith(Info{}) > p.MaxBytes {
		err = ErrTooLarge
	} else {
		err = m.Content.finish()
	}
	if err != nil {
		m.Content.Discard()
		return "", err
	}
	a := &addition{Member: m, key: keyOf(m.ID), policy: p, done: make(chan struct{})}
	s.mu.Lock()
	s.pending = append(s.pending, a)
	s.mu.Unlock()
	select { // not ctx.Done: the member must not join after this call has returned
	case <-a.done:
	case s.turn <- struct{}{}:
		s.flush(ctx)
		s.unlock()
	}
	if a.repeated || a.err != nil && !errors.Is(a.err, ErrIndeterminate) {
		m.Content.Discard()
	}
	return a.batch, a.err
}

// flush finishes all pending additions.
func (s *Store) flush(ctx context.Context) {
	s.mu.Lock()
	queue := s.pending
	s.pending = nil
	s.mu.Unlock()
	if len(queue) == 0 {
		return
	}
	err := s.own(ctx)
	for err == nil && len(queue) > 0 {
		if a := queue[0]; s.answer(a) {
			queue = queue[1:]
		} else if err = s.makeRoom(ctx, a); err == nil {
			queue, err = s.extend(ctx, queue)
		}
	}
	for _, a := range queue {
		a.finish("", err)
	}
}

// answer finishes an addition that must not be written, and reports whether it did.
func (s *Store) answer(a *addition) bool {
	switch batch := s.state.members[a.key]; {
	case batch != "":
		a.repeated = true
		a.finish(batch, nil)
	case a.Content.state != nil && a.Content.state != s.state: // its pieces may have been swept
		a.finish("", fmt.Errorf("another process opened batch store %s during the upload", s.names))
	case s.state.backlog.reaches(s.limits.backlog):
		a.finish("", fmt.Errorf("%d closed batches with %d bytes are not delivered yet, so new messages wait; see `fairlead port batch list`",
			s.state.backlog.batches, s.state.backlog.bytes))
	default:
		return false
	}
	return true
}

// makeRoom closes the batch that keeps a member from joining, if there is one.
func (s *Store) makeRoom(ctx context.Context, a *addition) error {
	b, gathering := s.state.open[a.slot()], s.state.gathering
	if b != nil {
		gathering.batches-- // the member needs no new one
		due, date := a.policy.Schedule(b.Opened)
		switch {
		case s.isDue(b):
			return s.closeBatch(ctx, b, ByTime)
		case !due.Equal(b.Due), date != b.Date: // a deployment has changed the schedule
			return s.closeBatch(ctx, b, ByOperator)
		case b.Count >= a.policy.MaxMessages:
			return s.closeBatch(ctx, b, ByCount)
		case a.sizeWith(b.Info) > a.policy.MaxBytes:
			return s.closeBatch(ctx, b, BySize)
		}
	}
	if gathering.reaches(s.limits.gathering) {
		return s.closeBatch(ctx, s.state.oldestOpen(), ByLimit)
	}
	return nil
}

// extend commits one entry with the first addition and those that can follow it. It returns the rest.
func (s *Store) extend(ctx context.Context, queue []*addition) (rest []*addition, err error) {
	first := queue[0]
	e := s.nextEntry(first)
	var joined []*addition
	var content []byte
	full := false
	for _, a := range queue {
		if a.slot() != first.slot() {
			rest = append(rest, a)
			continue
		}
		full = full || len(content) >= maxEntryBytes || len(joined) >= maxEntryMembers ||
			e.Info.Count >= a.policy.MaxMessages || a.sizeWith(e.Info) > a.policy.MaxBytes ||
			slices.ContainsFunc(joined, func(other *addition) bool { return other.key == a.key })
		if full {
			rest = append(rest, a)
		} else if a == first || !s.answer(a) {
			c := a.Content
			e.Info.Bytes = a.sizeWith(e.Info)
			e.Info.Count++
			e.Members = append(e.Members, member{ID: a.ID, Name: a.Name, Size: c.size, Pieces: c.name, CRC: c.crc})
			joined, content = append(joined, a), append(content, c.buffer...)
		}
	}
	if e.Info.Count >= first.policy.MaxMessages {
		e.Info.Closed, e.Info.Reason = s.now().UTC(), ByCount
	}
	err = s.commitEntry(ctx, e, content)
	for _, a := range joined {
		a.finish(e.Info.ID, err)
	}
	return rest, err
}

// nextEntry returns an entry without members for the open batch of an addition, or for a new batch.
func (s *Store) nextEntry(a *addition) entry {
	if b := s.state.open[a.slot()]; b != nil {
		return entry{Info: b.Info}
	}
	now := s.now().UTC()
	due, date := a.policy.Schedule(now)
	id := now.Format("20060102-150405-") + strings.ToLower(rand.Text()[:12])
	return entry{Info: Info{ID: id, Group: a.Group, Date: date, Opened: now, Due: due.UTC()}, Envelope: &a.Envelope}
}

func (s *Store) commitEntry(ctx context.Context, e entry, content []byte) error {
	err := s.commit(ctx, s.names.batch(e.Info.ID), e, content)
	if err == nil && e.Info.Reason != "" {
		s.closed()
	}
	return err
}
