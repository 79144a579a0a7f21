package intake

import (
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestDoubtEndsWithTheBacklog(t *testing.T) {
	s := newSimulation(t, false)
	s.Gap.restored = s.now
	s.Gap.SetStopped(s.now)
	for _, poll := range []struct {
		key                      string
		more, truncated, inDoubt bool
	}{
		{key: "first page", more: true, inDoubt: true},
		{key: "second page", truncated: true, inDoubt: true},
		{key: "last page", inDoubt: true},
		{key: "later"},
	} {
		item := &adapterpb.Item{Key: poll.key}
		s.listed(&adapterpb.Listing{Items: []*adapterpb.Item{item}, Final: true, More: poll.more, Truncated: poll.truncated})
		inDoubt, caughtUp := s.Gap.covers(items.Candidate{Item: item}), s.Gap.CaughtUp()
		if inDoubt != poll.inDoubt || caughtUp == poll.inDoubt {
			t.Errorf("%s: in doubt: %t, caught up: %t", poll.key, inDoubt, caughtUp)
		}
		s.SetFate(poll.key, &pb.Fate{State: pb.Fate_DELIVERED}, false)
	}
}

func TestOldFilesOnALateMountAreInDoubt(t *testing.T) {
	s := newSimulation(t, false)
	s.Gap.restored = s.now
	s.Gap.SetStopped(s.now)
	s.listed(&adapterpb.Listing{Final: true})
	if s.Gap.CaughtUp() {
		t.Error("an empty listing ended the doubt")
	}
	for offset, want := range map[time.Duration]bool{-time.Second: true, time.Second: false} {
		item := &adapterpb.Item{Key: "file", ArrivedNs: s.now.Add(offset).UnixNano()}
		if got := s.Gap.covers(items.Candidate{Item: item}); got != want {
			t.Errorf("%v after the stop: in doubt: %t", offset, got)
		}
	}
	s.now = s.now.Add(lateItemWait)
	if !s.Gap.CaughtUp() {
		t.Error("the doubt does not end")
	}
}

func TestOnlyOldRedeliveriesAreInDoubt(t *testing.T) {
	s := newSimulation(t, false)
	s.Gap.SetStopped(s.now)
	later := s.now.Add(time.Second).UnixNano()
	for name, c := range map[string]struct {
		item           *adapterpb.Item
		fresh, inDoubt bool
	}{
		"redelivered":    {item: &adapterpb.Item{}, inDoubt: true},
		"first delivery": {item: &adapterpb.Item{}, fresh: true},
		"arrived later":  {item: &adapterpb.Item{ArrivedNs: later}},
		"in the backup":  {item: &adapterpb.Item{ArrivedNs: later, Restored: true}, inDoubt: true},
	} {
		if got := s.Gap.covers(items.Candidate{Item: c.item, Kind: items.Pushed, Fresh: c.fresh}); got != c.inDoubt {
			t.Errorf("%s: in doubt: %t", name, got)
		}
	}
}

func TestRestoredMessageIsSuspendedUntilItsBrokerOffersIt(t *testing.T) {
	s := newSimulation(t, false)
	fate := &pb.Fate{State: pb.Fate_INTENDED, MessageId: "id", Pending: []string{"out"}}
	fate.SetDetails(&pb.FateDetails{Gap: pb.FateDetails_IN_DOUBT})
	s.SetFate("key", fate, true)
	if changes := s.Absent(s.now); len(changes) > 0 {
		t.Fatalf("the broker had no time to offer the message: %v", changes)
	}
	s.now = s.now.Add(goneWait)
	changes := s.Absent(s.now)
	if len(changes) != 1 || changes[0].GetSuspend() == nil {
		t.Fatalf("got %v, want a suspension", changes)
	}
	s.ApplyCommitted(changes[0])
	s.offered(&adapterpb.Offer{Item: &adapterpb.Item{Key: "key"}})
	isResume := func(e Effect) bool {
		_, is := e.(ResumeRepeated)
		return is
	}
	if !slices.ContainsFunc(s.Ready(), isResume) {
		t.Error("a late offer does not resume the message")
	}
}
