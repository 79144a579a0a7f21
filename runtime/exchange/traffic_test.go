package exchange

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

type trafficTally struct {
	received, completed, sent, locationFailures, portFailures atomic.Int64
}

func (c *trafficTally) Received(string, int64)                    { c.received.Add(1) }
func (c *trafficTally) Completed(string, time.Duration)           { c.completed.Add(1) }
func (c *trafficTally) LocationFailed(string)                     { c.locationFailures.Add(1) }
func (c *trafficTally) MessageFailed(string)                      { c.locationFailures.Add(1) }
func (c *trafficTally) Sent(string, string, int64, time.Duration) { c.sent.Add(1) }
func (c *trafficTally) PortFailed(string)                         { c.portFailures.Add(1) }

func TestMessageCountsOnceAcrossRetriesAndOwners(t *testing.T) {
	for name, atLeastOnce := range map[string]bool{"exactly once": false, "at least once": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, c := newWorld(t, "one", "two"), &trafficTally{}
				w.traffic = c
				w.location = func(l *Location) { l.AtLeastOnce = atLeastOnce }
				for _, failure := range []error{errBusy, errBusy, nil} {
					w.fail = func(string, *Message) error { return failure }
					e, s := w.owner(map[string]PortPolicy{"a": retrying(1000), "b": retrying(1000)})
					s.list()
					time.Sleep(time.Minute)
					waitIdle()
					e.Close()
				}
				got := [4]int64{c.received.Load(), c.completed.Load(), c.sent.Load(), c.locationFailures.Load()}
				if want := [4]int64{2, 2, 4, 0}; got != want || c.portFailures.Load() == 0 {
					t.Errorf("received, completed, sent and location failures are %v, want %v; %d port failures", got, want, c.portFailures.Load())
				}
			})
		})
	}
}

func TestItemThatVanishesDuringAFailoverCountsAsOneFailure(t *testing.T) {
	refused := &AdapterError{Kind: adapterpb.Error_PERMANENT, Text: "no such mailbox"}
	for name, failure := range map[string]error{"while it waits": errBusy, "after its suspension": refused} {
		t.Run(name, func(t *testing.T) {
			race.Synctest(t, func(t *testing.T) {
				w, c := newWorld(t, "one"), &trafficTally{}
				w.traffic = c
				w.fail = func(string, *Message) error { return failure }
				policies := map[string]PortPolicy{"out": retrying(1000)}
				e, s := w.owner(policies)
				s.list()
				waitIdle()
				e.Close()

				delete(w.items, "one")
				e, s = w.owner(policies)
				defer e.Close()
				for range 3 {
					s.list()
					time.Sleep(intake.AbsentGrace)
					waitIdle()
				}
				if got := c.locationFailures.Load(); w.fate("one") != pb.Fate_SUSPENDED || got != 1 {
					t.Errorf("the item is %v with %d failures, want it suspended with 1", w.fate("one"), got)
				}
			})
		})
	}
}
