package items

import (
	"slices"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Action is the next step for a listed or offered item.
type Action int

// The actions.
const (
	NoAction     Action = iota // the item is suspended, kept at its source, or just settled
	DeliverNew                 // the item has no fate yet
	DeliverRest                // the intent is committed, but some ports do not have the message yet
	SettleItem                 // delivered or discarded, and still at the source
	RefuseItem                 // suspended: the broker must set the message aside
	ConfirmItem                // redelivered after it was settled: acknowledge it again
	CheckRemoval               // listed after it was settled
	DeferItem                  // a request whose key is just being forgotten: its sender must repeat it
	DeliverAgain               // a replay, or a mutable item or a file that has returned to its source: its fate is that of an earlier message
	ReplaceItem                // sent again after it was discarded: it becomes a new message
)

// Sends reports whether the action sends the item to its ports.
func (a Action) Sends() bool {
	return a == DeliverNew || a == DeliverRest || a == DeliverAgain || a == ReplaceItem
}

// ActionFor chooses an item's next step from its fate.
func ActionFor(f *pb.Fate, staysAtSource, pushed bool) Action {
	switch f.GetState() {
	case pb.Fate_UNKNOWN:
		return DeliverNew
	case pb.Fate_INTENDED:
		return DeliverRest
	case pb.Fate_DELIVERED, pb.Fate_DISCARDED:
		if staysAtSource && !HasReceipts(f) {
			return NoAction
		}
		return SettleItem
	case pb.Fate_SUSPENDED:
		if pushed {
			return RefuseItem
		}
	case pb.Fate_SETTLED:
		if pushed {
			return ConfirmItem
		}
	}
	return NoAction
}

// HasReceipts reports whether a destination may still have temporary files of the message.
func HasReceipts(f *pb.Fate) bool {
	return slices.ContainsFunc(f.GetProgress(), func(p *pb.Progress) bool { return p.GetReceipt() != "" })
}

// IsPartlySent reports whether any port may have the item or a part of it.
func IsPartlySent(f *pb.Fate) bool {
	if len(f.GetDelivered()) > 0 || !f.IsUnsent() {
		return true
	}
	partsUnknown := f.GetGap() != pb.FateDetails_NONE && f.GetParts().IsSplit()
	return partsUnknown || f.GetRequest().GetMaybeSent()
}

// IsInDoubt reports whether a port that has not confirmed the item, or one of its parts, may have it.
func IsInDoubt(f *pb.Fate) bool {
	if f.GetGap() != pb.FateDetails_NONE || f.GetRequest().GetMaybeSent() {
		return true
	}
	return f.HasUnconfirmedSend()
}

// IsSetAside reports whether an item has been suspended, and its broker has confirmed that. The broker
// then has no reason to deliver it again, except as a recalled dead letter.
func IsSetAside(f *pb.Fate) bool { return f.GetSuspensions() > 0 && !f.IsOutstanding() }

// IsMovable reports whether a fate is unfinished and its content is at the source.
func IsMovable(f *pb.Fate) bool {
	return (f.GetState() == pb.Fate_INTENDED || f.GetState() == pb.Fate_SUSPENDED) && f.GetKeptOn() == "" && !HasOpenChain(f)
}

// HasOpenChain reports whether a chain of the item or of one of its parts has had an effect, and is unfinished.
func HasOpenChain(item *pb.Fate) bool {
	for f := range item.Tree() {
		for _, port := range f.GetPending() {
			if IsChainOpenAt(f, port) {
				return true
			}
		}
	}
	return false
}

// IsChainOpenAt reports whether a pending port has completed a call, or some port may have its result.
// No other port can take its place then.
func IsChainOpenAt(f *pb.Fate, port string) bool {
	p := f.ProgressAt(port)
	return p.GetState() == pb.Progress_ANSWERED || IsPartlySent(p.GetResult().GetFate())
}

// MissingResponses returns the message IDs of the stored responses for whose lack an item was suspended.
func MissingResponses(item *pb.Fate) (ids []string) {
	for f := range item.Tree() {
		for _, r := range f.Results() {
			if r.GetMissing() {
				ids = append(ids, r.GetMessageId())
			}
		}
	}
	return ids
}

// HasNegativeReply reports whether the reply_from port has given a request a final negative answer.
func HasNegativeReply(f *pb.Fate) bool { return f.GetRequest().GetReply().GetNegative() }

// MayHaveEffect reports whether some destination may process a request that has failed.
func MayHaveEffect(f *pb.Fate) bool {
	if key := f.GetRequest(); key.GetReply().GetNegative() { // its port counts as delivered
		return key.GetReply().GetMaybeProcessed() || key.GetMaybeSent() || len(f.GetDelivered())+len(f.GetPending()) > 1
	}
	return IsPartlySent(f)
}

// IsCorrectable reports whether a request was refused without any effect, so that its sender may use the
// key for other content.
func IsCorrectable(f *pb.Fate) bool { return HasNegativeReply(f) && !MayHaveEffect(f) }

// IsEarly reports whether an item has an intent only because it was prepared before its turn. Like an
// item that has not been picked up, it may be withdrawn and gets the routes of its turn.
func IsEarly(f *pb.Fate) bool {
	allPending := len(f.GetPending()) > 0 && len(f.GetDelivered()) == 0
	setAside := f.GetSuspensions() > 0 || f.GetKeptOn() != ""
	if !allPending || setAside {
		return false
	}
	return f.IsUnsent() && !slices.ContainsFunc(f.GetProgress(), func(p *pb.Progress) bool { return !p.GetEarly() })
}
