package exchange

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// labAnswer is a send error that comes with the world's response.
type labAnswer struct{ *AdapterError }

func (a labAnswer) Unwrap() error { return a.AdapterError }

var (
	errRefusedByLab  = labAnswer{&AdapterError{Kind: adapterpb.Error_PERMANENT, Text: "refused"}}
	errLabFault      = labAnswer{&AdapterError{Kind: adapterpb.Error_RETRYABLE, Text: "fault"}}
	errLabBusy       = labAnswer{&AdapterError{Kind: adapterpb.Error_BUSY, Text: "busy"}}
	errLabOverloaded = labAnswer{&AdapterError{Kind: adapterpb.Error_DISCONNECTED, Text: "overloaded"}}
)

// labWorld returns a world whose location replies from the port "lab", which fails with err.
func labWorld(t *testing.T, err error) *world {
	w := newWorld(t)
	w.location = func(l *Location) { l.ReplyFrom = "lab" }
	w.response = func(*Message) *adapterpb.Response {
		return &adapterpb.Response{Body: []byte("answer"), Summary: map[string]string{"code": "7"}}
	}
	w.probe = func(string, *Message) adapterpb.Arrival { return adapterpb.Arrival_ARRIVAL_UNKNOWN }
	w.failPorts(map[string]error{"lab": err})
	return w
}

func (w *world) failPorts(errs map[string]error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.fail = func(port string, _ *Message) error { return errs[port] }
}

func (w *world) wantSends(port string, want int) {
	w.t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.sends[port] != want {
		w.t.Errorf("port %s had %d attempts, want %d", port, w.sends[port], want)
	}
}

// answerTo passes a message to the exchange, and returns the answer that follows without a wait, or nil.
func (s *source) answerTo(m *adapterpb.FromAdapter) *adapterpb.Settle {
	s.w.mu.Lock()
	before := len(s.w.answers)
	s.w.mu.Unlock()
	s.e.Handle(s, m)
	time.Sleep(100 * time.Millisecond)
	synctest.Wait()
	s.w.mu.Lock()
	defer s.w.mu.Unlock()
	if len(s.w.answers) == before {
		return nil
	}
	return s.w.answers[before]
}

// call offers a request whose content is its key, and whose feed is the key's first letter.
func (s *source) call(key string) *adapterpb.Settle {
	return s.answerTo(&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Offer{Offer: &adapterpb.Offer{
		Location: "in", TimeoutMs: 30_000,
		Item:    &adapterpb.Item{Key: key, Request: &adapterpb.Request{Fingerprint: 1, RememberMs: rememberFor.Milliseconds(), Feed: key[:1]}},
		Content: &adapterpb.Content{Parts: []*adapterpb.Part{resultWith(0, key).GetContent()}},
	}}})
}

func wantReply(t *testing.T, when string, got *adapterpb.Settle, v adapterpb.Verdict, withBody bool) {
	t.Helper()
	wantVerdict(t, when, got, v)
	if r := got.GetAnswer().GetResponse(); r.GetSummary()["code"] != "7" || (string(r.GetBody()) == "answer") != withBody {
		t.Errorf("%s: response %v, want the summary, and the body: %v", when, r, withBody)
	}
}

func TestFinalAnswerIsReturnedImmediatelyAndToEveryRepeat(t *testing.T) {
	for err, want := range map[error]adapterpb.Verdict{nil: accepted, errRefusedByLab: rejected, errLabFault: rejected} {
		for _, stored := range []bool{false, true} {
			race.Synctest(t, func(t *testing.T) {
				w, ports, when := labWorld(t, err), map[string]PortPolicy{"lab": retrying(3)}, fmt.Sprint(err, ", stored: ", stored)
				if stored {
					w.servers = newQueueServers(w)
				}
				for i := range 2 {
					w.node = fmt.Sprint("node-", i)
					e, s := w.owner(ports)
					got := s.call("one")
					if wantReply(t, when, got, want, stored || i == 0); got.GetAnswer().GetPartial() != errors.Is(err, errLabFault) {
						t.Errorf("%s: got %v, want it partial only after a fault", when, got)
					}
					time.Sleep(time.Minute)
					e.Close()
				}
				if w.wantSends("lab", 1); w.fate("one") != pb.Fate_SETTLED {
					t.Errorf("%s: the request is %v, want it settled", when, w.fate("one"))
				}
			})
		}
	}
}

func TestFailoverNeverTurnsARefusalIntoSuccess(t *testing.T) {
	for err, failedTo := range map[error]string{errLabFault: "", errRefusedByLab: "errors"} {
		for cutAt, cut := 1, true; cut; cutAt++ {
			race.Synctest(t, func(t *testing.T) {
				w, ports := labWorld(t, err), map[string]PortPolicy{"lab": {FailedTo: failedTo}, "archive": {}, "errors": {}}
				w.servers, w.location = newQueueServers(w), func(l *Location) { l.ReplyFrom, l.Ports = "lab", []string{"archive", "lab"} }
				var first *adapterpb.Settle
				first, cut = w.requestTerm(cutAt, ports)
				w.node = "node-b"
				second, _ := w.requestTerm(0, ports)
				if wantVerdict(t, fmt.Sprint(err, ", cut at ", cutAt), second, rejected); first != nil {
					w.wantSends("lab", 1)
				}
			})
		}
	}
}

func TestNegativeAnswersDoNotDelayOtherRequests(t *testing.T) {
	for _, err := range []error{errLabFault, errLabOverloaded} {
		race.Synctest(t, func(t *testing.T) {
			w := labWorld(t, err)
			e, s := w.owner(map[string]PortPolicy{"lab": retrying(3)})
			defer e.Close()
			for i := range 20 {
				s.call(fmt.Sprint(i))
			}
			if state := e.sendPorts.States()[0]; state.Down || state.Refused != 20 {
				t.Errorf("%v: the port is %+v, want it up with 20 refusals to report", err, state)
			}
			w.failPorts(nil)
			wantReply(t, err.Error(), s.call("good"), accepted, true)
		})
	}
}

func TestOnlyARepeatContinuesAfterATemporaryAnswer(t *testing.T) {
	for _, ports := range []map[string]PortPolicy{{"lab": retrying(3)}, {"lab": retrying(3), "archive": {}}} {
		for _, wait := range []time.Duration{time.Minute, 10 * time.Minute} {
			race.Synctest(t, func(t *testing.T) {
				w := labWorld(t, errLabBusy)
				e, s := w.owner(ports)
				defer e.Close()
				wantReply(t, "first", s.call("one"), unavailable, true)
				w.failPorts(nil)
				time.Sleep(wait)
				w.wantSends("lab", 1)
				wantReply(t, "repeat", s.call("one"), accepted, true)
				w.wantSends("lab", 2)
				w.wantSends("archive", len(ports)-1)
			})
		}
	}
}

func TestRefusalDoesNotWaitForAnotherPort(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := labWorld(t, nil)
		w.failPorts(map[string]error{"lab": errRefusedByLab, "archive": Unreachable("down")})
		e, s := w.owner(map[string]PortPolicy{"lab": {}, "archive": {}})
		defer e.Close()
		for i := range 4 { // before and after the first sender's timeout
			wantReply(t, fmt.Sprint("call ", i), s.call("one"), rejected, i == 0)
			time.Sleep(20 * time.Second)
		}
		w.failPorts(nil)
		time.Sleep(time.Minute)
		w.want("", "archive", "one")
		w.wantSends("lab", 1)
	})
}

func TestPartlyRefusedRequestAlwaysGetsAnAnswer(t *testing.T) {
	for order, want := range map[pb.OrderItems_Order]adapterpb.Verdict{pb.OrderItems_RESUME: accepted, pb.OrderItems_DISCARD: rejected} {
		race.Synctest(t, func(t *testing.T) {
			w, ports := labWorld(t, nil), map[string]PortPolicy{"lab": retrying(1), "archive": {}}
			w.location = nil
			w.fail = func(port string, m *Message) error {
				switch {
				case port != "lab":
					return nil
				case m.GetAttempted():
					return errRefusedByLab
				}
				return errBroken // the refusal is definite even after this doubt
			}
			first, _ := w.requestTerm(0, ports)
			e, s := w.owner(ports)
			defer e.Close()
			for _, got := range []*adapterpb.Settle{first, s.request("a")} {
				if got.GetVerdict() != rejected || !got.GetAnswer().GetPartial() {
					t.Errorf("got %v, want a partial rejection", got)
				}
			}
			w.failPorts(nil)
			w.command(e, order, "", "one")
			time.Sleep(time.Minute)
			wantVerdict(t, order.String(), s.request("a"), want)
			w.wantSends("archive", 1)
		})
	}
}

func TestSendersTimeoutDoesNotBringTheRetryForward(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := labWorld(t, errBroken)
		e, s := w.owner(map[string]PortPolicy{"lab": {Attempts: 3, Interval: 5 * time.Minute, Backoff: 1}})
		defer e.Close()
		wantVerdict(t, "first", s.request("a"), undecided)
		time.Sleep(4 * time.Minute)
		w.wantSends("lab", 1)
		w.failPorts(map[string]error{"lab": errLabFault})
		time.Sleep(12 * time.Minute)
		wantVerdict(t, "after a fault in the background", s.request("a"), rejected)
		w.wantSends("lab", 2)
	})
}

func TestWaitingRequestIsDroppedWhenItsSenderLeaves(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := labWorld(t, Unreachable("down"))
		w.location = func(l *Location) { l.MaxInFlight = 1 }
		e, s := w.owner(map[string]PortPolicy{"lab": {}})
		defer e.Close()
		for _, key := range []string{"at the port", "queued", "patient"} {
			s.call(key)
		}
		for _, key := range []string{"queued", "at the port"} {
			left := &adapterpb.SenderLeft{Location: "in", Key: key}
			wantVerdict(t, key, s.answerTo(&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_SenderLeft{SenderLeft: left}}), unavailable)
		}
		w.failPorts(nil)
		time.Sleep(time.Minute)
		w.want("", "lab", "patient")
	})
}

func TestStoredRequestsKeepTheOrderOfTheirFeed(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w, ports := newWorld(t), map[string]PortPolicy{"lab": {}}
		w.servers = newQueueServers(w)
		w.fail = func(_ string, m *Message) error {
			if string(m.GetParts()[0].GetInline()) == "a0" {
				return errLabBusy
			}
			return nil
		}
		e, s := w.owner(ports)
		want := []string{"b"}
		for i := range 12 {
			want = append(want, fmt.Sprint("a", i))
			wantVerdict(t, want[i+1], s.call(want[i+1]), accepted)
		}
		s.call("b")
		e.Close()
		w.node, w.fail = "node-b", nil
		w.term(0, ports)
		if got := w.contents("lab"); !slices.Equal(got, want) {
			t.Errorf("the lab got %v, want %v", got, want)
		}
	})
}

func TestBatchWithARefusedRecordAlwaysGetsAnAnswer(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t)
		w.useSteps(nil, splitting(","))
		w.fail, w.latency = refusingAt("out", "bad"), time.Second
		for range 2 {
			e, s := w.owner(map[string]PortPolicy{"out": {}})
			s.call("good,bad")
			// A client that only closes its side of the connection must not stop the parts.
			e.Handle(s, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_SenderLeft{SenderLeft: &adapterpb.SenderLeft{Location: "in", Key: "good,bad"}}})
			time.Sleep(20 * time.Second)
			e.Close()
			if len(w.answers) != 1 || w.answers[0].GetVerdict() != rejected || !w.answers[0].GetAnswer().GetPartial() {
				t.Errorf("got %v, want a partial rejection", w.answers)
			}
			w.answers = nil
		}
		w.want("", "out", "good")
	})
}

func TestRefusalFromAnOlderAdapterIsNotRemembered(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := labWorld(t, errRefusedByLab)
		w.respond()
		e, s := w.owner(map[string]PortPolicy{"lab": {}})
		defer e.Close()
		for range 2 {
			if got := s.call("one"); got.GetVerdict() != rejected || string(got.GetAnswer().GetResponse().GetBody()) != "re one" {
				t.Errorf("got %v, want the whole refusal", got)
			}
		}
	})
}
