package exchange

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// atEachBrokerLocation runs a test at each kind of location. offer offers the message "x".
func atEachBrokerLocation(t *testing.T, test func(w *world, e *Exchange, offer func(fresh bool))) {
	withEachBroker(t, func(b anonymousBroker) {
		test(b.w, b.e, func(fresh bool) {
			b.offer("x", "order", fresh)
			waitIdle()
		})
	})
}

func withEachBroker(t *testing.T, test func(anonymousBroker)) {
	for _, kind := range []string{"clustered", "ordered", "shared"} {
		t.Run(kind, func(t *testing.T) {
			race.Synctest(t, func(t *testing.T) {
				var b anonymousBroker
				if kind == "shared" {
					node := newSharedWorld(t).join("a", retrying(0))
					b = anonymousBroker{node.source, node}
				} else {
					w := newWorld(t)
					w.location = func(l *Location) { l.Ordered = kind == "ordered" }
					e, s := w.owner(map[string]PortPolicy{"out": retrying(0)})
					defer e.Close()
					b = brokerOf(s)
				}
				test(b)
			})
		})
	}
}

func (w *world) wantRepeats(arrivals, notices int) {
	w.t.Helper()
	w.wantAt("out", arrivals, 0)
	if got := w.events("delivery-inferred"); got != notices {
		w.t.Errorf("got %d notices about repeats, want %d", got, notices)
	}
}

func TestFreshCopyResumesASuspendedMessage(t *testing.T) {
	atEachBrokerLocation(t, func(w *world, _ *Exchange, offer func(bool)) {
		w.setFail(portRefuses)
		offer(true)
		offer(true) // fails again
		w.setFail(nil)
		offer(false)
		w.wantRepeats(0, 1)
		offer(true)
		w.put("x", "order") // the dead letter
		w.wantNoFates()
		w.wantRepeats(1, 1)
		if w.left() != 0 {
			w.t.Error("the dead letter was not removed")
		}
	})
}

func TestFreshCopyReplacesADiscardedMessage(t *testing.T) {
	atEachBrokerLocation(t, func(w *world, e *Exchange, offer func(bool)) {
		w.setFail(portRefuses)
		offer(true)
		w.setFail(nil)
		w.command(e, pb.OrderItems_DISCARD, "", "x")
		time.Sleep(2 * intake.TickInterval)
		offer(false)
		w.wantRepeats(0, 1)
		offer(true)
		w.wantNoFates()
		w.wantRepeats(1, 1)
	})
}

func TestFreshCopyOfADeliveredMessageIsReported(t *testing.T) {
	atEachBrokerLocation(t, func(w *world, _ *Exchange, offer func(bool)) {
		offer(true)
		offer(false)
		w.wantRepeats(1, 0)
		for range 3 {
			offer(true)
		}
		w.wantRepeats(1, 1)
	})
}

func TestFreshOfferAfterAFailedVerdictIsNoCopy(t *testing.T) {
	atEachBrokerLocation(t, func(w *world, _ *Exchange, offer func(bool)) {
		w.setFail(portRefuses)
		w.setSettleFails(true)
		offer(true)
		w.setFail(nil)
		offer(true)
		w.wantRepeats(0, 0)
	})
}

func TestFreshCopyDoesNotResumeAMessageInDoubt(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t)
		w.probe = func(string, *Message) adapterpb.Arrival { return adapterpb.Arrival_ARRIVAL_UNKNOWN }
		w.setFail(func(string, *Message) error { return ErrInterrupted })
		e, s := w.owner(map[string]PortPolicy{"out": {SuspendInDoubt: true}})
		defer e.Close()
		for range 2 {
			brokerOf(s).offer("x", "order", true)
			time.Sleep(time.Minute)
			w.setFail(nil)
		}
		w.wantRepeats(0, 1)
	})
}

func TestFreshCopyOfAPartlyDeliveredMessage(t *testing.T) {
	for discard, duplicates := range map[bool]int{false: 0, true: 1} {
		race.Synctest(t, func(t *testing.T) {
			w := newWorld(t)
			w.refused("b")
			e, s := w.owner(map[string]PortPolicy{"a": {}, "b": {}})
			defer e.Close()
			brokerOf(s).offer("x", "order", true)
			waitIdle()
			w.setFail(nil)
			if discard {
				w.command(e, pb.OrderItems_DISCARD, "", "x")
				waitIdle()
			}
			brokerOf(s).offer("x", "order", true)
			w.wantNoFates()
			w.wantAt("a", 1+duplicates, duplicates)
			w.wantAt("b", 1, 0)
		})
	}
}

func TestFreshCopyOfAMessageDiscardedInDoubtIsReported(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t)
		w.probe = func(string, *Message) adapterpb.Arrival { return adapterpb.Arrival_ARRIVAL_UNKNOWN }
		w.setFail(func(string, *Message) error { return ErrInterrupted })
		e, s := w.owner(map[string]PortPolicy{"out": {SuspendInDoubt: true}})
		defer e.Close()
		brokerOf(s).offer("x", "order", true)
		time.Sleep(time.Minute)
		w.setFail(nil)
		w.command(e, pb.OrderItems_DISCARD, "", "x")
		waitIdle()
		brokerOf(s).offer("x", "order", true)
		w.wantNoFates()
		w.wantAt("out", 1, 1)
	})
}

func TestDeadLetterThatIsMovedBackIsDeliveredOnce(t *testing.T) {
	atEachBrokerLocation(t, func(w *world, _ *Exchange, offer func(bool)) {
		w.setFail(portRefuses)
		offer(true)
		w.setFail(nil)
		offer(true) // a recall finds no dead letter
		w.wantNoFates()
		w.wantRepeats(1, 0)
	})
}
