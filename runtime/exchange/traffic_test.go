package exchange

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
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
