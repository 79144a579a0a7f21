package delivery

import (
	"context"
	"errors"
	"fmt"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// takeOver moves a new item's unfinished fate here from a location that no longer reads the
// item, after a deployment has split or merged locations. The message keeps its ID and progress.
// This is safe only if the other location has certainly stopped; otherwise carryOver decides.
func (d *Delivery) takeOver(ctx context.Context) error {
	if d.fate.current() != nil || d.cfg.Shared { // other nodes may still run the other location
		return nil
	}
	key := d.journal.key()
	for _, was := range d.predecessors.fates() {
		if !was.SameFolder || !items.IsMovable(was.Fate) {
			continue
		}
		fate, undo := d.cfg.Surrender(was.Predecessor, key, was.Fate)
		if fate == nil {
			continue
		}
		d.fate.record()
		move := &pb.TakeOver{From: was.Record, Former: undo == nil, Fate: ledger.Movable(fate, items.LacksContent(fate.GetReason()))}
		err := d.fate.commit(ctx, &pb.FateChange{Change: &pb.FateChange_TakeOver{TakeOver: move}})
		if err != nil && undo != nil {
			undo()
		}
		if errors.Is(err, ledger.ErrIllegal) {
			continue // the location runs in another group
		}
		if err != nil {
			return fmt.Errorf("take over from location %s: %w", was.Location, err)
		}
		d.fate.markInDoubt()
		d.copy.setID(fate.GetMessageId())
		d.m = nil
		d.journal.fresh = false
		if d.fate.current().GetState() == pb.Fate_SUSPENDED {
			return errEnded
		}
		return nil
	}
	return nil
}
