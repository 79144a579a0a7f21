package view

import (
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

func threeParts() *pb.Parts {
	return &pb.Parts{Digest: []byte{1}, Count: 3, Next: 3, Open: []*pb.OpenPart{
		{Index: 1, Fate: &pb.Fate{State: pb.Fate_SUSPENDED, Pending: []string{"bank"}, Reason: "refused"}},
		{Index: 2, Fate: &pb.Fate{State: pb.Fate_INTENDED, Pending: []string{"bank", "archive"}}},
	}}
}

func TestUndeliveredPartIsNotShownAsSettled(t *testing.T) {
	for _, test := range []struct {
		item          string // empty: no longer in the ledger
		index         int
		history, want string
	}{
		{api.MessageInFlight, 0, tracking.StateIntended, api.MessageSettled},
		{api.MessageInFlight, 1, tracking.StateSuspended, api.MessageSuspended},
		{api.MessageInFlight, 2, tracking.StateIntended, api.MessageInFlight},
		{api.MessageInDoubt, 2, tracking.StateIntended, api.MessageInDoubt},
		{api.MessageDiscarded, 1, tracking.StateSuspended, api.MessageDiscarded},
		{api.MessageSettled, 2, tracking.StateIntended, api.MessageDiscarded},
		{"", 1, tracking.StateSuspended, api.MessageDiscarded},
	} {
		var item splitItem
		if test.item != "" {
			item = splitItem{api.Message{ID: "item", State: test.item}, threeParts()}
		}
		m := api.Message{}
		if item.describePart(&m, test.index, test.history); m.State != test.want {
			t.Errorf("%+v: got %s", test, m.State)
		}
	}
}

func TestSplitItemShowsThePortsOfItsParts(t *testing.T) {
	var m api.Message
	f := &pb.Fate{}
	f.SetDetails(&pb.FateDetails{Parts: threeParts()})
	if addParts(&m, f); !slices.Equal(m.Pending, []string{"bank", "archive"}) || m.Reason != "1 of 3 parts are finished" {
		t.Errorf("pending %v, reason %q", m.Pending, m.Reason)
	}
}
