package intake

import (
	"fmt"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestParkedItemsAlternateWithABacklog(t *testing.T) {
	for _, ordered := range []bool{false, true} {
		s := newSimulation(t, ordered)
		add := func(port string) {
			for range 50 {
				s.source = append(s.source, fmt.Sprintf("%d/%s/0", len(s.source), port))
			}
		}
		s.closed["late"] = true
		add("late")
		s.checkProgress()
		add("ok")
		s.list()
		clear(s.closed)
		s.Queues.Recheck()
		s.perform()

		delivered := map[string]int{}
		for delivered["late"]+delivered["ok"] < 20 {
			key := s.running[0]
			wasLoaded := s.tickets[key] != nil
			for slices.Contains(s.running, key) {
				if !s.advance(key) {
					t.Fatalf("%s waits although its port is open", key)
				}
			}
			if !wasLoaded {
				delivered[field(key, 1)]++
			}
		}
		if delivered["late"] != 10 || delivered["ok"] != 10 {
			t.Errorf("ordered=%v: delivered %v, want 10 for each port", ordered, delivered)
		}
	}
}

func TestWaitingFollowerDoesNotOvertake(t *testing.T) {
	s := newSimulation(t, true)
	s.cfg.Lane = nil
	s.cfg.ReadsAhead = true
	s.ahead.smooth = true
	s.Parking.rereadable = true
	s.closed["out"] = true
	listing := &adapterpb.Listing{Final: true}
	for _, key := range []string{"1", "2", "3"} {
		listing.Items = append(listing.Items, &adapterpb.Item{Key: key, Context: samePath})
	}
	s.listed(listing)
	s.Ready()

	s.SetFate("3", &pb.Fate{State: pb.Fate_INTENDED}, false)
	s.wait("1", "out", &ports.Attempts{}, oneSend{})
	s.wait("3", "out", &ports.Attempts{}, oneSend{large: true})
	s.Ready()
	clear(s.closed)
	s.Queues.EndSend(s.tickets["3"])
	s.Queues.EndSend(s.tickets["1"])
	s.Finished("3", items.Outcome{})
	s.Finished("2", items.Outcome{})
	s.Finished("1", items.Outcome{Delivered: true})
	s.Ready()
	if !s.flights.has("2") {
		t.Errorf("in flight: %v, want item 2", s.flights.byKey)
	}
}

func TestEndedDeliveryReturnsItsTurnAtThePort(t *testing.T) {
	s := newSimulation(t, false)
	s.cfg.Turn = func(string, *ports.Attempts) ports.Turn { return ports.Turn{Trial: true} }
	s.source = []string{"a", "b"}
	s.list()
	s.perform()
	for _, key := range s.source {
		s.wait(key, "out", &ports.Attempts{}, oneSend{})
		s.perform()
	}
	s.Finished("a", items.Outcome{}) // resumed for the trial, but ended before its attempt
	s.perform()
	if s.idle["b"] {
		t.Error("the next message did not get the trial")
	}
}
