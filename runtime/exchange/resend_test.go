package exchange

import (
	"testing"
	"testing/synctest"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// doubtScenario has the item "a" suspended in doubt, at a port that can never tell what arrived.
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

func (c *doubtScenario) resume() { c.order(c.e, pb.OrderItems_RESUME, "", "a") }

// expect lets all retries pass. The item must then be delivered or suspended, after so many sends.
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

func TestResumeSendsAMessageInDoubt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newDoubtScenario(t)
		c.takeOver() // the resume need not reach the owner that suspended
		c.resume()
		c.expect(2, true)
	})
}

func TestResumeOutlastsAnOutageOfThePort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newDoubtScenario(t, Unreachable("down"), Unreachable("down"))
		c.resume()
		c.expect(4, true)
	})
}

func TestNewDoubtAfterAResumeSuspendsAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newDoubtScenario(t, errBroken)
		c.resume()
		c.expect(2, false)
		c.resume()
		c.expect(3, true)
	})
}

func TestSuccessorDoesNotReuseAResume(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newDoubtScenario(t, errBroken)
		c.resume()
		c.s.list()
		calm() // the send has failed ambiguously, and waits for its retry
		c.takeOver()
		c.expect(2, false)
		c.resume()
		c.expect(3, true)
	})
}

// A replica that lags may still show a resume that this owner has used up.
func TestAStaleResumePermitsNothing(t *testing.T) {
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

func TestAResumeOutlastsAChangeOfOwner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newDoubtScenario(t)
		c.orderUnheard(pb.OrderItems_RESUME, "", "a")
		c.takeOver()
		c.expect(2, true)
	})
}
