package intake

import (
	"slices"
	"testing"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestSkippedItemsAreNeitherDeliveredNorSettled(t *testing.T) {
	s := newSimulation(t, false)
	for _, item := range []SourceItem{{Key: "a/out/file"}, {Key: "mail/out", Unopened: true}, {Key: "whole/out", Unopened: true}} {
		s.ApplyCommitted(&pb.FateChange{Key: item.FateKey(), Change: &pb.FateChange_Adopt{Adopt: &pb.Adopt{MessageId: item.Key, Skipped: true}}})
	}
	// The source no longer keeps its items, and has opened the containers.
	s.source = []string{"a/out/file", "mail/out/1", "mail/out/2", "whole/out", "new/out/1"}
	s.list()
	s.list()
	s.perform()
	if !slices.Equal(s.running, []string{"new/out/1"}) {
		t.Errorf("started %v, want only the new item", s.running)
	}
	if changes := s.Absent(s.now.Add(2 * AbsentGrace)); len(changes) > 0 {
		t.Errorf("listed items lose their fates: %v", changes)
	}
	if left := s.Fates.Unskipped([]SourceItem{{Key: "mail/out/1"}, {Key: "mail/out", Unopened: true}}); len(left) > 0 {
		t.Errorf("the next owner would count %v again", left)
	}
}
