package batchstore

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/nats-io/nats.go/jetstream"
)

// Batch is a closed batch.
type Batch struct {
	Info
	Envelope Envelope
	// Restored means that the batch came from a backup.
	Restored bool

	entries []uint64
}

func (s *Store) closeBatch(ctx context.Context, b *batch, reason string) error {
	info := b.Info
	info.Closed, info.Reason = s.now().UTC(), reason
	return s.commitEntry(ctx, entry{Info: info}, nil)
}

// Closed closes the batches that are due or that an operator has asked to close. It returns all
// closed batches, in the order in which they were closed.
func (s *Store) Closed(ctx context.Context) (all []Batch, err error) {
	err = s.current(ctx, func() error {
		if err := s.collectGarbage(ctx); err != nil {
			return err
		}
		if err := s.closeAll(ctx, ByTime, s.isDue); err != nil {
			return err
		}
		if err := s.closeRequested(ctx); err != nil {
			return err
		}
		for _, b := range s.state.batches {
			if b.Reason != "" {
				all = append(all, Batch{b.Info, b.slot.envelope, s.isRestored(b), b.entries})
			}
		}
		return nil
	})
	slices.SortFunc(all, func(a, b Batch) int { return cmp.Compare(a.entries[len(a.entries)-1], b.entries[len(b.entries)-1]) })
	return all, err
}

func (s *Store) isDue(b *batch) bool      { return !s.now().Before(b.Due) }
func (s *Store) isRestored(b *batch) bool { return b.entries[0] <= s.stream.lastRestored() }

// closeAll closes the open batches that match, oldest first.
func (s *Store) closeAll(ctx context.Context, reason string, match func(*batch) bool) error {
	var due []*batch
	for _, b := range s.state.open {
		if match(b) {
			due = append(due, b)
		}
	}
	slices.SortFunc(due, func(a, b *batch) int { return cmp.Compare(a.entries[0], b.entries[0]) })
	for _, b := range due {
		if err := s.closeBatch(ctx, b, reason); err != nil {
			return err
		}
	}
	return nil
}

func (s *Store) closeRequested(ctx context.Context) error {
	for {
		m, err := s.stream.next(ctx, s.names.closing("*"), 1)
		if errors.Is(err, jetstream.ErrMsgNotFound) {
			return nil
		} else if err != nil {
			return err
		}
		if b := s.state.batches[lastToken(m.Subject)]; b != nil && b.Reason == "" {
			if err := s.closeBatch(ctx, b, ByOperator); err != nil {
				return err
			}
		}
		if err := s.stream.purge(ctx, m.Subject, 0); err != nil {
			return err
		}
	}
}

// ErrDamaged means that the stored content of a batch is not what was written.
var ErrDamaged = errors.New("the batch is damaged on the queue servers")

func damagedIfMissing(err error) error {
	if errors.Is(err, jetstream.ErrMsgNotFound) {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return err
}

// Read copies each member's content, in order, to the writer that next returns for it. It returns
// ErrDamaged only if no other replica can help.
func (s *Store) Read(ctx context.Context, b Batch, next func(name string) (io.Writer, error)) error {
	var from stream
	if err := s.current(ctx, func() error { from = s.stream; return nil }); err != nil {
		return err
	}
	err := s.readFrom(ctx, from, b, next)
	if !errors.Is(err, ErrDamaged) {
		return err
	}
	if unverified := from.verify(ctx); unverified != nil {
		_ = s.current(ctx, func() error { s.disconnect(); return nil }) // the next connection finds the new leader
		return unverified
	}
	return err
}

func (s *Store) readFrom(ctx context.Context, from stream, b Batch, next func(name string) (io.Writer, error)) error {
	count := 0
	for _, sequence := range b.entries {
		m, err := from.next(ctx, s.names.batch(b.ID), sequence)
		if err != nil {
			return damagedIfMissing(err)
		}
		var e entry
		data, err := decode(m.Data, &e)
		if count += len(e.Members); err != nil || count != e.Info.Count {
			return fmt.Errorf("%w: entry %d is corrupt or follows a gap", ErrDamaged, sequence)
		}
		content := bytes.NewBuffer(data)
		for _, one := range e.Members {
			to, err := next(one.Name)
			if err == nil && one.Pieces != "" {
				err = s.download(ctx, from, one, to)
			} else if err == nil {
				_, err = to.Write(content.Next(int(one.Size)))
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// Remove deletes a closed batch. It does nothing if there is no such batch.
func (s *Store) Remove(ctx context.Context, id string) error {
	return s.current(ctx, func() error {
		b := s.state.batches[id]
		if b == nil || b.Reason == "" {
			return nil
		}
		expiring, horizon := s.state.expiring(s.limits.remembered)
		left := len(b.keys)
		for keys := range slices.Chunk(b.keys, maxEntryBytes) {
			left -= len(keys)
			if err := s.commit(ctx, s.names.removals(), removal{Batch: id, Last: left == 0, Horizon: horizon}, keys); err != nil {
				return err
			}
		}
		// A batch's entries must go before its removal does, or a replay would bring it back.
		if err := s.collectGarbage(ctx); err != nil || expiring == 0 {
			return err
		}
		s.state.expire(expiring)
		return s.stream.purge(ctx, s.names.removals(), s.state.removed[0].sequence)
	})
}

func (s *Store) collectGarbage(ctx context.Context) error {
	for len(s.state.garbage) > 0 {
		b := s.state.garbage[0]
		for ; len(b.pieces) > 0; b.pieces = b.pieces[1:] {
			if err := s.stream.purge(ctx, s.names.pieces(b.pieces[0]), 0); err != nil {
				return err
			}
		}
		if err := s.stream.purge(ctx, s.names.batch(b.ID), 0); err != nil {
			return err
		}
		s.state.garbage = slices.Delete(s.state.garbage, 0, 1)
	}
	return nil
}
