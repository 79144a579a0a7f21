package exchange

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// The world's ports always answer from their first destination.
var (
	firstDestination = ledger.Destination{ID: 1, FirstOf: []string{"out"}}
	laterDestination = ledger.Destination{ID: 2}
)

func TestDeliveryRecordsRespondingDestination(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.kept = true
		ownerIsAhead := map[string]PortPolicy{"out": {Destination: laterDestination}}
		w.term(0, ownerIsAhead)
		w.kept = false
		w.term(0, ownerIsAhead)
		if w.left() != 1 || !strings.Contains(w.reason("one"), "delivered to an earlier destination") {
			t.Errorf("%d items are at the source, reason %q; want the item suspended", w.left(), w.reason("one"))
		}
	})
}

func TestDestinationChangeAffectsOnlyWaitingMessages(t *testing.T) {
	e := &Exchange{sendPorts: ports.NewSet(map[string]PortPolicy{"out": {Destination: laterDestination}, "slow": {}})}
	for age, want := range map[time.Duration]bool{0: false, time.Hour: true} {
		f := &pb.Fate{Delivered: []string{"out", "slow"}, IntendedAtMs: time.Now().Add(-age).UnixMilli()}
		if got := e.sendPorts.DestinationChanged(f); got != want {
			t.Errorf("intended %v ago: got %t, want %t", age, got, want)
		}
	}
}

func TestItemIsTakenOverFromAnotherLocation(t *testing.T) {
	staged := &pb.Fate{State: pb.Fate_INTENDED, Pending: []string{"out"}}
	staged.SetDetails(&pb.FateDetails{Progress: []*pb.Progress{{Port: "out", State: pb.Progress_STAGED}}})
	unsent := &pb.Fate{State: pb.Fate_SUSPENDED, Pending: []string{"out"}}
	unsent.SetDetails(&pb.FateDetails{Progress: []*pb.Progress{{Port: "out", State: pb.Progress_UNSENT}}})
	otherContent := &pb.Fate{State: pb.Fate_DELIVERED, Delivered: []string{"out"}}
	otherContent.SetDetails(&pb.FateDetails{Content: 1})
	for name, c := range map[string]struct {
		was                  *pb.Fate
		otherFolder, stopped bool
		sends                int
		want                 pb.Fate_State
	}{
		"delivered":             {was: &pb.Fate{State: pb.Fate_DELIVERED, Delivered: []string{"out"}}, want: pb.Fate_DELIVERED},
		"delivered elsewhere":   {was: &pb.Fate{State: pb.Fate_DELIVERED, Delivered: []string{"other"}}, sends: 1, want: pb.Fate_DELIVERED},
		"other content":         {was: otherContent, sends: 1, want: pb.Fate_DELIVERED},
		"other folder, no hash": {was: &pb.Fate{State: pb.Fate_DELIVERED, Delivered: []string{"out"}}, otherFolder: true, want: pb.Fate_SUSPENDED},
		"in flight":             {was: staged, want: pb.Fate_UNKNOWN},
		"abandoned in doubt":    {was: staged, stopped: true, want: pb.Fate_SUSPENDED},
		"suspended unsent":      {was: unsent, sends: 1, want: pb.Fate_DELIVERED},
		"discarded":             {was: &pb.Fate{State: pb.Fate_DISCARDED}, want: pb.Fate_SUSPENDED},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, "one")
				w.kept = true
				w.machine.State().Locations["old"] = &pb.Location{Fates: map[string]*pb.Fate{"one": c.was}}
				w.location = func(l *Location) {
					l.Succession = Succession{From: []ledger.Predecessor{{Record: "old", Location: "old", SameFolder: !c.otherFolder}}, Until: time.Now()}
					if !c.stopped {
						l.Succession.Until = time.Now().Add(time.Minute)
					}
				}
				w.term(0, map[string]PortPolicy{"out": {Destination: firstDestination}})
				if got := len(w.arrivals("out")); got != c.sends || w.fate("one") != c.want {
					t.Errorf("sent %d times and %v (%s), want %d and %v", got, w.fate("one"), w.reason("one"), c.sends, c.want)
				}
				if got := w.outcomes(); c.want == pb.Fate_DELIVERED && !slices.Equal(got, []string{"one delivered; out: delivered"}) {
					t.Errorf("the outcomes are %q", got)
				}
				if got := w.kinds(); c.want == pb.Fate_UNKNOWN && len(got) > 0 {
					t.Errorf("a message without a fate has the steps %q", got)
				}
			})
		})
	}
}
