package ledger

import (
	"fmt"
	"iter"
	"slices"

	"google.golang.org/protobuf/proto"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A run is the items of one fate change: its own, and those in FateChange.more. It means the same
// as the change repeated for each item. Runs exist only in the log; the state has a fate per item.

// VersionOfRuns is the first version in which a fate change can name several items.
const VersionOfRuns = 7

// allowsMore reports whether a change is of a kind that can name several items. These kinds record
// no events, and treat fates alike that differ only in their message ID.
func allowsMore(c *pb.FateChange) bool {
	switch c.GetChange().(type) {
	case *pb.FateChange_Intend, *pb.FateChange_Delivered, *pb.FateChange_Settled, *pb.FateChange_Forget:
		return true
	}
	return false
}

// checkRun rejects a change whose further items cannot be applied.
func (m *Machine) checkRun(c *pb.FateChange) error {
	more := c.GetMore()
	if more == nil {
		return nil
	}
	if m.s.Version < VersionOfRuns || !allowsMore(c) {
		return fmt.Errorf("%w: change of kind %T for several items at ledger version %d", ErrUnknown, c.GetChange(), m.s.Version)
	}
	want := 0
	if c.GetIntend() != nil {
		want = len(more.Keys)
	}
	if len(more.MessageIds) != want {
		return fmt.Errorf("%w: %d further message IDs, want %d", ErrIllegal, len(more.MessageIds), want)
	}
	return nil
}

// runItems iterates over the keys of a change. For an intent, it also yields their message IDs.
func runItems(c *pb.FateChange) iter.Seq2[string, string] {
	return func(yield func(key, messageID string) bool) {
		if !yield(c.GetKey(), c.GetIntend().GetMessageId()) {
			return
		}
		ids := c.GetMore().GetMessageIds()
		for i, key := range c.GetMore().GetKeys() {
			id := ""
			if i < len(ids) {
				id = ids[i]
			}
			if !yield(key, id) {
				return
			}
		}
	}
}

// forMessage returns the change to pass to NextFate for a message ID from runItems.
func forMessage(c *pb.FateChange, messageID string) *pb.FateChange {
	if c.GetIntend().GetMessageId() == messageID {
		return c
	}
	intent := proto.CloneOf(c.GetIntend())
	intent.MessageId = messageID
	return &pb.FateChange{Location: c.Location, Token: c.Token, Change: &pb.FateChange_Intend{Intend: intent}}
}

// transition is a result of NextFate, which the later items of a run can usually reuse.
type transition struct{ from, to *pb.Fate }

// repeat returns the next fate of another item of the run, or false if NextFate must decide.
func (t transition) repeat(now *pb.Fate, c *pb.FateChange, messageID string) (*pb.Fate, bool) {
	if t.to == nil || !sameExceptID(now, t.from) {
		return nil, false
	}
	if c.GetIntend() == nil {
		messageID = now.GetMessageId()
	}
	hasOtherID := now != nil && now.MessageId != messageID
	if messageID == "" || hasOtherID {
		return nil, false
	}
	next := shallowClone(t.to)
	next.MessageId = messageID
	return next, true
}

// sameExceptID reports whether two fates, which may be nil, differ at most in their message ID.
func sameExceptID(a, b *pb.Fate) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.State == b.State &&
		a.IntendedAtMs == b.IntendedAtMs &&
		a.Epoch == b.Epoch &&
		a.Suspensions == b.Suspensions &&
		a.SuspendedAtMs == b.SuspendedAtMs &&
		a.Reason == b.Reason &&
		a.KeptOn == b.KeptOn &&
		a.Recall == b.Recall &&
		a.Unclear == b.Unclear &&
		slices.Equal(a.Pending, b.Pending) &&
		slices.Equal(a.Delivered, b.Delivered) &&
		a.HasSameDetails(b)
}
