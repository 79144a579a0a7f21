package batchstore

import (
	"context"
	"crypto/rand"
	"fmt"
	"hash/crc32"
	"io"
)

// pieceSize limits how much of a member's content is held in memory. Larger content is stored in
// pieces before the member is added.
const pieceSize = 256 << 10

// Upload receives the content of one member. Pass it to Add, or call Discard.
type Upload struct {
	ctx   context.Context
	store *Store
	limit int64

	buffer []byte
	size   int64
	err    error

	// These are set with the first piece.
	name   string
	crc    uint32
	stream stream
	state  *state
}

// Upload returns a writer that fails with ErrTooLarge after limit bytes.
func (s *Store) Upload(ctx context.Context, limit int64) *Upload {
	return &Upload{ctx: ctx, store: s, limit: limit}
}

// Err returns the error of a failed Write.
func (u *Upload) Err() error { return u.err }

func (u *Upload) Write(b []byte) (written int, err error) {
	if u.size += int64(len(b)); u.size > u.limit {
		u.err = ErrTooLarge
	}
	for u.err == nil && written < len(b) {
		n := min(len(b)-written, pieceSize-len(u.buffer))
		u.buffer, written = append(u.buffer, b[written:written+n]...), written+n
		if len(u.buffer) == pieceSize {
			u.err = u.storePiece()
		}
	}
	return written, u.err
}

func (u *Upload) storePiece() error {
	s := u.store
	if u.name == "" {
		err := s.current(u.ctx, func() error {
			u.name, u.stream, u.state = rand.Text(), s.stream, s.state
			return nil
		})
		if err != nil {
			return err
		}
	}
	if _, err := u.stream.publish(u.ctx, s.names.pieces(u.name), u.buffer); err != nil {
		return fmt.Errorf("write to batch store %s: %w", s.names, err)
	}
	u.crc, u.buffer = crc32.Update(u.crc, crc32.IEEETable, u.buffer), u.buffer[:0]
	return nil
}

func (u *Upload) finish() error {
	if u.err == nil && u.name != "" && len(u.buffer) > 0 {
		u.err = u.storePiece()
	}
	return u.err
}

// Discard deletes the content.
func (u *Upload) Discard() {
	if u.name != "" {
		_ = u.stream.purge(u.ctx, u.store.names.pieces(u.name), 0) // otherwise the next writer sweeps it
	}
}

func (s *Store) download(ctx context.Context, from stream, m member, to io.Writer) error {
	var crc uint32
	for size, sequence := int64(0), uint64(0); size < m.Size; {
		piece, err := from.next(ctx, s.names.pieces(m.Pieces), sequence+1)
		if err != nil {
			return fmt.Errorf("content of member %s: %w", m.ID, damagedIfMissing(err))
		}
		if _, err := to.Write(piece.Data); err != nil {
			return err
		}
		crc, size, sequence = crc32.Update(crc, crc32.IEEETable, piece.Data), size+int64(len(piece.Data)), piece.Sequence
	}
	if crc != m.CRC {
		return fmt.Errorf("%w: member %s: %w", ErrDamaged, m.ID, errCorrupt)
	}
	return nil
}

// sweepPieces deletes the pieces that earlier writers stored and never added. It spares those after
// this writer's owner entry, which may belong to a later writer.
func (s *Store) sweepPieces(ctx context.Context) error {
	if s.swept {
		return nil
	}
	stored, err := s.stream.subjects(ctx, s.names.pieces("*"))
	if err != nil {
		return err
	}
	used := map[string]bool{}
	for _, b := range s.state.batches {
		for _, name := range b.pieces {
			used[name] = true
		}
	}
	for _, subject := range stored {
		if used[lastToken(subject)] {
			continue
		}
		if err := s.stream.purge(ctx, subject, s.owner); err != nil {
			return err
		}
	}
	s.swept = true
	return nil
}
