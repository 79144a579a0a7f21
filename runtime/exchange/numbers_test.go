package exchange

import (
	"context"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/counter"
	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

var numberedPort = PortPolicy{Counters: []counter.Counter{{Name: "n"}}}

// numberRecorder records the number of each message at each port, and fails if one changes.
type numberRecorder struct {
	*world
	numbers map[string]string
}

func recordNumbers(w *world) *numberRecorder {
	w.machine.State().Counters = map[string]*pb.Counter{"n": {Settings: &pb.CounterSettings{First: 1, Last: 9}}}
	r := &numberRecorder{w, map[string]string{}}
	w.configure = func(cfg *Config) {
		cfg.BatchCaller = singleCaller{r}
		cfg.CheckDraw = func(wanted []*pb.Number) error {
			w.mu.Lock()
			defer w.mu.Unlock()
			return ledger.CheckDraw(w.machine.State(), wanted)
		}
	}
	return r
}

func (r *numberRecorder) Call(ctx context.Context, t ownership.Tenure, req Request) (Reply, error) {
	if n := req.Message.GetContext()["counter.n"]; n != "" {
		id := req.Port + "/" + req.Message.GetId()
		r.mu.Lock()
		if was := r.numbers[id]; was != "" && was != n {
			r.t.Errorf("the number of %s changed from %s to %s", id, was, n)
		}
		r.numbers[id] = n
		r.mu.Unlock()
	}
	return r.world.Call(ctx, t, req)
}

// run runs one owner, and reports whether it was cut off.
func (r *numberRecorder) run(cutAt int, ports map[string]PortPolicy) bool {
	r.steps = 0
	r.cutAt = cutAt
	e, s := r.owner(ports)
	synctest.Wait()
	s.list()
	time.Sleep(4 * time.Second)
	synctest.Wait()
	s.end()
	e.Close()
	return r.steps >= cutAt
}

func (r *numberRecorder) want(numbers string, left int) {
	r.t.Helper()
	if got := strings.Join(slices.Sorted(maps.Values(r.numbers)), ""); got != numbers || r.left() != left {
		r.t.Fatalf("got the numbers %q and %d items left (%s), want %q and %d", got, r.left(), r.reason("one"), numbers, left)
	}
}

func TestNumbersSurviveFailover(t *testing.T) {
	ports := map[string]PortPolicy{"a": numberedPort, "b": numberedPort}
	for _, create := range []func(*testing.T, ...string) *world{newWorld, newStagingWorld} {
		for split, want := range map[bool]string{false: "12", true: "123456"} {
			for at, cut := 1, true; cut && !t.Failed(); at++ {
				race.Synctest(t, func(t *testing.T) {
					r := recordNumbers(create(t, "one"))
					if split {
						r.useSteps(nil, splitting(" "))
					}
					cut = r.run(at, ports)
					r.run(0, ports)
					r.want(want, 0)
				})
			}
		}
	}
}

func TestNumberFollowsItsDelivery(t *testing.T) {
	type ports = map[string]PortPolicy
	withBackup := numberedPort
	withBackup.Backup = "b"
	renamed := numberedPort
	renamed.Destination.Renamed = []string{"a"}
	for name, test := range map[string]struct {
		to    string
		ports ports
	}{
		"backup":   {"", ports{"a": withBackup, "b": numberedPort}},
		"redirect": {"b", ports{"a": numberedPort, "b": numberedPort}},
		"rename":   {"", ports{"b": renamed}},
	} {
		t.Run(name, func(t *testing.T) {
			race.Synctest(t, func(t *testing.T) {
				r := recordNumbers(newWorld(t, "one"))
				r.fail = func(port string, _ *Message) error {
					if port == "a" {
						return &AdapterError{Kind: adapterpb.Error_PERMANENT, Text: "refused"}
					}
					return nil
				}
				r.run(0, ports{"a": numberedPort})
				r.resume(test.to)
				r.run(0, test.ports)
				r.want("11", 0)
			})
		})
	}
}

func TestExhaustedCounterSuspends(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		r := recordNumbers(newWorld(t, "one"))
		r.machine.State().Counters["n"].Next = map[string]int64{"": 10}
		r.run(0, map[string]PortPolicy{"a": numberedPort})
		r.want("", 1)
		if reason := r.reason("one"); !strings.Contains(reason, "exhausted") {
			t.Errorf("the reason is %q", reason)
		}
	})
}

func TestMessageWhoseNumberMayBeLostIsSuspended(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		ports := map[string]PortPolicy{"a": numberedPort}
		r := recordNumbers(newWorld(t, "one"))
		state := r.machine.State()
		state.Counters["n"].Hold = "a test"
		r.run(0, ports)
		r.want("", 1)

		state.Counters["n"].Hold = ""
		state.Locations["in"].Fates["one"].SetDetails(&pb.FateDetails{Gap: pb.FateDetails_IN_DOUBT}) // as after a restore
		r.run(0, ports)
		r.want("", 1)
		r.resume("")
		r.run(0, ports)
		r.want("1", 0)
	})
}

func TestMessageInDoubtIsNotRenumberedUntilResumed(t *testing.T) {
	renamed := map[string]PortPolicy{"a": {Counters: []counter.Counter{{Name: "m"}}}}
	suspended := 0
	for _, create := range []func(*testing.T, ...string) *world{newWorld, newStagingWorld} {
		for at, cut := 1, true; cut && !t.Failed(); at++ {
			race.Synctest(t, func(t *testing.T) {
				r := recordNumbers(create(t, "one"))
				cut = r.run(at, map[string]PortPolicy{"a": numberedPort})
				r.machine.State().Counters["m"] = &pb.Counter{Settings: &pb.CounterSettings{First: 1, Last: 9}}
				r.run(0, renamed)
				if strings.Contains(r.reason("one"), "another number") {
					suspended++
					r.resume("")
					r.run(0, renamed)
				}
				if r.left() != 0 {
					t.Errorf("cut at %d: the message was not delivered: %s", at, r.reason("one"))
				}
			})
		}
	}
	if suspended == 0 {
		t.Error("no message was suspended")
	}
}

func TestBacklogNamesThePortWhoseCounterIsHeld(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		r := recordNumbers(newWorld(t, "one"))
		r.machine.State().Counters["n"].Hold = "a test"
		e, s := r.owner(map[string]PortPolicy{"a": numberedPort})
		defer e.Close()
		synctest.Wait()
		s.list()
		time.Sleep(4 * time.Second)
		synctest.Wait()
		if got := backlogText(e); !strings.Contains(got, "waiting for send port a: counter n is on hold") {
			t.Errorf("the backlog is %q", got)
		}
	})
}
