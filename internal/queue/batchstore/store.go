package batchstore

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// ErrIndeterminate means that a write may have taken effect. After any other error, it has not.
var ErrIndeterminate = errors.New("the queue servers did not confirm the write")

// limits bound a store's memory and its share of the queue servers.
type limits struct {
	// At gathering, the oldest open batch closes early. At backlog, Add fails.
	gathering, backlog usage
	// remembered is how many IDs of removed members are kept.
	remembered usage
}

var defaultLimits = limits{
	gathering:  usage{batches: 10_000, members: 1_000_000, bytes: 2 << 30},
	backlog:    usage{batches: 10_000, members: 1_000_000, bytes: 2 << 30},
	remembered: usage{batches: 10_000, members: 500_000},
}

// Store is the writer of one store. Safe for concurrent use. Several writers of the same store are
// safe too, but slow, because each fences the others.
type Store struct {
	names   subjects
	writer  string
	limits  limits
	connect func(context.Context) (stream, error)
	now     func() time.Time
	closed  func()

	mu      sync.Mutex
	pending []*addition

	turn   chan struct{} // guards the fields below
	stream stream
	owner  uint64 // sequence of this writer's owner entry; 0 if it must claim the log first
	state  *state
	swept  bool // the abandoned pieces of earlier writers are deleted
}

// New returns a store that connects on first use. closed is called whenever a batch closes, and must
// not block.
func New(name string, access func() (protocol.QueueAccess, error), closed func()) *Store {
	s := &Store{
		names: subjects(name), writer: rand.Text(), limits: defaultLimits, now: time.Now, closed: closed,
		turn: make(chan struct{}, 1), state: newState(),
	}
	s.connect = func(ctx context.Context) (stream, error) {
		a, err := access()
		if err != nil {
			return nil, err
		}
		return connect(ctx, a, s.names)
	}
	return s
}

// Close disconnects. Open batches stay open.
func (s *Store) Close() {
	s.turn <- struct{}{}
	defer s.unlock()
	s.disconnect()
}

func (s *Store) unlock() { <-s.turn }

func (s *Store) disconnect() {
	if s.stream != nil {
		s.stream.close()
	}
	s.stream, s.owner = nil, 0
}

// current calls do under the lock, with a state that includes every committed entry.
func (s *Store) current(ctx context.Context, do func() error) error {
	select {
	case s.turn <- struct{}{}:
		defer s.unlock()
	case <-ctx.Done():
		return ctx.Err()
	}
	if s.owner != 0 {
		if m, err := s.stream.last(ctx, s.names.owner()); err != nil || m.Sequence != s.owner || string(m.Data) != s.writer {
			s.disconnect()
		}
	}
	if err := s.own(ctx); err != nil {
		return err
	}
	return do()
}

// Check returns an error unless the store is available.
func (s *Store) Check(ctx context.Context) error { return s.current(ctx, func() error { return nil }) }

// own claims the log unless this writer already has.
func (s *Store) own(ctx context.Context) error {
	if s.owner != 0 {
		return nil
	}
	if err := s.claim(ctx); err != nil {
		s.disconnect()
		return fmt.Errorf("open batch store %s on the queue servers: %w", s.names, err)
	}
	return nil
}

// claim fences all earlier writes, and replays those that were committed.
func (s *Store) claim(ctx context.Context) (err error) {
	if s.stream, err = s.connect(ctx); err != nil {
		return err
	}
	previous, err := s.stream.last(ctx, s.names.owner())
	if errors.Is(err, jetstream.ErrMsgNotFound) {
		previous = &jetstream.RawStreamMsg{}
	} else if err != nil {
		return err
	}
	// Another writer may have purged entries that this one missed, and a damaged replica skips entries.
	if string(previous.Data) != s.writer || !s.state.verified && s.state.replayedFrom != s.stream.leader() {
		s.state, s.swept = newState(), false
	}
	s.state.replayedFrom = s.stream.leader()
	if s.owner, err = s.stream.publish(ctx, s.names.owner(), []byte(s.writer), jetstream.WithExpectLastSequencePerSubject(previous.Sequence)); err != nil {
		return err
	}
	for s.state.applied < s.owner {
		m, err := s.stream.next(ctx, s.names.log(), s.state.applied+1)
		if err != nil {
			return err
		}
		if m.Sequence > s.owner {
			return errors.New("another process has taken it over")
		}
		if err := s.state.apply(s.names, m.Subject, m.Sequence, m.Data); err != nil {
			return err
		}
	}
	if !s.state.verified {
		if err := s.stream.verify(ctx); err != nil {
			return err
		}
		s.state.verified = true
	}
	if err := s.closeAll(ctx, ByRestore, s.isRestored); err != nil {
		return err
	}
	if err := s.sweepPieces(ctx); err != nil {
		return err
	}
	return s.stream.purge(ctx, s.names.owner(), s.owner)
}

// commit appends an entry to the log and applies it.
func (s *Store) commit(ctx context.Context, subject string, head any, data []byte) error {
	encoded, err := encode(head, data)
	if err != nil {
		return err
	}
	sequence, err := s.stream.publish(ctx, subject, encoded, jetstream.WithExpectLastSequenceForSubject(s.owner, s.names.owner()))
	if err == nil {
		err = s.state.apply(s.names, subject, sequence, encoded)
	}
	if err == nil || errors.Is(err, errFull) {
		return err
	}
	s.disconnect()
	return fmt.Errorf("batch store %s: %w: %w", s.names, ErrIndeterminate, err)
}

// Find returns the ID of a delivery's batch. If there is none, certain reports whether the delivery
// is recent enough that the store would remember it.
func (s *Store) Find(ctx context.Context, delivery string) (batch string, certain bool, err error) {
	err = s.current(ctx, func() error {
		k := keyOf(delivery)
		batch = s.state.members[k]
		// An older delivery may have been in an earlier stream, as after a restore.
		certain = batch != "" || k.time() > max(s.state.horizon, s.stream.created().UnixMilli())
		return nil
	})
	return batch, certain, err
}
