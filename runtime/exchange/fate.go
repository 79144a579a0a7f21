package exchange

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// itemFate commits changes of an item's fate, and then applies them with [ledger.NextFate] to the
// fate that this owner knows. Safe for concurrent use.
type itemFate struct {
	*subject

	mu        sync.Mutex
	committed *pb.Fate // replaced and never modified; nil: none
	// inDoubt means that a port without recorded progress may have the message.
	inDoubt bool
	// recorded means that the ledger has the fate although the location delivers at least once.
	recorded bool
}

// current returns the committed fate, or nil if there is none.
func (f *itemFate) current() *pb.Fate {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.committed
}

func (f *itemFate) isInDoubt() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.inDoubt
}

// isDelivered reports whether every port has the message, or the item was discarded.
func (f *itemFate) isDelivered() bool {
	state := f.current().GetState()
	return state == pb.Fate_DELIVERED || state == pb.Fate_DISCARDED || state == pb.Fate_SETTLED
}

// skipsLedger reports whether the fate stays out of the ledger, because the location delivers at
// least once. An item that stays at its source needs a fate in any case, or it would be sent after
// every poll: see record.
func (f *itemFate) skipsLedger() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.skipsLedgerLocked()
}

func (f *itemFate) skipsLedgerLocked() bool {
	return f.r.loc.AtLeastOnce && !f.item.GetKept() && !f.recorded
}

// hasProgress reports whether the cluster's ledger version records progress and notices.
func (f *itemFate) hasProgress() bool {
	version := f.r.e.cfg.LedgerVersion
	return version != nil && version() >= ledger.VersionOfProgress
}

// commit commits changes in one entry, unless the fate stays out of the ledger, and applies them.
func (f *itemFate) commit(ctx context.Context, changes ...*pb.FateChange) error {
	durable := !f.skipsLedger()
	for _, change := range changes {
		change.Location, change.Key = f.r.loc.record(), f.item.GetKey()
	}
	if durable {
		err := f.r.e.committer.commit(ctx, changes...)
		if errors.Is(err, ledger.ErrIllegal) {
			f.r.fates.reload(f.item.GetKey())
		}
		if err != nil {
			return err
		}
		f.confirmKept()
	}
	return f.apply(changes)
}

func (f *itemFate) apply(changes []*pb.FateChange) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	next := f.committed
	for _, change := range changes {
		var err error
		if next, err = ledger.NextFate(next, change, f.r.e.cfg.Tenure.Epoch, time.Now().UnixMilli()); err != nil {
			return fmt.Errorf("a committed change does not fit the fate known to this owner: %w", err)
		}
	}
	f.committed = next
	f.shareLocked()
	return nil
}

// shareLocked passes the fate on to the receiver.
func (f *itemFate) shareLocked() {
	if !f.skipsLedgerLocked() {
		f.r.fates.set(f.item.GetKey(), f.committed, f.committed.GetState() == pb.Fate_INTENDED && f.inDoubt)
	}
}

// markInDoubt notes that the message may have arrived at a port that has not confirmed it.
func (f *itemFate) markInDoubt() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.inDoubt = true
	f.shareLocked()
}

// adoptEarlierIntent continues from the fate in the replica, and returns it, if the ledger refused
// an intent because an earlier one of this tenure was committed although its answer was lost.
func (f *itemFate) adoptEarlierIntent(refusal error) *pb.Fate {
	if !errors.Is(refusal, ledger.ErrIllegal) {
		return nil
	}
	was := f.r.e.cfg.Fate(f.r.loc.record(), f.item.GetKey())
	if was != nil {
		f.mu.Lock()
		f.committed = was
		f.mu.Unlock()
		f.markInDoubt()
	}
	return was
}

// record makes all further changes go to the ledger. It reports whether the ledger lacks the
// changes so far.
func (f *itemFate) record() (missing bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	missing = f.committed == nil || f.skipsLedgerLocked()
	f.recorded = true
	return missing
}

// progress returns the change that replaces the message's progress at a port.
func (f *itemFate) progress(port string, state pb.Progress_State, receipt string) *pb.FateChange {
	p := &pb.Progress{Port: port, State: state, Receipt: receipt, Serial: f.current().ProgressAt(port).GetSerial() + 1}
	return &pb.FateChange{Change: &pb.FateChange_Progress{Progress: p}}
}

// noteUndelivered shows in the status why the item is still at its source.
func (f *itemFate) noteUndelivered(why string) {
	if !f.isDelivered() {
		f.r.status.noteUndelivered(f.item, why)
	}
}
