package ledger

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Entries are committed in order, so a large command delays all later ones until a majority
// has stored it: 4 MB take over 3 s on a link of 10 Mbit/s, longer than a lease. So a large
// command is proposed in pieces, one after the other, with lease renewals in between.

const (
	// pieceSize bounds a command's bytes in one entry.
	pieceSize = 256 << 10
	// maxCommand bounds the bytes of a command in pieces. The state stores them until the
	// command is complete.
	maxCommand = 64 << 20
)

// applyLarge proposes an encoded command in pieces. Only one such command is possible at a
// time, because the first piece of another command replaces the stored pieces.
func (l *Ledger) applyLarge(ctx context.Context, data []byte) (uint64, error) {
	if len(data) > maxCommand {
		return 0, fmt.Errorf("command of %d bytes, at most %d are possible: %w", len(data), maxCommand, ErrIllegal)
	}
	select {
	case l.large <- struct{}{}:
		defer func() { <-l.large }()
	case <-ctx.Done():
		return 0, fmt.Errorf("not proposed: %w", ctx.Err())
	}
	id := rand.Text()
	for offset := 0; ; offset += pieceSize {
		end := min(offset+pieceSize, len(data))
		p := &pb.Piece{Command: id, Offset: uint64(offset), Data: data[offset:end], Last: end == len(data)}
		piece, err := Encode(&pb.Command{Kind: &pb.Command_Piece{Piece: p}})
		if err != nil {
			return 0, err
		}
		index, err := l.applyOne(ctx, piece)
		if p.Last {
			return index, err
		}
		if err != nil { // without its last piece, the command has no effect
			if errors.Is(err, ErrIndeterminate) {
				err = cmp.Or(ctx.Err(), ErrNotLeader)
			}
			return 0, fmt.Errorf("command of %d bytes not proposed, but for the first %d: %w", len(data), offset, err)
		}
	}
}

// piece stores a piece of a large command, and applies the command with the last one.
func (m *Machine) piece(p *pb.Piece) error {
	if p.GetOffset() == 0 {
		m.s.Draft = &pb.Draft{Command: p.GetCommand()}
	}
	draft := m.s.Draft
	if draft.GetCommand() != p.GetCommand() || uint64(len(draft.GetData())) != p.GetOffset() {
		return fmt.Errorf("piece at byte %d of a command: another one has come meanwhile: %w", p.GetOffset(), ErrStale)
	}
	if len(draft.GetData())+len(p.GetData()) > maxCommand {
		m.s.Draft = nil
		return fmt.Errorf("command of more than %d bytes: %w", maxCommand, ErrIllegal)
	}
	draft.Data = append(draft.GetData(), p.GetData()...)
	if !p.GetLast() {
		return nil
	}
	m.s.Draft = nil
	whole := &pb.Command{}
	if err := proto.Unmarshal(draft.Data, whole); err != nil {
		return fmt.Errorf("%w: command in pieces cannot be read: %w", ErrUnknown, err)
	}
	if whole.GetPiece() != nil {
		return fmt.Errorf("pieces within pieces: %w", ErrIllegal)
	}
	return m.Apply(m.index, whole)
}
