package exchange

import (
	"testing"
	"testing/synctest"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestResubmissionAfterDiscardIsDelivered(t *testing.T) {
	for name, early := range map[string]bool{"after the recall has failed": false, "before the source is asked": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, "one")
				w.noRecall = true
				w.refused("out")
				e, s := w.owner(map[string]PortPolicy{"out": {}})
				defer e.Close()
				e.Handle(s, offerOf("one", 3))
				waitIdle()
				w.mu.Lock()
				w.fail = nil
				w.mu.Unlock()
				if early {
					s.end() // the handler is restarting during the discard
				}
				w.command(e, pb.OrderItems_DISCARD, "", "one")
				waitIdle()
				if early {
					s = &source{w: w, e: e, done: make(chan struct{})}
					e.receivers.get("in").attach(s)
				}
				e.Handle(s, offerOf("one", 3))
				waitIdle()
				w.mu.Lock()
				defer w.mu.Unlock()
				if got := len(w.arrived["out"]); got != 1 {
					t.Errorf("%d messages arrived, want the new submission", got)
				}
			})
		})
	}
}
