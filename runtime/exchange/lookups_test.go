package exchange

import (
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

// sites returns a lookup whose answer names the port for its result. The ports in also get every result.
func (w *world) sites(also ...string) portPolicies {
	out := w.calling(appending("!"), "north", "south", "copy")
	out.ResponseRoute = func(p map[string]string) ([]string, error) { return append([]string{p["answer"]}, also...), nil }
	return portPolicies{"out": out, "north": {}, "south": {}, "copy": {}}
}

func TestAllPortsGetTheSameAnswer(t *testing.T) {
	for name, successors := range map[string][]string{"restart": {"node-a"}, "failback": {"node-b", "node-a"}, "queue servers": {"node-b"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			atEveryStep(t, func(w *world, cutAt int) bool {
				w.useChains()
				if name == "queue servers" {
					w.shareResponses()
				}
				ports := w.sites("copy")
				w.lookUp("north")
				cut := w.term(cutAt, ports)
				w.lookUp("south")
				for _, w.node = range successors {
					w.longTerm(ports)
				}
				site, other := "north", "south"
				if slices.Contains(w.contents("copy"), "a&south!") {
					site, other = other, site
				}
				w.want("in the end", "copy", "a&"+site+"!")
				w.want("in the end", site, "a&"+site+"!")
				w.want("in the end", other)
				w.wantLeft("in the end", 0)
				w.keepsNothing("in the end")
				return cut
			})
		})
	}
}

func TestARepeatInDoubtHasTheSameContent(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t)
		w.useChains()
		ports := portPolicies{"out": w.calling(appending("!"), "next"), "next": defaultRetry}
		w.lookUp("first")
		w.fail = func(port string, _ *Message) error {
			if port == "next" {
				return errGateway
			}
			return nil
		}
		w.term(0, ports)
		w.fail = nil
		w.lookUp("second")
		w.term(0, ports)
		w.want("after the restart", "next", "a&first!")
		w.wantSends("out", 1)
	})
}

func TestContentAndRouteComeFromOneAnswer(t *testing.T) {
	for name, c := range map[string]struct {
		also, resumes []string
		port, want    string
	}{
		"no port has it":                {nil, []string{""}, "south", "a&south!"},
		"a port has it":                 {[]string{"copy"}, []string{""}, "north", "a&north!"},
		"asked again by command":        {nil, []string{"out", ""}, "south", "a&south!"},
		"a port has it, and is asked":   {[]string{"copy"}, []string{"out", ""}, "south", "a&south!"},
		"an operator insists on a port": {nil, []string{"north", "north"}, "north", "a&south!"},
	} {
		race.Synctest(t, func(t *testing.T) {
			w := newWorld(t)
			w.useChains()
			ports := w.sites(c.also...)
			w.lookUp("north")
			w.fail = refusingAt("north", "")
			w.term(0, ports)
			w.fail = nil
			w.lookUp("south")
			for _, to := range c.resumes {
				w.wantSuspended("north")
				w.resume(to)
				w.term(0, ports)
			}
			w.want(name, c.port, c.want)
			w.wantSends("copy", len(c.also))
			w.wantLeft(name, 0)
		})
	}
}

func TestARefusedResultDependsOnNoNode(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t)
		w.useChains()
		w.lookUp("north")
		w.fail = refusingAt("north", "")
		w.term(0, w.sites())
		w.wantSuspended("repeats the lookup")
		w.keepsNothing("after the refusal")
		if node := w.machine.State().GetLocations()["in"].GetFates()["one"].OnlyOn(); node != "" {
			t.Errorf("the message needs the disk of %s", node)
		}
	})
}

func TestAFormerOwnerDoesNotSendItsEarlierResponse(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t)
		w.useChains()
		ports := portPolicies{"out": w.calling(appending("!"), "copy", "next", "spare"), "copy": {}, "next": stoppedPort, "spare": stoppedPort}
		w.lookUp("first")
		w.term(0, ports)
		w.node = "node-b"
		w.lookUp("second")
		w.term(0, ports)
		w.resume("out")
		ports["next"] = PortPolicy{}
		w.term(0, ports)

		ports["spare"] = PortPolicy{}
		w.node = "node-a"
		w.lookUp("first")
		w.longTerm(ports)
		w.wantSuspended("move the host to node-b")
		w.node = "node-b"
		w.resume("")
		w.term(0, ports)
		w.want("in the end", "spare", "a&second!")
	})
}

func TestARequestThatWaitsForItsResponseIsNotRejected(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t)
		w.useCalls("")
		w.servers = nil
		w.settleAfter("chain")
		w.lookUp("north")
		ports := w.sites("copy")
		ports["north"] = stoppedPort
		w.requestTerm(0, ports)
		w.node = "node-b"
		w.lookUp("south")
		answer, _ := w.requestTerm(0, w.sites("copy"))
		wantVerdict(t, "after the failover", answer, undecided)
		if !strings.Contains(answer.GetReason(), "stored only on node node-a") {
			t.Errorf("got the reason %q", answer.GetReason())
		}
	})
}

func TestASharedItemReturnsToTheNodeWithItsResponse(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newSharedWorld(t)
		w.useChains()
		w.lookUp("north")
		w.fail = refusingAt("north", "")
		ports := w.sites("copy")
		join := func(name string) *member { return w.join(name, PortPolicy{}, func(c *Config) { c.Ports = ports }) }
		poll := func(m *member) {
			m.list()
			time.Sleep(time.Second)
			waitIdle()
		}
		first := join("node-a")
		poll(first)
		first.die()
		w.fail = nil
		w.lookUp("south")
		w.resume("")
		other := join("node-b")
		time.Sleep(time.Second)
		poll(other)
		w.wantSuspended("stored only on node node-a")

		w.disks["restarted"] = w.disks["node-a"]
		restarted := join("restarted")
		for range 3 {
			time.Sleep(11 * time.Second)
			poll(other) // it always polls first
			poll(restarted)
		}
		w.want("after the restart", "north", "a&north!")
	})
}

func TestNoCallStartsWhileItsResponseCannotBeStored(t *testing.T) {
	forEachSettling(t, func(t *testing.T, after string) {
		race.Synctest(t, func(t *testing.T) {
			w := newWorld(t)
			w.useChains()
			w.location = func(l *Location) { l.Ports = []string{"out", "copy"} }
			w.settleAfter(after)
			var hasRoom atomic.Bool
			w.checkKept = func() error {
				if hasRoom.Load() {
					return nil
				}
				return errors.New("the disk is full")
			}
			e, s := w.owner(portPolicies{"out": w.calling(appending("!"), "next"), "next": {}, "copy": {}})
			defer e.Close()
			s.listEvery(time.Minute, 60)
			w.wantSends("out", 0)
			w.want("while the disk is full", "copy", "a")
			if state := portState(e, "out"); !strings.Contains(state.RetryError, "the disk is full") {
				t.Errorf("the port does not report the disk: %+v", state)
			}
			if e.cfg.Fate("in", "one").HasUnconfirmedSend() {
				t.Error("the next owner would find the message in doubt")
			}
			hasRoom.Store(true)
			s.listEvery(time.Minute, 2)
			w.want("with room", "next", "a&re a!")
			w.wantSends("out", 1)
		})
	})
}
