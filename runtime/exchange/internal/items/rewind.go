package items

import (
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// PredatesRewind reports whether a message was picked up before the position of the consumer that now
// offers it was reset.
func PredatesRewind(f *pb.Fate, offered *adapterpb.Item) bool {
	pickedUp := f.GetIntendedAtMs()
	return pickedUp != 0 && pickedUp < offered.GetRewoundMs()
}
