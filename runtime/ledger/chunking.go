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

// Entries are committed in order, so a large command delays all later ones until a majority has
// stored it. On a 10 Mbit/s link, 4 MB takes over 3 s, which is longer than a lease. A large
// command is therefore split into pieces that are proposed one at a time, which lets lease
// renewals through in between.

const (
	// pieceSize is the maximum number of command bytes in one entry.
	pieceSize = 256 << 10
	// maxCommand is the maximum total size of a split command, in bytes. The state buffers the
	// pieces until the command is complete.
	maxCommand = 64 << 20
)

// applyLarge proposes an encoded command in pieces. Only one such command can be in flight at a
// time, because the first piece of a new command discards the buffered pieces.
func (l *Ledger) applyLarge(ctx context.Context, data []byte) (uint64, error) {
	if len(data) > maxCommand {
		return 0, fmt.Errorf("command is %d bytes long; the limit is %d: %w", len(data), maxCommand, ErrIllegal)
	}
	select {
	case l.large <- struct{}{}:
		defer func() { <-l.large }()
	case <-ctx.Done():
		return 0, fmt.Errorf("not proposed: %w", ctx.Err())
	}
	id := rand.Text() //nolint:forbidigo // chosen before the command is proposed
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
			return 0, fmt.Errorf("command of %d bytes not proposed: interrupted after %d bytes: %w", len(data), offset, err)
		}
	}
}

// piece buffers a piece of a large command, and applies the command when the last piece arrives.
func (m *Machine) piece(p *pb.Piece) error {
	if p.GetOffset() == 0 {
		m.s.Draft = &pb.Draft{Command: p.GetCommand()}
	}
	draft := m.s.Draft
	if draft.GetCommand() != p.GetCommand() || uint64(len(draft.GetData())) != p.GetOffset() {
		return fmt.Errorf("piece at offset %d: interrupted by another large command: %w", p.GetOffset(), ErrStale)
	}
	if len(draft.GetData())+len(p.GetData()) > maxCommand {
		m.s.Draft = nil
		return fmt.Errorf("command is longer than %d bytes: %w", maxCommand, ErrIllegal)
	}
	draft.Data = append(draft.GetData(), p.GetData()...)
	if !p.GetLast() {
		return nil
	}
	m.s.Draft = nil
	whole := &pb.Command{}
	if err := proto.Unmarshal(draft.Data, whole); err != nil {
		return fmt.Errorf("%w: decode reassembled command: %w", ErrUnknown, err)
	}
	if whole.GetPiece() != nil {
		return fmt.Errorf("reassembled command is itself a piece: %w", ErrIllegal)
	}
	return m.Apply(m.index, whole)
}
