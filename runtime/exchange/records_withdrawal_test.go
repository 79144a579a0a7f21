package exchange

import (
	"fmt"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// cutWorld is a recordWorld whose port cannot tell node-b what became of a1.
type cutWorld struct {
	*recordWorld
	refusals int           // how many more aborts fail
	held     chan struct{} // if set, aborts wait until it is closed
}

// withCutPublish moves the location to node-b after node-a has lost its port while publishing a1. a2 has
// replaced a1 at the source, so only node-a has the content.
func withCutPublish(t *testing.T, arrives bool, refusals int, test func(w *cutWorld)) {
	t.Helper()
	race.Synctest(t, func(t *testing.T) {
		w := &cutWorld{recordWorld: &recordWorld{world: newStagingWorld(t)}, refusals: refusals}
		cut, moved := false, false
		w.folder.around = func(r Request, content string) (Reply, error) {
			if moved && r.Op == OpAbort {
				w.delayAbort()
			}
			switch {
			case moved && r.Op == OpAbort && w.refusals > 0:
				w.refusals--
				return Reply{}, errTryLater
			case moved, !cut && r.Op != OpPublish:
				return w.folder.apply(r, content)
			case !cut && arrives:
				_, _ = w.folder.apply(r, content) // the answer is lost
			}
			cut = true
			return Reply{}, errTryLater
		}
		w.moveTo("node-a")
		defer func() { w.e.Close() }()
		w.write("a1")
		w.write("a2")
		w.poll(60)
		w.moveTo("node-b")
		w.mu.Lock()
		moved = true
		w.mu.Unlock()
		test(w)
	})
}

// delayAbort lets the owner do other work during an abort. The caller holds w.mu.
func (w *cutWorld) delayAbort() {
	held := w.held
	w.mu.Unlock()
	defer w.mu.Lock()
	time.Sleep(time.Second) // simulated latency, on synctest's clock
	if held != nil {
		<-held
	}
}

func (w *cutWorld) answerAborts() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.refusals = 0
}

// holdAborts makes aborts succeed, but only once answer is called.
func (w *cutWorld) holdAborts() (answer func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.refusals = 0
	w.held = make(chan struct{})
	return func() { close(w.held) }
}

func (w *cutWorld) fateOf(key string) *pb.Fate {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.machine.State().GetLocations()["in"].GetFates()[key]
}

func (w *cutWorld) wantFinished(key string) {
	w.t.Helper()
	if f := w.fateOf(key); f != nil && f.GetState() != pb.Fate_SETTLED {
		w.t.Errorf("%s has arrived, but is %v: %s", key, f.GetState(), f.GetReason())
	}
}

func TestVersionOnAFormerOwnerIsFinishedIfItHasArrived(t *testing.T) {
	for _, refusals := range []int{0, 1, 2, 10} {
		t.Run(fmt.Sprint(refusals, " refusals"), func(t *testing.T) {
			withCutPublish(t, true, refusals, func(w *cutWorld) {
				w.poll(90)
				w.wantArrivals("a1", "a2")
				w.wantFinished("a1")
				if n := w.events("item-suspended"); refusals == 0 && n > 0 {
					t.Errorf("%d suspensions, although the port answered at once", n)
				}
				w.moveTo("node-a")
				w.poll(20)
				w.wantArrivals("a1", "a2")
			})
		})
	}
}

func TestOvertakenVersionIsFinishedByTheOwnerThatGetsAnAnswer(t *testing.T) {
	for _, node := range []string{"node-a", "node-c"} {
		t.Run(node, func(t *testing.T) {
			withCutPublish(t, true, 1000, func(w *cutWorld) {
				w.poll(20)
				w.wantOvertaken("a1", true)
				w.moveTo(node)
				w.answerAborts()
				w.poll(30)
				w.wantArrivals("a1", "a2")
				w.wantFinished("a1")
				if node == "node-a" {
					w.keepsNothing("at the end")
				}
			})
		})
	}
}

func TestOvertakenVersionStaysSuspendedIfItHasNotArrived(t *testing.T) {
	withCutPublish(t, false, 3, func(w *cutWorld) {
		w.poll(60)
		w.wantOvertaken("a1", true)
		w.moveTo("node-a")
		w.poll(20)
		w.wantArrivals("a2")
		w.wantOvertaken("a1", true)
		w.command(w.e, pb.OrderItems_RESUME, "", "a1")
		w.poll(20)
		w.wantArrivals("a2", "a1")
		if n := w.events("possible-duplicate"); n > 0 {
			t.Errorf("%d possible duplicates were reported", n)
		}
	})
}

func TestCommandWaitsForAWithdrawal(t *testing.T) {
	for _, order := range []pb.OrderItems_Order{pb.OrderItems_RESUME, pb.OrderItems_DISCARD} {
		t.Run(order.String(), func(t *testing.T) {
			withCutPublish(t, true, 1000, func(w *cutWorld) {
				w.poll(20)
				w.wantOvertaken("a1", true)
				w.moveTo("node-a") // it has the content
				answer := w.holdAborts()
				w.poll(7)
				w.command(w.e, order, "", "a1")
				w.poll(2)
				if f := w.fateOf("a1"); !f.GetRecall() || len(f.GetDelivered()) > 0 || f.GetState() == pb.Fate_SETTLED {
					t.Errorf("the command has been carried out beside the withdrawal: %v", f)
				}
				answer()
				w.poll(60)
				w.wantArrivals("a1", "a2")
				w.wantFinished("a1")
			})
		})
	}
}

func TestVersionIsNotMarkedDuringItsWithdrawal(t *testing.T) {
	withCutPublish(t, true, 0, func(w *cutWorld) {
		answer := w.holdAborts()
		w.mu.Lock()
		clear(w.items)
		w.mu.Unlock()
		w.poll(7)
		w.write("a3")
		answer()
		w.poll(60)
		w.wantArrivals("a1", "a3")
		w.wantFinished("a1")
	})
}
