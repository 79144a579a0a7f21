package exchange

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// takeOver moves a new item's unfinished fate here from a location that no longer reads the
// item, after a deployment has split or merged locations. The message keeps its ID and progress.
// This is safe only if the other location has certainly stopped; otherwise carryOver decides.
func (d *delivery) takeOver(ctx context.Context) error {
	if d.currentFate() != nil || d.r.loc.Shared { // other nodes may still run the other location
		return nil
	}
	key := d.item.GetKey()
	for _, was := range d.earlierFates() {
		if !was.SameFolder || !isMovable(was.Fate) {
			continue
		}
		from, fate := d.r.e.receivers.get(was.Location), was.Fate
		if from != nil && from.loc.record() == was.Record {
			fate = from.fates.surrender(key)
		} else if _, drained := d.r.e.removed.Load(was.Record); drained || time.Now().After(d.r.loc.Succession.Until) {
			from = nil
		} else {
			continue
		}
		if fate == nil {
			continue
		}
		d.fate.record()
		move := &pb.TakeOver{From: was.Record, Former: from == nil, Fate: ledger.Movable(fate, lacksContent(fate.GetReason()))}
		err := d.fate.commit(ctx, &pb.FateChange{Change: &pb.FateChange_TakeOver{TakeOver: move}})
		if err != nil && from != nil {
			from.fates.set(key, fate, fate.GetState() == pb.Fate_INTENDED)
		}
		if errors.Is(err, ledger.ErrIllegal) {
			continue // the location runs in another group
		}
		if err != nil {
			return fmt.Errorf("take over from location %s: %w", was.Location, err)
		}
		d.fate.markInDoubt()
		d.copy.setID(fate.GetMessageId())
		d.m, d.fresh = nil, false
		if d.currentFate().GetState() == pb.Fate_SUSPENDED {
			return errEnded
		}
		return nil
	}
	return nil
}

// isMovable reports whether a fate is unfinished and its content is at the source.
func isMovable(f *pb.Fate) bool {
	return (f.GetState() == pb.Fate_INTENDED || f.GetState() == pb.Fate_SUSPENDED) && f.GetKeptOn() == ""
}

// surrender removes and returns the unfinished fate of an item that the location no longer lists.
func (t *fateTable) surrender(key string) *pb.Fate {
	t.mu.Lock()
	defer t.mu.Unlock()
	k := t.byKey[key]
	if k == nil || k.absent == 0 || !isMovable(k.fate) || t.deliveries.inFlight[key] != nil || t.kept.has(key) {
		return nil
	}
	fate := k.fate
	t.setLocked(key, nil, false)
	return fate
}
