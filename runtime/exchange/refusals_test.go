package exchange

import (
	"fmt"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/ledger"
)

func TestCorrectedRequestTakesTheKeyOfARefusedOne(t *testing.T) {
	for _, stored := range []bool{false, true} {
		for _, latency := range []time.Duration{0, 40 * time.Millisecond} { // the latter leaves the settlement in flight
			race.Synctest(t, func(t *testing.T) {
				w, ports, when := labWorld(t, errRefusedByLab), map[string]PortPolicy{"lab": {}}, fmt.Sprint("stored: ", stored, ", latency: ", latency)
				if w.latency = latency; stored {
					w.servers = newQueueServers(w)
				}
				e, s := w.owner(ports)
				defer e.Close()
				first := s.call("one")
				wantVerdict(t, when, first, rejected)
				w.failPorts(nil)
				for range 2 {
					got := s.request("corrected")
					wantVerdict(t, when, got, accepted)
					if a := got.GetAnswer(); a.GetFingerprint() != uint64(len("corrected")) || a.GetMessageId() == first.GetAnswer().GetMessageId() {
						t.Errorf("%s: got %v, want the answer of a new message", when, got)
					}
					time.Sleep(2 * time.Minute)
				}
				w.want(when, "lab", "corrected")
			})
		}
	}
}

func TestFailedRequestKeepsItsKeyIfItMayHaveHadAnEffect(t *testing.T) {
	for err, ports := range map[error]map[string]PortPolicy{errLabFault: {"lab": {}}, errRefusedByLab: {"lab": {}, "archive": {}}} {
		race.Synctest(t, func(t *testing.T) {
			w := labWorld(t, err)
			e, s := w.owner(ports)
			defer e.Close()
			s.request("a")
			if got := s.request("corrected"); got.GetAnswer().GetFingerprint() != 1 {
				t.Errorf("%v: got %v, want a conflict", err, got)
			}
			w.wantSends("lab", 1)
		})
	}
}

func TestFailedToDoesNotAcceptOnBehalfOfTheReplyPort(t *testing.T) {
	for _, replyFrom := range []string{"lab", "errors", ""} {
		race.Synctest(t, func(t *testing.T) {
			w, want := labWorld(t, nil), accepted
			if replyFrom == "lab" {
				want = rejected
			}
			w.useSteps(func(l *Location) { l.Ports, l.FailedTo, l.ReplyFrom = []string{"lab"}, "errors", replyFrom }, rejecting("a"))
			for range 2 {
				got, _ := w.requestTerm(0, map[string]PortPolicy{"lab": {}, "errors": {}})
				wantVerdict(t, "reply_from: "+replyFrom, got, want)
			}
			w.want(replyFrom, "errors", "a")
		})
	}
}

func TestRenamingTheReplyPortDoesNotTurnARefusalIntoSuccess(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := labWorld(t, errRefusedByLab)
		for _, name := range []string{"lab", "renamed"} {
			w.location = func(l *Location) { l.Ports, l.ReplyFrom = []string{name}, name }
			got, _ := w.requestTerm(0, map[string]PortPolicy{name: {FailedTo: "errors", Destination: ledger.Destination{Renamed: []string{"lab"}}}, "errors": {}})
			wantVerdict(t, name, got, rejected)
		}
	})
}

func TestStoredRefusalOfAForgottenRequestProvesNoDelivery(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w, ports := labWorld(t, nil), map[string]PortPolicy{"lab": {FailedTo: "errors", Attempts: 3, Interval: time.Minute}, "errors": {}}
		w.servers, w.location = newQueueServers(w), func(l *Location) { l.Ports, l.ReplyFrom = []string{"lab"}, "lab" }
		e, s := w.owner(ports)
		defer e.Close()
		w.failPorts(map[string]error{"lab": errRefusedByLab, "errors": Unreachable("down")})
		wantVerdict(t, "first", s.request("a"), unavailable)
		w.failPorts(map[string]error{"lab": errBroken})
		wantVerdict(t, "second", s.request("a"), undecided)
		w.failPorts(nil)
		time.Sleep(2 * time.Minute)
		wantVerdict(t, "third", s.request("a"), accepted)
		w.want("", "lab", "a")
	})
}

func TestRemovingReplyFromDoesNotTurnAFaultIntoSuccess(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := labWorld(t, errLabFault)
		w.servers = newQueueServers(w)
		for _, when := range []string{"before", "after"} {
			got, _ := w.requestTerm(0, map[string]PortPolicy{"lab": {}})
			wantVerdict(t, when, got, rejected)
			w.location = nil
		}
	})
}

func TestSharedFailedToPortDoesNotTurnARefusalIntoSuccess(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w, labOpens := labWorld(t, nil), time.Now().Add(time.Second)
		afterArchive := func(now time.Time) (string, time.Time) {
			if now.Before(labOpens) {
				return "outside its window", labOpens
			}
			return "", time.Time{}
		}
		w.location = func(l *Location) { l.Ports, l.ReplyFrom = []string{"archive", "lab"}, "lab" }
		w.failPorts(map[string]error{"lab": errRefusedByLab, "archive": errRefusedByLab})
		for _, when := range []string{"first", "repeat"} {
			got, _ := w.requestTerm(0, map[string]PortPolicy{"lab": {FailedTo: "errors", Shut: afterArchive}, "archive": {FailedTo: "errors"}, "errors": {}})
			wantVerdict(t, when, got, rejected)
		}
	})
}
