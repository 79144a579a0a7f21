package exchange

import (
	"context"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

// delaying runs steps after two seconds.
type delaying struct{ steps Pipeline }

func (d *delaying) Run(ctx context.Context, m *Message, o pipeline.Options) (*pipeline.Result, error) {
	time.Sleep(2 * time.Second)
	return d.steps.Run(ctx, m, o)
}

// slowChain returns ports for useCalls whose first response takes two seconds to process.
func (w *world) slowChain(erp PortPolicy) map[string]PortPolicy {
	out := w.calling(appending("!"), "erp")
	out.ResponseSteps = &delaying{out.ResponseSteps}
	return map[string]PortPolicy{"out": out, "erp": erp, "next": {}}
}

// drainSoon drains and closes an exchange after one second.
func drainSoon(t *testing.T, e *Exchange) {
	time.Sleep(time.Second)
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	e.Drain(ctx)
	if ctx.Err() != nil {
		t.Error("the drain timed out")
	}
	e.Close()
}

func TestDrainAnswersTheSenderOfAChain(t *testing.T) {
	forEachSettling(t, func(t *testing.T, after string) {
		race.Synctest(t, func(t *testing.T) {
			w := newWorld(t)
			w.useCalls("erp")
			w.settleAfter(after)
			e, s := w.owner(w.slowChain(PortPolicy{}))
			go drainSoon(t, e)
			wantLastAnswer(t, "during the drain", s.request("a"), "re a&re a!")
		})
	})
}

func TestDrainLeavesAStalledChainToTheNextOwner(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t)
		w.useCalls("erp")
		stopped := PortPolicy{Shut: func(time.Time) (string, time.Time) { return "stopped", time.Time{} }}
		e, s := w.owner(w.slowChain(stopped))
		go drainSoon(t, e)
		s.request("a")
		w.term(0, w.slowChain(PortPolicy{}))
		w.want("after the move", "erp", "a&re a!")
	})
}

func TestDrainDeliversStoredResponsesInOrder(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t)
		w.items = map[string]string{"1": "a", "2": "b"}
		w.useCalls("")
		w.settleAfter("call")
		e, s := w.owner(w.slowChain(PortPolicy{}))
		s.list()
		drainSoon(t, e)
		w.want("after the drain", "erp", "a&re a!", "b&re b!")
	})
}
