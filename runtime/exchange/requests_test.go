package exchange

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	"github.com/fairlead-io/fairlead/runtime/kept"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	requestTimeout = 3 * time.Second
	rememberFor    = 20 * time.Minute

	accepted    = adapterpb.Verdict_VERDICT_DELIVERED
	rejected    = adapterpb.Verdict_VERDICT_REJECTED
	unavailable = adapterpb.Verdict_VERDICT_RETRY
	undecided   = adapterpb.Verdict_VERDICT_SUSPENDED
)

// request offers a request with the key "one", and returns its first answer, or nil.
func (s *source) request(content string) *adapterpb.Settle {
	return s.requestWith(content, &adapterpb.Request{Fingerprint: uint64(len(content)), RememberMs: rememberFor.Milliseconds()})
}

func (s *source) requestWith(content string, r *adapterpb.Request) *adapterpb.Settle {
	s.w.mu.Lock()
	s.w.answers = nil
	s.w.mu.Unlock()
	s.e.Handle(s, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Offer{Offer: &adapterpb.Offer{
		Location: "in", TimeoutMs: requestTimeout.Milliseconds(),
		Item:    &adapterpb.Item{Key: "one", Request: r},
		Content: &adapterpb.Content{Parts: []*adapterpb.Part{resultWith(0, content).GetContent()}},
	}}})
	time.Sleep(requestTimeout + time.Second)
	synctest.Wait()
	s.w.mu.Lock()
	defer s.w.mu.Unlock()
	if len(s.w.answers) == 0 {
		return nil
	}
	return s.w.answers[0]
}

// requestTerm runs one owner for one request, and cuts it off at step cutAt unless that is 0.
func (w *world) requestTerm(cutAt int, ports map[string]PortPolicy) (answer *adapterpb.Settle, cut bool) {
	w.steps, w.cutAt = 0, cutAt
	e, s := w.owner(ports)
	answer = s.request("a")
	s.end()
	e.Close()
	return answer, w.steps >= cutAt
}

func wantVerdict(t *testing.T, when string, got *adapterpb.Settle, want adapterpb.Verdict) {
	t.Helper()
	if got.GetVerdict() != want {
		t.Errorf("%s: answer %v (%s), want %v", when, got.GetVerdict(), got.GetReason(), want)
	}
}

func TestRepeatedRequestIsDeliveredOnce(t *testing.T) {
	for _, stored := range []bool{false, true} {
		t.Run(fmt.Sprint("stored=", stored), func(t *testing.T) {
			t.Parallel()
			atEveryCut(t, "", func(w *world, cutAt int, when string) bool {
				if clear(w.items); stored {
					w.servers = newQueueServers(w)
				}
				ports := map[string]PortPolicy{"out": {}, "copy": {}}
				first, cut := w.requestTerm(cutAt, ports)
				if first.GetVerdict() == accepted && !stored && len(w.arrivals("out"))+len(w.arrivals("copy")) < 2 {
					w.t.Errorf("%s: the request was accepted before every port had it", when)
				}
				w.node = "node-b"
				second, _ := w.requestTerm(0, ports)
				wantVerdict(w.t, when, second, accepted)
				e, _ := w.owner(ports) // the janitor cleans up what an answered request has left
				time.Sleep(2 * intake.TickInterval)
				e.Close()
				w.want(when, "out", "a")
				if w.want(when, "copy", "a"); !slices.Equal(w.arrivals("out"), []string{second.GetAnswer().GetMessageId()}) {
					w.t.Errorf("%s: the answer has message ID %q, but %v arrived", when, second.GetAnswer().GetMessageId(), w.arrivals("out"))
				}
				return cut
			})
		})
	}
}

func TestRequestKeyIsRememberedForItsTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ports := newWorld(t), map[string]PortPolicy{"out": {}}
		w.requestTerm(0, ports)
		e, s := w.owner(ports)
		defer e.Close()
		time.Sleep(rememberFor - time.Minute)
		wantVerdict(t, "the repeat", s.request("a"), accepted)
		if other := s.request("other"); other.GetAnswer().GetFingerprint() != 1 {
			t.Errorf("other content got the answer %v, want the first request's fingerprint", other)
		}
		w.want("within the time", "out", "a")
		time.Sleep(2 * time.Minute)
		if w.fate("one") != pb.Fate_UNKNOWN {
			t.Errorf("the key is still %v", w.fate("one"))
		}
		wantVerdict(t, "later", s.request("other"), accepted)
		w.want("later", "out", "a", "other")
	})
}

func TestRequestThatNoPortHasIsLeftToItsSender(t *testing.T) {
	for name, c := range map[string]struct {
		setUp func(*world)
		want  adapterpb.Verdict
	}{
		"step":      {func(w *world) { w.useSteps(nil, rejecting("a")) }, rejected},
		"refusal":   {func(w *world) { w.fail = refusingAt("out", "") }, rejected},
		"port down": {func(w *world) { w.fail = func(string, *Message) error { return Unreachable("down") } }, unavailable},
	} {
		synctest.Test(t, func(t *testing.T) {
			w, ports := newWorld(t), map[string]PortPolicy{"out": {}}
			c.setUp(w)
			answer, _ := w.requestTerm(0, ports)
			if wantVerdict(t, name, answer, c.want); w.fate("one") != pb.Fate_UNKNOWN {
				t.Errorf("%s: the request is %v, want it forgotten", name, w.fate("one"))
			}
			w.fail, w.location = nil, nil
			w.term(0, ports)
			w.want(name, "out")
			answer, _ = w.requestTerm(0, ports)
			wantVerdict(t, name+", repeated", answer, accepted)
		})
	}
}

func TestPartlySentRequestContinuesWithoutItsSender(t *testing.T) {
	for err, want := range map[error]adapterpb.Verdict{Unreachable("down"): undecided, errRefusedByLab: rejected} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			w.fail = func(port string, _ *Message) error {
				if port == "copy" {
					return err
				}
				return nil
			}
			e, s := w.owner(map[string]PortPolicy{"out": {}, "copy": {}})
			defer e.Close()
			wantVerdict(t, err.Error(), s.request("a"), want)
			w.mu.Lock()
			w.fail = nil
			w.mu.Unlock()
			w.command(e, pb.OrderItems_RESUME, "", "one")
			time.Sleep(time.Minute)
			w.want(err.Error(), "out", "a")
			w.want(err.Error(), "copy", "a")
		})
	}
}

func TestStoredRequestsAreAcceptedWhileThePortIsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ports := newWorld(t), map[string]PortPolicy{"out": {}}
		w.servers, w.fail = newQueueServers(w), func(string, *Message) error { return Unreachable("down") }
		for range 2 {
			answer, _ := w.requestTerm(0, ports)
			wantVerdict(t, "port down", answer, accepted)
		}
		w.node, w.fail = "node-b", nil
		w.term(0, ports)
		w.want("", "out", "a")
	})
}

// An owner stored the request and failed before its intent, as happens to a whole backlog.
func TestStoredRequestIsInDoubtOnlyIfTheLedgerLostEntries(t *testing.T) {
	for _, complete := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			w, ports := newWorld(t), map[string]PortPolicy{"out": {SuspendInDoubt: true}}
			w.servers, w.location = newQueueServers(w), func(l *Location) { l.CompleteLedger = complete }
			w.probe = func(string, *Message) adapterpb.Arrival { return adapterpb.Arrival_ARRIVAL_UNKNOWN }
			if err := w.servers.Store.Put(t.Context(), kept.Copy{
				Record: "in", Message: "stored", Item: &adapterpb.Item{Key: "one", Request: &adapterpb.Request{}},
				Content: &adapterpb.Content{Parts: []*adapterpb.Part{resultWith(0, "a").GetContent()}},
			}); err != nil {
				t.Fatal(err)
			}
			w.term(0, ports)
			if complete {
				w.want("", "out", "a")
			} else if w.fate("one") != pb.Fate_SUSPENDED {
				t.Errorf("the request is %v, want it suspended", w.fate("one"))
			}
		})
	}
}

func TestUnansweredRequestIsReportedAndResumedByItsRepeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ports := newWorld(t), map[string]PortPolicy{"out": {}}
		w.requestTerm(2, ports) // after the intent
		w.node, w.cutAt = "node-b", 0
		e, s := w.owner(ports)
		defer e.Close()
		time.Sleep(intake.RepeatWithin + time.Minute)
		if w.fate("one") != pb.Fate_SUSPENDED || !reasons.OfSuspension(reasons.Reason{Text: w.reason("one")}).LacksContent() {
			t.Fatalf("the request is %v (%s), want it suspended", w.fate("one"), w.reason("one"))
		}
		wantVerdict(t, "the repeat", s.request("a"), accepted)
		w.want("", "out", "a")
	})
}

// respond makes the port "out" answer each message, and ignore repeats as an idempotent server does.
func (w *world) respond() {
	w.response = func(m *Message) *adapterpb.Response {
		return &adapterpb.Response{Body: []byte("re " + string(m.GetParts()[0].GetInline()))}
	}
	probe := w.probe
	w.probe = func(port string, m *Message) adapterpb.Arrival {
		if port == "out" {
			return adapterpb.Arrival_ARRIVAL_ABSENT
		}
		return probe(port, m)
	}
}

func TestResponseIsRoutedOnce(t *testing.T) {
	t.Parallel()
	atEveryCut(t, "a", func(w *world, cutAt int, when string) bool {
		w.servers, w.folder = newQueueServers(w), nil
		w.probeByContent()
		w.respond()
		w.useSteps(func(l *Location) { l.Ports = []string{"out"} }, appending("+in"))
		ports := map[string]PortPolicy{"out": {ResponseTo: []string{"first", "second"}}, "first": {}, "second": {}}
		cut := w.term(cutAt, ports)
		answered := slices.Contains(w.kinds(), "responded")
		w.node = "node-b"
		if w.term(0, ports); answered && w.sends["out"] != 1 {
			w.t.Errorf("%s: the message was sent again although its response was stored", when)
		}
		w.want(when, "first", "re a+in")
		w.want(when, "second", "re a+in")
		w.folder = &dropFolder{}
		return cut
	})
}

func TestRepeatedRequestGetsTheFirstReply(t *testing.T) {
	for stored, want := range map[bool]string{true: "re a", false: "not stored"} {
		synctest.Test(t, func(t *testing.T) {
			w, ports := newWorld(t), map[string]PortPolicy{"out": {}}
			if w.respond(); stored {
				w.servers = newQueueServers(w)
			}
			w.location = func(l *Location) { l.ReplyFrom = "out" }
			if first, _ := w.requestTerm(0, ports); string(first.GetAnswer().GetResponse().GetBody()) != "re a" {
				t.Errorf("first answer: %v", first)
			}
			w.node = "node-b"
			second, _ := w.requestTerm(0, ports)
			if r := second.GetAnswer().GetResponse(); !strings.Contains(string(r.GetBody())+r.GetLost(), want) || w.sends["out"] != 1 {
				t.Errorf("after %d sends, the repeat got %v, want %q", w.sends["out"], second, want)
			}
			e, _ := w.owner(ports)
			defer e.Close()
			if time.Sleep(rememberFor + 2*time.Minute); stored && len(w.servers.Items("in")) > 0 {
				t.Error("the reply is still stored after its key has expired")
			}
		})
	}
}

func TestMissingResponseIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.location = func(l *Location) { l.Ports = []string{"out"} }
		w.term(0, map[string]PortPolicy{"out": {ResponseTo: []string{"first"}}, "first": {}})
		if !slices.Contains(w.kinds(), "response-lost") || w.left() != 0 {
			t.Errorf("history: %v; %d items left", w.kinds(), w.left())
		}
	})
}

func newQueueServers(w *world) *queueServers { return &queueServers{w: w, Store: w.disk(1 << 20)} }

func TestQueuedRequestIsRefusedBeforeItsSenderLeaves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "earlier")
		w.fail = func(string, *Message) error { return Unreachable("down") }
		w.location = func(l *Location) { l.MaxInFlight = 1 }
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		e.Handle(s, offerOf("earlier", 3))
		time.Sleep(intake.TickInterval - 2*time.Second)
		wantVerdict(t, "behind another message", s.request("a"), unavailable)
	})
}

func TestDiscardedRequestIsNotAnsweredWithSuccess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ports := newWorld(t), map[string]PortPolicy{"out": {}}
		w.requestTerm(2, ports)
		w.node, w.cutAt = "node-b", 0
		e, s := w.owner(ports)
		defer e.Close()
		time.Sleep(intake.RepeatWithin + time.Minute)
		w.command(e, pb.OrderItems_DISCARD, "", "one")
		for range 3 { // before and after it is settled
			wantVerdict(t, "after the discard", s.request("a"), rejected)
		}
	})
}

func TestRepeatDoesNotOverrideInDoubtSuspend(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ports := newWorld(t), map[string]PortPolicy{"out": {SuspendInDoubt: true}}
		w.probe = func(string, *Message) adapterpb.Arrival { return adapterpb.Arrival_ARRIVAL_UNKNOWN }
		w.requestTerm(3, ports) // the port's answer is lost
		w.node, w.cutAt = "node-b", 0
		e, s := w.owner(ports)
		defer e.Close()
		time.Sleep(intake.RepeatWithin + time.Minute)
		wantVerdict(t, "the repeat", s.request("a"), undecided)
		w.want("", "out", "a")
	})
}

func TestRequestThatLeavesItsPortInDoubtIsNotForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.location = func(l *Location) { l.Ports = []string{"out"} }
		w.probe = func(string, *Message) adapterpb.Arrival { return adapterpb.Arrival_ARRIVAL_REPEATABLE }
		w.fail = func(port string, _ *Message) error {
			if port == "out" {
				return errBroken
			}
			return Unreachable("down")
		}
		answer, _ := w.requestTerm(0, map[string]PortPolicy{"out": {Backup: "backup"}, "backup": {}})
		if wantVerdict(t, "backup down", answer, undecided); !slices.Contains(w.kinds(), "possible-duplicate") {
			t.Errorf("no possible duplicate is reported: %v", w.kinds())
		}
	})
}

func TestRequestIsRefusedDuringDrain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		e, s := w.owner(map[string]PortPolicy{"out": {}})
		defer e.Close()
		e.StopIntake([]string{"in"})
		wantVerdict(t, "draining", s.request("a"), unavailable)
	})
}
