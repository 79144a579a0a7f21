package ledger

import (
	"fmt"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A TakeOver moves an unfinished item's fate to another record, after a deployment has made another
// location read the item. The delivery then continues under the same message ID.

// Movable returns a copy of a fate for a TakeOver. resume ends its suspension, but unlike an
// operator's resume, it does not permit resending a message that is in doubt.
func Movable(f *pb.Fate, resume bool) *pb.Fate {
	next := clone(f)
	next.SetDetails(f.Details()) // packed details must not be sent
	if resume && next.State == pb.Fate_SUSPENDED {
		unsuspend(next, pb.Fate_INTENDED).Recall = false
	}
	return next
}

// takenOver returns the fate of an item that moves here from another record.
func takenOver(now *pb.Fate, t *pb.TakeOver) (*pb.Fate, error) {
	switch id := t.GetFate().GetMessageId(); {
	case id == "":
		return nil, fmt.Errorf("%w: a takeover needs a fate", ErrIllegal)
	case now == nil:
		return clone(t.Fate), nil
	case now.MessageId != id:
		return nil, fmt.Errorf("%w: it already has message ID %s", ErrIllegal, now.MessageId)
	}
	return now, nil
}

// checkTakeOver returns an error unless no other owner can be working on the item that a group
// takes over.
func (m *Machine) checkTakeOver(group, key string, t *pb.TakeOver) error {
	if m.s.Version < VersionOfProgress {
		return fmt.Errorf("%w: takeover of an item", ErrUnknown)
	}
	location, former := LocationOf(m.s, t.GetFrom())
	was := m.s.Locations[t.GetFrom()].GetFates()[key]
	runByProposer := !t.GetFormer() && m.s.Holders[location] == group
	if !former && !runByProposer {
		return fmt.Errorf("%w: location %q is deployed in another group", ErrIllegal, location)
	}
	if LockOf(m.s, t.GetFrom(), key) != nil {
		return fmt.Errorf("%w: a node is still working on item %q at location %q", ErrIllegal, key, location)
	}
	if was.GetMessageId() != t.GetFate().GetMessageId() || !isUnfinished(was) {
		return fmt.Errorf("%w: item %q is not in flight or suspended at location %q", ErrIllegal, key, location)
	}
	return nil
}
