package exchange

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

type portPolicies = map[string]PortPolicy

var stoppedPort = PortPolicy{Shut: func(time.Time) (string, time.Time) { return "stopped", time.Time{} }}

// useChains is useCalls with default settings and no queue servers. The item "one" contains "a".
func (w *world) useChains() {
	w.useCalls("")
	w.servers = nil
	w.items["one"] = "a"
	w.location = func(l *Location) { l.Ports = []string{"out"} }
}

// lookUp makes the first port of a chain a lookup with the given answer.
func (w *world) lookUp(answer string) {
	w.response = func(m *Message) *adapterpb.Response {
		if m.GetContext()["fairlead.response_of"] != "" {
			return &adapterpb.Response{Body: []byte("booked")}
		}
		return &adapterpb.Response{Body: []byte(answer), Context: map[string]string{"answer": answer}, ReadOnly: true}
	}
}

// shareResponses adds queue servers, which store only responses.
func (w *world) shareResponses() ContentStore {
	servers := newQueueServers(w)
	change := w.location
	w.location = func(l *Location) {
		change(l)
		l.OpenResponseStore = func() ContentStore { return servers }
	}
	return servers
}

func (w *world) wantLeft(when string, n int) {
	w.t.Helper()
	if got := w.left(); got != n {
		w.t.Errorf("%s: %d items are at the source, want %d (reason: %q)", when, got, n, w.reason("one"))
	}
}

func TestAWaitingResultFollowsTheLatestAnswer(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t)
		w.useChains()
		out := w.calling(appending("!"), "slow", "fast")
		out.ResponseRoute = func(p map[string]string) ([]string, error) { return []string{p["answer"]}, nil }
		ports := portPolicies{"out": out, "slow": stoppedPort, "fast": {}}
		w.lookUp("slow")
		w.term(0, ports)
		w.wantLeft("while the port is stopped", 1)
		w.keepsNothing("while the port is stopped")
		w.node = "node-b"
		w.lookUp("fast")
		w.term(0, ports)
		w.want("after the failover", "fast", "a&fast!")
		w.wantLeft("after the failover", 0)
	})
}

func TestResumingAChain(t *testing.T) {
	for name, c := range map[string]struct{ answer, refusing, to, port, want string }{
		"asks again":               {answer: "nothing", port: "next", want: "a&found"},
		"to the lookup":            {answer: "nothing", to: "out", port: "next", want: "a&found"},
		"redirects the order":      {answer: "nothing", to: "spare", port: "spare", want: "a"},
		"retries a refused result": {answer: "first", refusing: "next", port: "next", want: "a&found"},
		"redirects the result":     {answer: "first", refusing: "next", to: "spare", port: "spare", want: "a&found"},
	} {
		race.Synctest(t, func(t *testing.T) {
			w := newWorld(t)
			w.useChains()
			w.lookUp(c.answer)
			w.fail = refusingAt(c.refusing, "")
			ports := portPolicies{"out": w.calling(rejecting("nothing"), "next"), "next": {}, "spare": {}}
			w.term(0, ports)
			w.wantSuspended("send port")
			w.fail = nil
			w.lookUp("found")
			w.resume(c.to)
			w.term(0, ports)
			w.want(name, c.port, c.want)
			w.wantLeft(name, 0)
		})
	}
}

func TestAnotherAnswerNeverShiftsTheParts(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t)
		w.useChains()
		w.lookUp("b&c")
		w.fail = refusingAt("next", "c")
		ports := portPolicies{"out": w.calling(splitting("&"), "next"), "next": {}}
		w.term(0, ports)
		w.fail = nil
		w.lookUp("new&b&c")

		w.node = "node-b"
		w.resume("")
		w.term(0, ports)
		w.wantSuspended("stored only on node node-a")

		w.node = "node-a"
		w.resume("")
		w.term(0, ports)
		w.wantSorted("with the first answer", "next", "a b c")
		w.wantLeft("with the first answer", 0)
		w.keepsNothing("in the end")
	})
}

func TestALostResponseSuspendsItsItem(t *testing.T) {
	for name, c := range map[string]struct {
		remedy func(*world)
		calls  int
	}{
		"its node returns":     {func(w *world) { w.node = "node-a" }, 1},
		"the call is repeated": {func(w *world) { w.resume("out") }, 2},
	} {
		race.Synctest(t, func(t *testing.T) {
			w := newWorld(t)
			w.useChains()
			ports := portPolicies{"out": w.calling(appending("!"), "next"), "next": stoppedPort}
			w.term(0, ports)
			ports["next"] = PortPolicy{}
			w.node = "node-b"
			w.term(0, ports)
			w.resume("")
			w.term(0, ports)
			w.wantSuspended("stored only on node node-a")
			c.remedy(w)
			e, s := w.owner(ports)
			defer e.Close()
			s.listEvery(10*time.Second, 6)
			w.want(name, "next", "a&re a!")
			w.wantSends("out", c.calls)
			w.wantLeft(name, 0)
		})
	}
}

func TestAResponseUsesTheQueueServersWithoutASetting(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t)
		w.useChains()
		servers := w.shareResponses()
		out := w.calling(appending("!"), "next")
		w.term(0, portPolicies{"out": out, "next": stoppedPort})
		w.node = "node-b"
		w.term(0, portPolicies{"out": out, "next": {}})
		w.want("after the failover", "next", "a&re a!")
		w.wantSends("out", 1)
		if left := servers.Items("in"); len(left) != 0 {
			t.Errorf("the queue servers still have %v", left)
		}
	})
}

func TestALookupIsNotAskedAgainAfterTheNextCall(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t)
		w.useChains()
		w.lookUp("open")
		ports := portPolicies{"out": w.calling(appending("!"), "erp"), "erp": w.calling(appending("?"), "next"), "next": stoppedPort}
		w.term(0, ports)
		ports["next"] = PortPolicy{}
		w.term(0, ports)
		w.want("after the restart", "next", "a&open!&booked?")
		w.wantSends("out", 1)
		w.wantSends("erp", 1)
	})
}

func TestAPartlyDeliveredResultKeepsItsLookupFromTheBackup(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t)
		w.useChains()
		w.lookUp("found")
		out := w.calling(appending("!"), "next", "copy")
		backup := out
		out.Backup = "erp"
		ports := portPolicies{"out": out, "erp": backup, "next": stoppedPort, "copy": {}}
		w.term(0, ports)
		w.node = "node-b"
		w.lookUp("changed")
		w.term(0, ports)
		w.resume("out")
		w.fail = refusingAt("out", "")
		w.term(0, ports)
		w.wantSuspended(`send port "out"`)
		w.wantSends("copy", 1)
	})
}

func TestDrainFinishesTheResultsOfACall(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t)
		w.useChains()
		out := w.calling(splitting("&"), "next")
		out.ResponseSteps = &delaying{out.ResponseSteps}
		e, s := w.owner(portPolicies{"out": out, "next": {}})
		s.list()
		drainSoon(t, e)
		w.wantSorted("after the drain", "next", "a re a")
		w.wantLeft("after the drain", 0)
	})
}

func TestPartsOfResultsOfPartsAreNumberedOnce(t *testing.T) {
	t.Parallel()
	atEveryStep(t, func(w *world, cutAt int) bool {
		w.useChains()
		w.items["one"] = "a,b"
		w.useSteps(func(l *Location) { l.Ports = []string{"out"} }, splitting(","))
		w.lookUp("x")
		w.shareResponses()
		r := recordNumbers(w)
		ports := portPolicies{"out": w.calling(splitting("&"), "next"), "next": numberedPort}
		cut := w.term(cutAt, ports)
		w.node = "node-b"
		w.term(0, ports)
		w.wantSorted("after the failover", "next", "a b x x")
		if got := slices.Sorted(maps.Values(r.numbers)); !slices.Equal(got, []string{"1", "2", "3", "4"}) {
			w.t.Errorf("got the numbers %v, want 1 to 4", got)
		}
		w.wantLeft("after the failover", 0)
		return cut
	})
}

func TestADetachedCallContinuesWithNestedResults(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t)
		w.useChains()
		w.settleAfter("call")
		ports := portPolicies{"out": w.calling(appending("!"), "erp"), "erp": stoppedPort, "next": {}}
		w.term(0, ports)
		w.wantLeft("after the first call", 0)
		w.settleAfter("chain")
		ports["erp"] = PortPolicy{ResponseTo: []string{"next"}}
		w.term(0, ports)
		w.want("after the deployment", "next", "re a&re a!")
		w.keepsNothing("in the end")
	})
}

func TestAResultKeepsPropertiesButItsReplyDoesNot(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t)
		w.useCalls("erp")
		w.settleAfter("chain")
		w.lookUp("gold")
		erp := w.calling(appending("?"), "gold")
		erp.ResponseRoute = func(p map[string]string) ([]string, error) { return []string{p["answer"]}, nil }
		answer, _ := w.requestTerm(0, portPolicies{"out": w.calling(appending("!"), "erp"), "erp": erp, "gold": {}})
		wantLastAnswer(t, "the request", answer, "a&gold!&booked?")
		w.want("the request", "gold", "a&gold!&booked?")
		if got := answer.GetAnswer().GetResponse().GetContext(); got["answer"] != "" {
			t.Errorf("the reply has a property of the lookup: %v", got)
		}
	})
}

func TestRewiringAChainRepeatsNoCall(t *testing.T) {
	for _, first := range [][2]string{{"out", "erp"}, {"erp", "out"}} {
		race.Synctest(t, func(t *testing.T) {
			w := newWorld(t)
			w.useChains()
			ports := portPolicies{"out": w.calling(appending("!"), "erp"), "erp": w.calling(appending("?"), "next"), "next": stoppedPort}
			for _, port := range first {
				w.location = func(l *Location) { l.Ports = []string{port} }
				w.term(0, ports)
				ports["next"] = PortPolicy{}
			}
			w.wantSends("erp", 1)
			w.wantLeft("after the deployment", 0)
		})
	}
}

func TestARepeatGetsTheOutcomeOfAChainWhoseAnswerIsLost(t *testing.T) {
	t.Parallel()
	for refusing, want := range map[string]adapterpb.Verdict{"": accepted, "erp": rejected} {
		atEveryStep(t, func(w *world, cutAt int) bool {
			w.useCalls("erp")
			w.servers = nil
			w.settleAfter("chain")
			w.shareResponses()
			w.lookUp("found")
			w.fail = refusingAt(refusing, "")
			ports := portPolicies{"out": w.calling(appending("!"), "erp", "copy"), "erp": {FailedTo: "errors"}, "copy": {}, "errors": {}}
			_, cut := w.requestTerm(cutAt, ports)
			w.node = "node-b"
			answer, _ := w.requestTerm(0, ports)
			wantVerdict(w.t, "the repeat", answer, want)
			w.want("the repeat", "copy", "a&found!")
			return cut
		})
	}
}
