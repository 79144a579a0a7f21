package exchange

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// withLostAnswer runs a test on node-b, after node-a has sent a lookup's result to copy but not to next.
// The fate is as the given release records it.
func withLostAnswer(t *testing.T, release string, test func(*world, portPolicies)) {
	t.Run(release, func(t *testing.T) {
		race.Synctest(t, func(t *testing.T) {
			w := newWorld(t)
			w.useChains()
			out := w.calling(appending("!"), "copy", "next")
			w.lookUp("first")
			w.term(0, portPolicies{"out": out, "copy": {}, "next": stoppedPort})

			fate := w.machine.State().GetLocations()["in"].GetFates()["one"]
			details := fate.Details()
			p := details.Progress[0]
			switch release {
			case "0.7.0":
				p.Result.LookupHash = 0
				out.OnlyReads = func() bool { return true }
			case "0.6.0":
				p.State = pb.Progress_UNSENT
				p.Result = &pb.Result{MessageId: p.Result.MessageId, Fate: p.Result.Fate}
				result := p.Result.Fate.Details()
				result.Content = 0
				p.Result.Fate.SetDetails(result)
			}
			fate.SetDetails(details)
			w.node = "node-b"
			test(w, portPolicies{"out": out, "copy": {}, "next": {}})
		})
	})
}

func (w *world) wantFirstAnswerEverywhere() {
	w.t.Helper()
	w.want("in the end", "copy", "a&first!")
	w.want("in the end", "next", "a&first!")
	w.wantLeft("in the end", 0)
	if n := w.events("response-lost") + w.events("possible-duplicate"); n > 0 {
		w.t.Errorf("got %d notices, want none", n)
	}
}

func TestLostAnswerIsAskedForAgain(t *testing.T) {
	for _, release := range []string{"0.6.0", "0.7.0", "current"} {
		for cutAt, cut := 1, true; cut && !t.Failed(); cutAt++ {
			cut = false
			withLostAnswer(t, release, func(w *world, ports portPolicies) {
				cut = w.term(cutAt, ports)
				w.node = "node-c"
				w.term(0, ports)
				w.wantFirstAnswerEverywhere()
			})
		}
	}
}

func TestChangedAnswerWaitsForTheStoredOne(t *testing.T) {
	for _, release := range []string{"0.7.0", "current"} {
		withLostAnswer(t, release, func(w *world, ports portPolicies) {
			w.lookUp("second")
			w.term(0, ports)
			w.resume("")
			w.term(0, ports)
			w.wantSuspended("different answer")
			w.node = "node-a"
			w.longTerm(ports)
			w.wantFirstAnswerEverywhere()
		})
	}
}

func TestAnswerCountsAsAnOnlyCopyOnceItHasChanged(t *testing.T) {
	withLostAnswer(t, "current", func(w *world, ports portPolicies) {
		onlyCopies := func() int {
			fate := w.machine.State().GetLocations()["in"].GetFates()["one"]
			return CountKept(nil, fate, time.UnixMilli(fate.GetIntendedAtMs()).Add(time.Hour))["node-a"]
		}
		before := onlyCopies()
		w.lookUp("second")
		w.term(0, ports)
		if after := onlyCopies(); before != 0 || after != 1 {
			w.t.Errorf("got %d only copies before the repeat and %d after it, want 0 and 1", before, after)
		}
	})
}

func TestChangedAnswerWithoutAHashIsReported(t *testing.T) {
	withLostAnswer(t, "0.6.0", func(w *world, ports portPolicies) {
		w.lookUp("second")
		w.term(0, ports)
		w.want("after the upgrade", "next", "a&second!")
		if n := w.events("response-lost"); n != 1 {
			w.t.Errorf("got %d notices, want 1", n)
		}
	})
}

func TestFailedRepeatOfALookupWaitsForTheStoredAnswer(t *testing.T) {
	withLostAnswer(t, "current", func(w *world, ports portPolicies) {
		out := ports["out"]
		out.Backup = "spare"
		ports["out"] = out
		ports["spare"] = PortPolicy{}
		w.fail = refusingAt("out", "")
		w.term(0, ports)
		w.wantSuspended(`send port "out"`)
		w.node = "node-a"
		w.longTerm(ports)
		w.wantFirstAnswerEverywhere()
		w.wantSends("spare", 0)
	})
}

func TestLostResponseOfACallIsNotAskedForAgain(t *testing.T) {
	for release, change := range map[string]func(*PortPolicy){
		"0.7.0":   func(p *PortPolicy) { p.OnlyReads = func() bool { return false } },
		"current": func(p *PortPolicy) { p.SuspendInDoubt = true },
	} {
		withLostAnswer(t, release, func(w *world, ports portPolicies) {
			out := ports["out"]
			change(&out)
			ports["out"] = out
			w.term(0, ports)
			w.wantSuspended("stored only on node node-a")
			w.wantSends("out", 1)
		})
	}
}
