package items

import (
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/oncekey"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// An original is an earlier item that a broker's message without an ID may repeat.
// intake/redeliveries.go explains the scheme.

// IsOrphan reports whether an item that is not in flight can never be finished, because its broker
// redelivers it under another key. An item that was suspended keeps its key in its dead letter.
func IsOrphan(key string, f *pb.Fate) bool {
	unfinished := f.GetState() == pb.Fate_INTENDED || f.GetState() == pb.Fate_DELIVERED
	return unfinished && f.GetSuspensions() == 0 && oncekey.Is(key)
}

// MayHaveArrived reports whether any destination may have an original.
func MayHaveArrived(original *pb.Fate) bool {
	return IsPartlySent(original) || original.GetGap() != pb.FateDetails_NONE
}

// MayHaveReached reports whether a port's destination may have an original. A port that the fate does
// not mention counts too, because it may have been renamed or have a backup port.
func MayHaveReached(original *pb.Fate, port string) bool {
	if original.GetGap() != pb.FateDetails_NONE {
		return true
	}
	pending := slices.Contains(original.GetPending(), port)
	unsent := pending && original.ProgressAt(port).IsUnsent()
	if unsent && !original.GetParts().IsSplit() {
		return false
	}
	return IsPartlySent(original)
}

// Covers reports whether a redelivery's fate makes that of its original unnecessary: the redelivery is
// finished or suspended, or has arrived at every port that may have the original.
func Covers(redelivery, original *pb.Fate) bool {
	if redelivery.GetState() != pb.Fate_INTENDED {
		return redelivery != nil
	}
	if original.GetParts().IsSplit() {
		return false
	}
	return !slices.ContainsFunc(slices.Concat(original.GetDelivered(), original.GetPending()), func(port string) bool {
		return MayHaveReached(original, port) && !slices.Contains(redelivery.GetDelivered(), port)
	})
}

// OriginalsOfPart narrows the originals of a split item to one of its parts. A finished part has no fate
// of its own, so that of its item stands for it.
func OriginalsOfPart(originals []*pb.Fate, index uint32) (fates []*pb.Fate) {
	for _, f := range originals {
		parts := f.GetParts()
		open := slices.IndexFunc(parts.GetOpen(), func(p *pb.OpenPart) bool { return p.GetIndex() == index })
		switch {
		case !parts.IsSplit(), f.GetGap() != pb.FateDetails_NONE:
			fates = append(fates, f)
		case open >= 0:
			fates = append(fates, parts.GetOpen()[open].GetFate())
		case index < parts.GetNext():
			fates = append(fates, f)
		}
	}
	return fates
}

// OriginalsOfResult narrows the originals of a message to the result of one port.
func OriginalsOfResult(originals []*pb.Fate, port string) (fates []*pb.Fate) {
	for _, f := range originals {
		if slices.Contains(f.GetPending(), port) && f.GetGap() == pb.FateDetails_NONE {
			f = f.ProgressAt(port).GetResult().GetFate()
		}
		if f != nil {
			fates = append(fates, f)
		}
	}
	return fates
}
