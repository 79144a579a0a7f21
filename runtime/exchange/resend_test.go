package exchange

import (
	"testing"
	"testing/synctest"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// doubtScenario has the item "a" suspended in doubt, at a port whose probes are always
// inconclusive.
type doubtScenario struct {
	*world
	e *Exchange
	s *source
	// results are the outcomes of the next sends; later ones succeed.
	results []error
}

func newDoubtScenario(t *testing.T, results ...error) *doubtScenario {
	t.Helper()
	c := &doubtScenario{world: newWorld(t, "a"), results: append([]error{errBroken}, results...)}
	c.probe = func(string, *Message) adapterpb.Arrival { return adapterpb.Arrival_ARRIVAL_UNSPECIFIED }
	c.fail = func(string, *Message) (err error) {
		if len(c.results) > 0 {
			err, c.results = c.results[0], c.results[1:]
		}
		return err
	}
	c.takeOver()
	t.Cleanup(func() { c.s.end(); c.e.Close() })
	c.expect(1, false)
	return c
}

func (c *doubtScenario) takeOver() {
	if c.e != nil {
		c.s.end()
		c.e.Close()
	}
	policy := retrying(3)
	policy.SuspendInDoubt = true
	c.e, c.s = c.owner(map[string]PortPolicy{"out": policy})
}

func (c *doubtScenario) resume() { c.command(c.e, pb.OrderItems_RESUME, "", "a") }

// expect waits out all retries, and then checks the number of sends and whether the item was
// delivered or suspended.
func (c *doubtScenario) expect(sends int, delivered bool) {
	c.t.Helper()
	c.s.list()
	time.Sleep(20 * time.Second)
	synctest.Wait()
	state, arrived := c.fate("a"), len(c.arrivals("out")) == 1
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.sends["out"] != sends || arrived != delivered || (state == pb.Fate_SUSPENDED) == delivered {
		c.t.Fatalf("%d sends, arrived %v, state %v; want %d sends, arrived %v", c.sends["out"], arrived, state, sends, delivered)
	}
}

func TestResumeSendsMessageInDoubt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newDoubtScenario(t)
		c.takeOver() // the resume need not reach the owner that suspended
		c.resume()
		c.expect(2, true)
	})
}

func TestResumeSurvivesPortOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newDoubtScenario(t, Unreachable("down"), Unreachable("down"))
		c.resume()
		c.expect(4, true)
	})
}

func TestNewDoubtAfterResumeSuspendsAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newDoubtScenario(t, errBroken)
		c.resume()
		c.expect(2, false)
		c.resume()
		c.expect(3, true)
	})
}

func TestSuccessorDoesNotReuseResume(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newDoubtScenario(t, errBroken)
		c.resume()
		c.s.list()
		waitIdle() // the send has failed ambiguously, and waits for its retry
		c.takeOver()
		c.expect(2, false)
		c.resume()
		c.expect(3, true)
	})
}

// A lagging replica may still show a resume that this owner has already used.
func TestStaleResumePermitsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newDoubtScenario(t, errBroken)
		c.resume()
		c.mu.Lock()
		stale := c.machine.State().GetLocations()["in"].GetFates()["a"]
		c.lagging = map[string]*pb.Fate{"a": stale}
		c.mu.Unlock()
		c.expect(2, false)
		c.e.Refresh()
		c.expect(2, false)
	})
}

func TestResumeSurvivesFailover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newDoubtScenario(t)
		c.commandWithoutRefresh(pb.OrderItems_RESUME, "", "a")
		c.takeOver()
		c.expect(2, true)
	})
}
