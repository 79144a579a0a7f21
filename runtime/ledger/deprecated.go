package ledger

import (
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Remains is the former name of [OfflineState].
//
// Deprecated: Use [OfflineState].
type Remains = OfflineState

// ErrNoRemains is the former name of [ErrNoLedger].
//
// Deprecated: Use [ErrNoLedger].
var ErrNoRemains = ErrNoLedger

// ErrUnclear is the former name of [ErrIndeterminate].
//
// Deprecated: Use [ErrIndeterminate].
var ErrUnclear = ErrIndeterminate

// ErrGivenUp is the former name of [ErrClusterReplaced].
//
// Deprecated: Use [ErrClusterReplaced].
var ErrGivenUp = ErrClusterReplaced

// CertainlyOver is the former name of [ExpiryWait].
//
// Deprecated: Use [ExpiryWait].
func CertainlyOver(lease time.Duration) time.Duration { return ExpiryWait(lease) }

// CopyNumbers returns an owner's fate of an item with the numbers that draws have stored in the replica's
// fate. It also returns those numbers, by Draw.Part.
//
// Deprecated: Use [Drawn] and [WithDrawn].
func CopyNumbers(own, replica *pb.Fate, draws []*pb.Draw) (*pb.Fate, map[uint32][]*pb.Number) {
	drawn := Drawn(replica, draws)
	byPart := map[uint32][]*pb.Number{}
	for _, d := range draws {
		byPart[d.Part] = drawn[d.MessageId]
	}
	return WithDrawn(own, drawn), byPart
}
