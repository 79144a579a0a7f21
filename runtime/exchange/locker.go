package exchange

import (
	"cmp"
	"context"
	"iter"
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/oncekey"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/commit"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// blockedInterval is how often an offer that waits for another node's lock is checked.
const blockedInterval = 100 * time.Millisecond

// fullScanInterval is how often all fates of a record are scanned although no node has left.
const fullScanInterval = time.Minute

// maxTakenOver is the maximum number of resumed items that one scan takes from live lock holders.
const maxTakenOver = 1000

// locker takes the locks of a shared location, and inherits the fates of nodes that have left.
// internal/intake/shared.go explains the scheme.
type locker struct {
	record, incarnation string
	locks               *commit.Locks
	allFates            func(record string) iter.Seq2[string, *pb.Fate]
	intake              *guardedIntake
	idle                *idleItems

	mu      sync.Mutex        // held during maintain
	live    map[uint64]string // the lock holders at the last scan
	scanned time.Time
	// resumed has the time at which a scan first saw each resumed item that another node keeps.
	resumed map[string]time.Time
}

// run loads this node's fates, and then retries the blocked offers until ctx is done.
func (k *locker) run(ctx context.Context) {
	k.maintain(ctx)
	pause.Every(ctx, blockedInterval, func() { k.intake.do((*intake.Machine).RetryBlocked) })
}

// lock requests a candidate's lock, and releases it again unless a delivery starts.
func (k *locker) lock(ctx context.Context, c items.Candidate, sameHandler func() bool) {
	key := c.Key()
	token := k.locks.NewToken()
	committer := k.locks.Committer
	committer.CountActive(1)
	err := committer.Commit(ctx, commit.LockChange(k.record, key, pb.Locking_LOCK, token))
	committer.CountActive(-1)
	switch v := k.view(key); {
	case err != nil || v.Token != token:
		k.locks.Retire(token)
		token = 0
	case c.Kind == items.Awaited && v.Fate.GetRequest().GetFingerprint() == c.Item.GetRequest().GetFingerprint() && items.AwaitsContent(v.Fate):
		k.idle.resume(ctx, key, v.Fate, reasonRepeated)
	case c.MayRepeat && c.Lookalikes == nil: // under the lock, the replica has every earlier change
		lookalikes := k.lookalikes(key)
		k.intake.do(func(m *intake.Machine) { m.Sharing.SetLookalikes(key, lookalikes) })
	}
	if !ask(k.intake, func(m *intake.Machine) bool { return m.Locked(key, token, sameHandler()) }) {
		k.locks.Unlock(ctx, k.record, key, token)
	}
}

// lookalikes returns the keys of all fates that have the fingerprint of a key.
func (k *locker) lookalikes(key string) (keys []string) {
	fingerprint, _ := oncekey.Parse(key)
	for other := range k.allFates(k.record) {
		if strings.HasSuffix(other, fingerprint) && oncekey.Is(other) {
			keys = append(keys, other)
		}
	}
	return keys
}

// take makes this node the lock holder of an item, unless another node is working on it.
func (k *locker) take(ctx context.Context, key string) {
	token := k.locks.NewToken()
	// If the commit fails, the fate stays with its lock holder until it expires.
	_ = k.locks.Committer.Commit(ctx, commit.LockChange(k.record, key, pb.Locking_LOCK, token))
	k.locks.Unlock(ctx, k.record, key, token)
	k.intake.do(func(m *intake.Machine) { m.RefreshIdle(key) })
}

// maintain brings the fate table up to date, and inherits the fates of ended sessions. It returns false
// if the replica does not have this node's session yet, and so may lack the node's earlier commits.
func (k *locker) maintain(ctx context.Context) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	var self uint64
	var live map[uint64]string
	k.locks.View(func(state *pb.State) {
		self = ledger.KeeperID(state, k.incarnation)
		live = ledger.Keepers(state)
	})
	if self == 0 {
		return false
	}
	// Settled fates are many, and are checked when they expire.
	keys := k.intake.lock().Fates.Keys(func(s pb.Fate_State) bool { return s != pb.Fate_SETTLED })
	k.intake.unlock()
	if !maps.Equal(live, k.live) || time.Since(k.scanned) >= fullScanInterval {
		k.live = live
		k.scanned = time.Now()
		keys = append(keys, k.inherit(ctx, self, live)...)
	}
	for _, key := range keys {
		k.intake.do(func(m *intake.Machine) { m.RefreshIdle(key) })
	}
	return ctx.Err() == nil
}

// inherit asks for the fates without a live lock holder. The first node to ask gets them. It also asks for
// resumed items that have waited since an earlier scan, because their lock holder's handler may be down. It
// returns the keys of all fates that this node may keep now.
func (k *locker) inherit(ctx context.Context, self uint64, live map[uint64]string) (keys []string) {
	var changes []*pb.FateChange
	running := ask(k.intake, func(m *intake.Machine) bool { return m.Holds.IsReceiving() })
	taken := 0
	before := k.resumed
	k.resumed = map[string]time.Time{}
	for key, f := range k.allFates(k.record) {
		wanted := live[f.GetEpoch()] == ""
		heldByOther := !wanted && f.GetEpoch() != self
		if heldByOther && running && awaitsRecall(f) {
			k.resumed[key] = cmp.Or(before[key], k.scanned)
			wanted = k.scanned.Sub(k.resumed[key]) >= fullScanInterval && taken < maxTakenOver
			if wanted {
				delete(k.resumed, key)
				taken++
			}
		}
		if wanted {
			changes = append(changes, commit.LockChange(k.record, key, pb.Locking_INHERIT, 0))
		}
		if wanted || f.GetEpoch() == self {
			keys = append(keys, key)
		}
	}
	k.locks.Commit(ctx, changes)
	return keys
}

// awaitsRecall reports whether an operator has resumed an item that its source has to offer again. A
// discarded item stays with its lock holder: if that node has already recalled it, another node would find
// it missing and forget it, and the pending offer would then be delivered as new. An outstanding
// item stays too, because its broker offers it to a working node anyway.
func awaitsRecall(f *pb.Fate) bool {
	resumed := f.GetRecall() && f.GetState() == pb.Fate_INTENDED
	return resumed && f.GetRequest() == nil && !f.IsOutstanding()
}

func (k *locker) view(key string) (v intake.ItemView) {
	record := k.record
	self := k.incarnation
	k.locks.View(func(state *pb.State) {
		v.Fate = state.GetLocations()[record].GetFates()[key]
		v.Ours = v.Fate != nil && v.Fate.GetEpoch() == ledger.KeeperID(state, self)
		if lock := ledger.LockOf(state, record, key); lock.GetIncarnation() == self {
			v.Token = lock.GetToken()
		} else {
			v.Unavailable = lock != nil
		}
		v.Unavailable = v.Unavailable || !ledger.MayLock(state, record)
	})
	return v
}

// isAnotherNodeStalled reports whether another node is working on an old message. That node may be
// too busy to start the messages that it has prefetched.
func (k *locker) isAnotherNodeStalled(now time.Time) (stalled bool) {
	record := k.record
	k.locks.View(func(state *pb.State) {
		for key, lock := range state.GetLocks()[record].GetByKey() {
			f := state.GetLocations()[record].GetFates()[key]
			overdue := f.GetState() == pb.Fate_INTENDED && now.Sub(time.UnixMilli(f.GetIntendedAtMs())) >= intake.StaleAfter
			if overdue && lock.GetIncarnation() != k.incarnation {
				stalled = true
			}
		}
	})
	return stalled
}
