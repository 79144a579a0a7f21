package ledger

import (
	"fmt"
	"slices"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// VersionOfReplace is the first version in which an operator can replace a suspended message.
const VersionOfReplace = 7

// EventReplaced is the kind of the event that records a replacement.
const EventReplaced = "message-replaced"

// replaceItem closes a suspended item and opens its replacement in one entry, so that exactly one of
// them can be delivered at any time. As with resumeOrDiscard, the owner sees the change in its replica.
func (m *Machine) replaceItem(r *pb.ReplaceItem) error {
	if m.s.Version < VersionOfReplace {
		return fmt.Errorf("%w: replacing a message", ErrUnknown)
	}
	ref := r.GetOriginal()
	record := ref.GetLocation()
	fates := m.s.Locations[record].GetFates()
	now := fates[ref.GetKey()]
	id := r.GetFate().GetMessageId()
	suspended := now.GetState() == pb.Fate_SUSPENDED && now.GetMessageId() == ref.GetMessageId()
	unchanged := now.GetSuspensions() == r.GetSuspensions() && slices.Equal(now.GetDelivered(), r.GetDelivered())
	switch {
	case id == "":
		return fmt.Errorf("%w: a replacement needs a message ID", ErrIllegal)
	case fates[r.GetKey()] != nil:
		return nil // a repeated proposal
	case m.live(r.GetIncarnation()) == nil, m.former(record):
		return fmt.Errorf("%w: the node no longer runs the location", ErrIllegal)
	case !suspended || !unchanged:
		return fmt.Errorf("%w: the message was resumed, discarded or replaced in the meantime", ErrIllegal)
	}
	next := clone(r.GetFate())
	next.Epoch = now.GetEpoch()
	if g := m.s.Groups[m.s.Holders[m.locationOf(record)]]; g != nil {
		next.Epoch = g.Epoch // an earlier epoch would show the message as in doubt
	}
	next.IntendedAtMs = m.at
	m.setFate(record, r.GetKey(), next)
	m.setFate(record, ref.GetKey(), replaced(now, id))
	m.itemEvent(&pb.Event{Kind: EventReplaced, Subject: aboutMessage(m.locationOf(record), ref.GetMessageId()), GapMs: -1,
		Text: fmt.Sprintf("location %s, message %s (SHA-256 %x): replaced by message %s (SHA-256 %x)",
			m.locationOf(record), ref.GetMessageId(), r.GetOriginalSha256(), id, r.GetSha256())})
	return nil
}

// replaced returns the fate of a suspended item whose place another message takes.
func replaced(now *pb.Fate, by string) *pb.Fate {
	next := discarded(now)
	// A sender that repeats the request must not be told to submit it again.
	changeRequest(next, func(k *pb.RequestKey) { k.Discarded = false })
	changeDetails(next, func(d *pb.FateDetails) {
		d.Correction = &pb.Correction{Replaces: d.GetCorrection().GetReplaces(), ReplacedBy: by}
	})
	return next
}
