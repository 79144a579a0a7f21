package delivery

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// itemFate commits changes to an item's fate and then applies them to this owner's copy with
// [ledger.NextFate]. Safe for concurrent use.
type itemFate struct {
	recorder *recorder
	store    *Fates
	content  items.Store
	ports    *ports.Set
	// token identifies the lock on the item at a shared location. unlocked means that its release
	// has been requested.
	token    uint64
	unlocked bool

	mu        sync.Mutex
	committed *pb.Fate // replaced, never modified; nil if there is no fate
	// inDoubt means that a port without recorded progress may have the message.
	inDoubt bool
	// transient means that the fate is left out of the ledger; see skipsLedger.
	transient bool
	// inGap and lostID apply until the item has a fate, and never change; see send_gap.go.
	inGap, lostID bool

	// The fate of a part or a result is stored in a slot of its parent's fate. committing serializes its changes.
	parent     *itemFate
	slot       slot
	committing sync.Mutex
}

// slot is the place of one fate inside another.
type slot interface {
	// put commits the whole fate, and the rows in the same entry.
	put(ctx context.Context, fate *pb.Fate, rows []row) error
	// draw commits draws for the message or for those inside it.
	draw(ctx context.Context, draws []*pb.Draw) (numbersByMessage, error)
}

// item returns the outermost fate, which the ledger has under the item's key.
func (f *itemFate) item() *itemFate {
	for f.parent != nil {
		f = f.parent
	}
	return f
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

// skipsLedger reports whether the fate is left out of the ledger because the location delivers
// at least once. An item that stays at its source always needs a fate, or it would be resent
// after every poll; see record.
func (f *itemFate) skipsLedger() bool {
	f = f.item()
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.transient
}

// commit commits changes in one ledger entry, unless the fate skips the ledger, and applies them
// locally.
func (f *itemFate) commit(ctx context.Context, changes ...*pb.FateChange) error {
	if f.slot != nil {
		return f.commitNested(ctx, changes)
	}
	durable := !f.skipsLedger()
	for _, change := range changes {
		change.Location = f.store.Record
		change.Key = f.recorder.key()
		change.Token = f.token
		f.recordGap(change.GetIntend())
	}
	rows := f.recorder.rows.takeFor(f.current(), changes)
	if f.recorder.to.Quiet || !durable && len(rows) > 0 {
		f.store.Exemption.cover(ctx)
	}
	if durable {
		err := f.store.Committer.CommitWith(ctx, encodeRows(rows), changes...)
		if errors.Is(err, ledger.ErrIllegal) {
			f.store.Table.ReloadFate(f.recorder.key())
		}
		if err != nil {
			f.recorder.rows.restore(rows)
			return err
		}
		f.confirmKept()
	}
	return f.apply(changes)
}

func (f *itemFate) apply(changes []*pb.FateChange) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	next, err := f.after(f.committed, changes)
	if err != nil {
		return fmt.Errorf("committed change conflicts with this owner's delivery state: %w", err)
	}
	f.committed = next
	f.shareLocked()
	return nil
}

// commitNested is commit for a part or a result.
func (f *itemFate) commitNested(ctx context.Context, changes []*pb.FateChange) error {
	f.committing.Lock()
	defer f.committing.Unlock()
	next, err := f.after(f.current(), changes)
	if err != nil {
		return fmt.Errorf("message %s: %w", f.recorder.id, err)
	}
	if err := f.slot.put(ctx, next, f.recorder.rows.takeFor(f.current(), changes)); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.committed = next
	return nil
}

// after returns the result of applying changes to a fate.
func (f *itemFate) after(fate *pb.Fate, changes []*pb.FateChange) (_ *pb.Fate, err error) {
	for _, change := range changes {
		fate, err = ledger.NextFate(fate, change, f.store.Epoch, time.Now().UnixMilli())
		if err != nil {
			return nil, err
		}
	}
	return fate, nil
}

// shareLocked copies the fate to the owner's fate table.
func (f *itemFate) shareLocked() {
	if !f.transient && f.parent == nil {
		f.store.Table.SetFate(f.recorder.key(), f.committed, f.committed.GetState() == pb.Fate_INTENDED && f.inDoubt)
	}
}

// markInDoubt notes that the message may have arrived at a port that has not confirmed it.
func (f *itemFate) markInDoubt() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.inDoubt = true
	f.shareLocked()
}

// clearDoubt is for an item that has provably reached no port.
func (f *itemFate) clearDoubt() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.inDoubt = false
}

// adoptEarlierIntent handles an intent that the ledger rejected because an earlier intent from
// this tenure had committed without a reply. It continues from the replica's fate and returns
// that fate. In any other case it returns nil.
func (f *itemFate) adoptEarlierIntent(refusal error) *pb.Fate {
	if !errors.Is(refusal, ledger.ErrIllegal) || f.parent != nil {
		return nil
	}
	was := f.store.Replica(f.store.Record, f.recorder.key())
	if was != nil {
		f.mu.Lock()
		f.committed = was
		f.mu.Unlock()
		f.markInDoubt()
	}
	return was
}

// record makes all further changes go to the ledger. It reports whether the earlier changes are
// missing from the ledger.
func (f *itemFate) record() (missing bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	missing = f.committed == nil || f.transient
	f.transient = false
	return missing
}

// progress returns the change that replaces the message's progress at a port.
func (f *itemFate) progress(port string, state pb.Progress_State, receipt string) *pb.FateChange {
	was := f.current().ProgressAt(port)
	p := &pb.Progress{Port: port, State: state, Receipt: receipt, Serial: was.GetSerial() + 1, Result: was.GetResult(), Refusals: was.GetRefusals()}
	return &pb.FateChange{Change: &pb.FateChange_Progress{Progress: p}}
}

// report adds an event to the cluster's event log and to the message's history, even if the
// location keeps no history or delivers at least once.
func (f *itemFate) report(ctx context.Context, kind, port, text string) error {
	if rec := f.recorder; rec.sourceID != rec.partOf {
		text += "; it is a result of message " + rec.sourceID
	}
	f.recorder.log().Warn(text, "event", kind, "port", port)
	if add := f.recorder.to.AddHistory; add != nil {
		add(f.recorder.event(Event{Kind: kind, Port: port, Text: text}))
	}
	notice := &pb.Notice{Kind: kind, MessageId: f.recorder.id, Name: shortened(f.recorder.name()), Port: port, Text: shortened(text)}
	change := &pb.FateChange{Location: f.store.Record, Key: f.recorder.key(), Change: &pb.FateChange_Notice{Notice: notice}}
	if err := f.store.Committer.Commit(ctx, change); err != nil {
		return fmt.Errorf("report %s: %w", kind, err)
	}
	return nil
}

// confirmKept records in the content store that the ledger has a fate for the item.
func (f *itemFate) confirmKept() {
	if !f.content.Has(f.recorder.key()) {
		return
	}
	if err := f.content.Contents.Confirm(f.store.Record, f.recorder.key()); err != nil {
		f.recorder.log().Warn("cannot mark stored content as recorded in the ledger", "error", err)
	}
}

// commitSettled asynchronously commits that the item has left its origin. Nothing depends on that
// commit: without it, the next owner finds the item missing or settles it again.
func (f *itemFate) commitSettled(ctx context.Context) {
	if f.skipsLedger() {
		return
	}
	change := &pb.FateChange{Location: f.store.Record, Key: f.recorder.key(), Token: f.token, Change: &pb.FateChange_Settled{Settled: &pb.Settled{}}}
	f.unlocked = true // the ledger releases the lock with this change
	f.store.Committer.CommitLater(ctx, change, func(err error) {
		f.store.Locks.Retire(f.token)
		if err != nil {
			return // the tenure has ended, or the item's fate was forgotten
		}
		f.recorder.at(AtDone)
		f.store.Table.ApplyCommitted(change)
	})
}

// isSettled reports whether the item has left its origin. It waits for an earlier commitSettled.
func (f *itemFate) isSettled(ctx context.Context) bool {
	if state := f.current().GetState(); state != pb.Fate_DELIVERED {
		return state == pb.Fate_SETTLED
	}
	f.store.Committer.Sync(ctx)
	return f.store.Table.Fate(f.recorder.key()).GetState() == pb.Fate_SETTLED
}

func (f *itemFate) unlock(ctx context.Context) {
	if !f.unlocked {
		f.store.Locks.Unlock(ctx, f.store.Record, f.recorder.key(), f.token)
	}
}

// startOver forgets the key's earlier message, so that the item continues as a new one.
func (f *itemFate) startOver(ctx context.Context) error {
	f.store.Committer.Sync(ctx) // the earlier message's settlement must not apply to the new one
	if err := f.commit(ctx, forgetChange()); err != nil {
		return err
	}
	f.recorder.id = ""
	f.recorder.fresh = true
	f.recorder.uncounted = true
	f.recorder.pickedUp = time.Now()
	return nil
}

func forgetChange() *pb.FateChange {
	return &pb.FateChange{Change: &pb.FateChange_Forget{Forget: &pb.Forget{}}}
}
