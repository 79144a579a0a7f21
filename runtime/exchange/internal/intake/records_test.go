package intake

import (
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/internal/recordid"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// offerVersions offers messages whose record is the last letter of their key.
func (s *simulation) offerVersions(keys ...string) {
	for _, key := range keys {
		s.source = append(s.source, key)
		s.offered(&adapterpb.Offer{Item: &adapterpb.Item{Key: key, Record: key[len(key)-1:]}, Widens: true})
		s.perform()
	}
}

func (s *simulation) finish(key string, o items.Outcome) {
	s.running = slices.DeleteFunc(s.running, func(other string) bool { return other == key })
	s.Finished(key, o)
	s.perform()
}

func (s *simulation) wantRunning(want ...string) {
	s.t.Helper()
	s.perform()
	if !slices.Equal(s.running, want) {
		s.t.Fatalf("%v are running, want %v", s.running, want)
	}
}

func (s *simulation) tickFor(d time.Duration) {
	for range d / TickInterval {
		s.now = s.now.Add(TickInterval)
		s.Tick(false)
		s.perform()
	}
}

var acknowledged = items.Outcome{Delivered: true, Confirmed: true}

func TestWaitingVersionsWidenTheWindowAndKeepTheirPosition(t *testing.T) {
	s := newSimulation(t, false)
	s.offerVersions("1a", "2a", "3a", "2a", "1b", "1c")
	s.wantRunning("1a", "1b")
	if got := s.window.extraOffers(); got != 2 {
		t.Errorf("%d extra offers, want 2", got)
	}
	s.finish("1a", acknowledged)
	s.wantRunning("1b", "2a")
}

func TestNextVersionDoesNotWaitForAnAcknowledgment(t *testing.T) {
	s := newSimulation(t, false)
	s.offerVersions("1a", "2a")
	s.SetFate("1a", &pb.Fate{State: pb.Fate_DELIVERED}, false)
	s.wantRunning("1a", "2a")
}

func TestReturnedVersionKeepsItsPlaceForALimitedTime(t *testing.T) {
	for _, o := range []items.Outcome{{}, {Delivered: true}} {
		s := newSimulation(t, false)
		s.offerVersions("1a", "2a")
		s.finish("1a", o)
		s.tickFor(returnGrace - TickInterval)
		s.offerVersions("1a")
		s.wantRunning("1a")

		s.finish("1a", o)
		s.tickFor(returnGrace + TickInterval)
		s.wantRunning() // another consumer may have both
		s.offerVersions("2a")
		s.wantRunning("2a")
	}
}

func TestReclaimedVersionsWithoutIDsLeaveNoPlaces(t *testing.T) {
	key := func(n string) string { return "once:0199a0b0-0000-7000-8000-00000000000" + n + "#" + n + "a" }
	s := newSimulation(t, false)
	s.offerVersions(key("1"), key("2"), key("3"))
	s.redeliveries.reclaimed(key("2"))
	s.finish(key("1"), acknowledged)
	s.wantRunning()
	s.offerVersions(key("4"))
	s.wantRunning(key("4"))
}

func TestVersionWaitsForOneThatAnotherNodeHasLocked(t *testing.T) {
	s := newSimulation(t, false)
	views := map[string]ItemView{"1a": {Unavailable: true}}
	s.cfg.View = func(key string) ItemView { return views[key] }
	s.offerVersions("1a", "2a")
	s.tickFor(time.Hour)
	if s.Sharing.isLocking("2a") {
		t.Fatal("the newer version did not wait")
	}
	views["1a"] = ItemView{Fate: &pb.Fate{State: pb.Fate_SETTLED}}
	s.tickFor(TickInterval)
	if !s.Sharing.isLocking("2a") {
		t.Error("the newer version did not start")
	}
}

func TestSuspendedVersionHoldsItsRecordUntilItIsResolved(t *testing.T) {
	suspended := &pb.Fate{State: pb.Fate_SUSPENDED, MessageId: "1"}
	suspended.SetDetails(&pb.FateDetails{OrderKey: items.OrderKey("", recordid.Of("a"))})
	for _, inherited := range []bool{false, true} {
		s := newSimulation(t, false)
		s.cfg.Hold = true
		if !inherited {
			s.offerVersions("1a")
		}
		s.SetFate("1a", suspended, false)
		if !inherited {
			s.finish("1a", items.Outcome{Confirmed: true})
		}
		s.offerVersions("2a", "1b")
		s.tickFor(2 * returnGrace)
		s.wantRunning("1b")

		s.SetFate("1a", &pb.Fate{State: pb.Fate_DISCARDED, MessageId: "1"}, false)
		s.wantRunning("1b", "2a")
	}
}
