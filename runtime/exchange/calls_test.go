package exchange

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// combining runs steps on "REQUEST&RESPONSE".
type combining struct{ steps Pipeline }

func (c *combining) Run(ctx context.Context, m *Message, o pipeline.Options) (*pipeline.Result, error) {
	body := resultWith(0, string(o.Request.GetInline())+"&"+string(m.GetParts()[0].GetInline())).GetContent()
	return c.steps.Run(ctx, &Message{Id: m.GetId(), Context: m.GetContext(), Parts: append([]*adapterpb.Part{body}, m.GetParts()[1:]...)}, o)
}

// calling returns a port that combines each response with its request, runs a step, and routes the result.
func (w *world) calling(step testStep, to ...string) PortPolicy {
	return PortPolicy{
		ResponseTo: to, ResponseSteps: &combining{chainOf(w.t, step)}, ResponseStepsID: 1,
		ResponseRoute: func(map[string]string) ([]string, error) { return to, nil },
	}
}

// useCalls sends every item to the port "out". That port and "erp" cannot be probed.
func (w *world) useCalls(replyFrom string) {
	w.servers = newQueueServers(w)
	w.folder = nil
	w.probeByContent()
	w.respond()
	probe := w.probe
	w.probe = func(port string, m *Message) adapterpb.Arrival {
		return probe(strings.Replace(port, "erp", "out", 1), m)
	}
	w.location = func(l *Location) {
		l.Ports = []string{"out"}
		l.ReplyFrom = replyFrom
		l.Ordered = true // a waiting sender must not hold the only slot
		l.MaxInFlight = 1
	}
}

func (w *world) settleAfter(after string) {
	change := w.location
	w.location = func(l *Location) {
		change(l)
		l.SettleAfter = after
	}
}

func forEachSettling(t *testing.T, test func(t *testing.T, after string)) {
	t.Parallel()
	for _, after := range []string{"call", "chain"} {
		t.Run(after, func(t *testing.T) { test(t, after) })
	}
}

func (w *world) resumeStored() {
	for _, stored := range w.servers.Items("in") {
		if key := stored.Item.GetKey(); w.fate(key) == pb.Fate_SUSPENDED {
			w.commandWithoutRefresh(pb.OrderItems_RESUME, "", key)
		}
	}
}

// atEveryStep runs a test with ever later cuts, until it reports that the owner has finished first.
func atEveryStep(t *testing.T, test func(w *world, cutAt int) (cut bool)) {
	for cutAt, cut := 1, true; cut; cutAt++ {
		race.Synctest(t, func(t *testing.T) { cut = test(newWorld(t), cutAt) })
		if t.Failed() {
			t.Fatalf("the owner was cut off at step %d", cutAt)
		}
	}
}

func wantLastAnswer(t *testing.T, when string, got *adapterpb.Settle, want string) {
	t.Helper()
	wantVerdict(t, when, got, accepted)
	if body := got.GetAnswer().GetResponse().GetBody(); string(body) != want {
		t.Errorf("%s: reply %q, want %q", when, body, want)
	}
}

func TestCompletedCallIsNotRepeated(t *testing.T) {
	forEachSettling(t, func(t *testing.T, after string) {
		atEveryStep(t, func(w *world, cutAt int) bool {
			w.items["one"] = "a"
			w.useCalls("")
			w.settleAfter(after)
			out := w.calling(splitting("&"), "next")
			out.Steps = chainOf(w.t, appending("?"))
			ports := map[string]PortPolicy{"out": out, "next": {}}
			cut := w.term(cutAt, ports)
			completed := slices.Contains(w.kinds(), "responded")
			w.node = "node-b"
			w.term(0, ports)
			w.want("after the failover", "next", "a", "re a?")
			if completed {
				w.want("after the failover", "out", "a?")
			}
			return cut
		})
	})
}

func TestSenderGetsTheLastAnswerOfAChain(t *testing.T) {
	forEachSettling(t, func(t *testing.T, after string) {
		atEveryStep(t, func(w *world, cutAt int) bool {
			const reply = "re a&re a!"
			w.useCalls("erp")
			w.settleAfter(after)
			ports := map[string]PortPolicy{"out": w.calling(appending("!"), "erp", "copy"), "erp": {}, "copy": {}}
			first, cut := w.requestTerm(cutAt, ports)
			if !cut || first.GetVerdict() == accepted {
				wantLastAnswer(w.t, "the request", first, reply)
			}
			completed := slices.Contains(w.kinds(), "responded")
			w.node = "node-b"
			w.cutAt = 0
			if err := w.servers.Store.Remove(w.t.Context(), "in", "one"); err != nil { // a killed node cannot store the request
				w.t.Fatal(err)
			}
			e, s := w.owner(ports)
			defer e.Close()
			for range 4 { // settled fates expire meanwhile, but the proof of a call must stay
				s.list()
				time.Sleep(intake.SettledGrace)
			}
			wantLastAnswer(w.t, "the repeat", s.request("a"), reply)
			w.want("after the failover", "copy", "a&re a!")
			if completed {
				w.want("after the failover", "out", "a")
			}
			return cut
		})
	})
}

func TestFailedResponseStepIsResumedWithoutAnotherCall(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t)
		w.useCalls("out")
		w.settleAfter("call")
		answer, _ := w.requestTerm(0, map[string]PortPolicy{"out": w.calling(rejecting("a"))})
		wantVerdict(t, "before the fix", answer, undecided)

		w.resumeStored()
		answer, _ = w.requestTerm(0, map[string]PortPolicy{"other": {}})
		wantVerdict(t, "without the port", answer, undecided)

		w.resumeStored()
		fixed := map[string]PortPolicy{"out": w.calling(appending("!"))}
		w.term(0, fixed)
		answer, _ = w.requestTerm(0, fixed)
		wantLastAnswer(t, "after the fix", answer, "a&re a!")
		w.want("after the fix", "out", "a")
	})
}

func TestSenderLearnsWhereAChainEnds(t *testing.T) {
	forEachSettling(t, func(t *testing.T, after string) {
		type ports = map[string]PortPolicy
		for name, c := range map[string]struct {
			setUp func(*world, ports)
			want  adapterpb.Verdict
		}{
			"first call refused": {func(w *world, _ ports) { w.fail = refusingAt("out", "") }, rejected},
			"last call refused":  {func(w *world, _ ports) { w.fail = refusingAt("erp", "") }, rejected},
			"step fails":         {func(w *world, p ports) { p["out"] = w.calling(rejecting(""), "erp") }, rejected},
			"step splits":        {func(w *world, p ports) { p["out"] = w.calling(splitting("&"), "erp") }, rejected},
			"response dropped":   {func(w *world, p ports) { p["out"] = w.calling(dropping(""), "erp") }, accepted},
			"last port drops":    {func(w *world, p ports) { p["erp"] = PortPolicy{Steps: chainOf(w.t, dropping(""))} }, accepted},
			"first failed_to": {func(w *world, p ports) {
				w.fail = refusingAt("out", "")
				p["out"] = PortPolicy{ResponseTo: []string{"erp"}, FailedTo: "errors"}
			}, rejected},
			"last failed_to": {func(w *world, p ports) {
				w.fail = refusingAt("erp", "")
				p["erp"] = PortPolicy{FailedTo: "errors"}
			}, rejected},
			"last port stopped": {func(_ *world, p ports) {
				p["erp"] = PortPolicy{Shut: func(time.Time) (string, time.Time) { return "stopped", time.Time{} }}
			}, undecided},
		} {
			race.Synctest(t, func(t *testing.T) {
				w := newWorld(t)
				w.useCalls("erp")
				p := ports{"out": w.calling(appending("!"), "erp"), "erp": {}, "errors": {}}
				c.setUp(w, p)
				w.location = func(l *Location) { l.Ports, l.ReplyFrom = []string{"out"}, "erp" }
				w.settleAfter(after)
				for _, when := range []string{name, name + ", repeated"} {
					answer, _ := w.requestTerm(0, p)
					wantVerdict(t, when, answer, c.want)
				}
			})
		}
	})
}

func TestMessageStaysAtItsSourceIfItsResponseIsLost(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.useCalls("")
		w.response = func(*Message) *adapterpb.Response { return &adapterpb.Response{Lost: "cut off"} }
		w.term(0, map[string]PortPolicy{"out": w.calling(appending("!"), "next"), "next": {}})
		w.wantSuspended("its response is lost: cut off")
	})
}

type missingProgram struct{}

func (missingProgram) Run(context.Context, *Message, pipeline.Options) (*pipeline.Result, error) {
	return nil, errors.New("the program is not installed")
}

func TestWaitingResponseTakesNewSteps(t *testing.T) {
	forEachSettling(t, func(t *testing.T, after string) {
		race.Synctest(t, func(t *testing.T) {
			w := newWorld(t)
			w.items["one"] = "a"
			w.useCalls("")
			w.settleAfter(after)
			fixed := w.calling(appending("!"), "next")
			broken := fixed
			broken.ResponseSteps = missingProgram{}
			e, s := w.owner(map[string]PortPolicy{"out": broken, "next": {}})
			defer e.Close()
			s.list()
			waitIdle()
			e.SetPorts(map[string]PortPolicy{"out": fixed, "next": {}})
			time.Sleep(time.Minute)
			w.want("after the deployment", "next", "a&re a!")
		})
	})
}

func TestCallStaysInTheLaneOfItsRequest(t *testing.T) {
	forEachSettling(t, func(t *testing.T, after string) {
		race.Synctest(t, func(t *testing.T) {
			w := newWorld(t)
			w.items = map[string]string{"a1": "bad", "a2": "held", "b1": "other"}
			w.named = true
			w.useCalls("")
			w.location = func(l *Location) {
				l.Ports = []string{"out"}
				l.Ordered = true
				l.Hold = true
				l.MaxInFlight = 1
				l.Lane = func(properties map[string]string) (string, error) {
					return strings.TrimRight(properties["file.name"], "12"), nil
				}
			}
			w.settleAfter(after)
			w.term(0, map[string]PortPolicy{"out": w.calling(rejecting("bad"), "next"), "next": {}})
			w.want("with one lane held", "next", "other&re other")
		})
	})
}
