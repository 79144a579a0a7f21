package intake

import (
	"slices"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// An ordered location finishes an interrupted item before it starts a new one, even if the new one sorts
// first. Otherwise two ports would see different orders, or the parts of two items would interleave.

// inheritedHead returns the key of the only staged item that the previous owner may have published. Those
// with higher IDs were followers, and stay behind a corrected version of it.
func inheritedHead(fates map[string]*pb.Fate) (head string) {
	for key, f := range fates {
		if !items.IsMovable(f) || !items.HasReceipts(f) {
			continue
		}
		if head == "" || f.GetMessageId() < fates[head].GetMessageId() {
			head = key
		}
	}
	return head
}

// isInterrupted reports whether an unfinished item may be visible at a destination. A mutable item's fate
// may belong to an earlier version.
func (a *lookahead) isInterrupted(item *adapterpb.Item) bool {
	f := a.fates.Of(item.GetKey())
	unfinished := f.GetState() == pb.Fate_INTENDED && !item.GetMutable()
	if !unfinished || !items.IsPartlySent(f) {
		return false
	}
	if !a.cfg.ReadsAhead || !mayBeFollower(f) {
		return true
	}
	// With one port, the order is right whether or not the item was published.
	return item.GetKey() == a.inheritedHead && len(f.GetPending()) > 1
}

func mayBeFollower(f *pb.Fate) bool {
	return len(f.GetDelivered()) == 0 && !f.GetParts().IsSplit() && len(f.Results()) == 0 &&
		!slices.ContainsFunc(f.GetPending(), func(port string) bool { return f.ProgressAt(port).GetState() == pb.Progress_NONE })
}

// interruptedFirst moves new items behind the interrupted ones. The others keep their order.
func (a *lookahead) interruptedFirst(candidates []items.Candidate) {
	end := len(candidates)
	for end > 0 && !a.isInterrupted(candidates[end-1].Item) {
		end--
	}
	var started, fresh []items.Candidate
	for _, c := range candidates[:end] {
		if a.fates.Of(c.Key()) != nil {
			started = append(started, c)
		} else {
			fresh = append(fresh, c)
		}
	}
	copy(candidates, append(started, fresh...))
}

// anyUnfinished reports whether the delivery of one of these items has started and not ended.
func (a *lookahead) anyUnfinished(keys map[string]bool) bool {
	for key := range keys {
		if a.fates.Of(key).GetState() == pb.Fate_INTENDED {
			return true
		}
	}
	return false
}
