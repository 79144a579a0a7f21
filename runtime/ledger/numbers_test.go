package ledger

import (
	"fmt"
	"testing"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestPartsAreNumberedWithOneUpdate(t *testing.T) {
	f := newCounterFixture(t)
	n := &pb.Number{Port: "p", Counter: "c", Key: "acme"}
	parts := &pb.Parts{}
	var changes []*pb.FateChange
	for i := range uint32(5) {
		id := fmt.Sprint("part-", i)
		parts.Open = append(parts.Open, &pb.OpenPart{Index: i, Fate: &pb.Fate{State: pb.Fate_INTENDED, MessageId: id, Pending: []string{"p"}}})
		changes = append(changes, drawn("split", id, n))
		changes[i].GetDraw().Part = i + 1
	}
	split := &pb.Fate{State: pb.Fate_INTENDED}
	split.SetDetails(&pb.FateDetails{Parts: parts})
	f.m.setFate("in", "split", split)

	before := f.m.fateChanges
	f.m.recordEffects(&pb.Group{}, changes)
	if updates := f.m.fateChanges - before; updates != 1 {
		t.Errorf("the item was updated %d times", updates)
	}
	open := f.m.s.Locations["in"].Fates["split"].GetParts().GetOpen()
	for i, want := range []int64{6, 7, 8, 9, 0} {
		if got := FindNumber(open[i].Fate, n).GetValue(); got != want {
			t.Errorf("part %d: got %d, want %d", i+1, got, want)
		}
	}
}
