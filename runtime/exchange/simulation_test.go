package exchange

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/internal/testkit/testsize"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

var schedules = flag.Int("schedules", 0, "number of schedules for TestSimulation")

// TestSimulation runs the real intake, deliveries and ledger state machine on simulated time. Each seed
// gives a flow and a schedule of versions, outages and restarts. simulation_checks_test.go has the invariants.
//
// A seed does not fix the order of goroutines or the jitter of retries, so repeat one that has failed:
//
//	go test ./runtime/exchange -run 'TestSimulation/^1234$' -schedules 20000 -count 20
func TestSimulation(t *testing.T) {
	n := testsize.Pick(t, 300, 3000)
	if race.Enabled {
		n /= 10
	}
	if *schedules > 0 {
		n = *schedules
	}
	defer debug.SetGCPercent(debug.SetGCPercent(400)) // the heap is tiny
	spoolDir := t.TempDir()
	for seed := range n {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			race.Synctest(t, func(t *testing.T) { newSimulation(t, uint64(seed), spoolDir).run() })
		})
	}
}

const (
	simPollInterval = 4 * time.Second
	// simPatience is how long a send may take once nothing stands in its way. It covers the breakers' backoff.
	simPatience = 5 * time.Minute
)

// simPorts pass messages on only to later ports, so there are no loops. Routes lead to the first four.
var simPorts = []string{"a", "b", "c", "d", "e", "f"}

type sourceKind string

const (
	folderSource sourceKind = "folder" // a new version overwrites the previous one
	feedSource   sourceKind = "feed"   // lists every version
	brokerSource sourceKind = "broker"
)

// simulation is one schedule. The world's lock guards what changes.
type simulation struct {
	*world
	rand  *rand.Rand
	began time.Time
	log   []string

	kind     sourceKind
	flow     Location
	policies portPolicies
	lookups  bool // responses are read-only
	records  int

	e        *Exchange
	handler  *simHandler
	versions []*simVersion // oldest first
	down     map[string]bool
	readOnly bool // the source cannot remove the items that are locked
}

// simVersion is an item, with what the source and the destinations have seen of it.
type simVersion struct {
	key, record string
	serial      int
	size        int64
	route       []string
	refusedBy   map[string]bool
	failures    map[string]int // remaining temporary ones, by port
	locked      bool

	atSource, setAside, discarded bool
	arrived, refused              map[hop]bool
}

// hop is a message at a port. via names the ports whose responses have led to it.
type hop struct{ port, via string }

func newSimulation(t *testing.T, seed uint64, spoolDir string) *simulation {
	s := &simulation{world: newWorld(t), rand: rand.New(rand.NewPCG(seed, 0)), began: time.Now(), down: map[string]bool{}}
	s.spoolDir = spoolDir
	s.shares = true
	s.disks = map[string]ContentStore{"node-a": newMemoryStore(), "node-b": newMemoryStore()}
	caller := simCaller{s.world, map[string]time.Duration{}}
	for _, port := range simPorts {
		caller.delays[port] = oneOf(s, 0, time.Millisecond, 200*time.Millisecond, 200*time.Millisecond, 3500*time.Millisecond)
	}
	s.configure = func(c *Config) { c.BatchCaller = singleCaller{caller} }
	s.kind = oneOf(s, folderSource, feedSource, brokerSource)
	s.records = oneOf(s, 1, 2, 8)
	s.lookups = s.oneIn(2)
	s.chooseFlow()
	s.choosePolicies()
	s.location = func(l *Location) { *l = s.flow }
	s.fail = s.receive
	s.probe = s.answerProbe
	s.response = func(m *Message) *adapterpb.Response {
		return &adapterpb.Response{Body: []byte(trailOf(m)), ReadOnly: s.lookups}
	}
	return s
}

func oneOf[T any](s *simulation, choices ...T) T { return choices[s.rand.IntN(len(choices))] }

func (s *simulation) oneIn(n int) bool { return s.rand.IntN(n) == 0 }

func (s *simulation) note(format string, args ...any) {
	s.log = append(s.log, fmt.Sprintf("%8.3f ", time.Since(s.began).Seconds())+fmt.Sprintf(format, args...))
}

func (s *simulation) chooseFlow() {
	s.flow = Location{Name: "in", Ports: simPorts[:oneOf(s, 1, 2, 2, 3, 3)], MaxInFlight: oneOf(s, 1, 2, 16), Quiet: true}
	s.flow.Ordered = s.oneIn(10)
	s.flow.AtLeastOnce = s.oneIn(10) && s.kind != folderSource // a saved file can return late; see flow-control.md
	if s.oneIn(3) {
		s.flow.Route = func(p map[string]string) ([]string, error) { return strings.Fields(p["route"]), nil }
	}
	if s.flow.MaxInFlight == 16 && !s.flow.Ordered && s.oneIn(2) {
		s.flow.MinInFlight, s.flow.FixedOffers = 2, true
		s.note("paced")
	}
	s.note("%s, max_in_flight %d, ordered %t, at least once %t, routes %t, lookups %t",
		s.kind, s.flow.MaxInFlight, s.flow.Ordered, s.flow.AtLeastOnce, s.flow.Route != nil, s.lookups)
}

func (s *simulation) choosePolicies() {
	s.policies = portPolicies{}
	for i, port := range simPorts {
		p := PortPolicy{Attempts: 10, Interval: oneOf(s, time.Second, 20*time.Second), Backoff: 1}
		if later := simPorts[i+1:]; len(later) > 0 {
			switch s.rand.IntN(6) {
			case 0, 1, 2:
				p.Backup = oneOf(s, later...)
				p.BackupAfter = oneOf(s, 0, 0, 10*time.Second)
			case 3:
				p.FailedTo = oneOf(s, later...)
			}
			if s.oneIn(6) {
				p.ResponseTo = []string{oneOf(s, later...)}
			}
		}
		s.policies[port] = p
		s.note("port %s: backup %q after %v, failed_to %q, response_to %v", port, p.Backup, p.BackupAfter, p.FailedTo, p.ResponseTo)
	}
	s.flow.SettleAfter = "chain"
}

func (s *simulation) run() {
	s.startOwner()
	defer func() {
		s.stopOwner()
		if s.t.Failed() {
			s.t.Log("\n" + strings.Join(s.log, "\n"))
		}
	}()
	for range 10 + s.rand.IntN(25) {
		s.act()
		s.pass(oneOf(s, 0, 300*time.Millisecond, simPollInterval, 3*simPollInterval))
	}
	s.await(s.overdueSend)
	for _, i := range s.rand.Perm(len(simPorts)) {
		s.change(func() { s.setDown(simPorts[i], false) })
		s.await(s.overdueSend)
	}
	s.change(func() { s.readOnly = false })
	s.await(s.unfinishedItem)
	s.await(s.unmarkedItem)
	s.decideSuspended()
	s.await(s.unfinishedItem)
}

func (s *simulation) act() {
	switch n := s.rand.IntN(20); {
	case n < 10:
		s.change(s.addVersion)
	case n < 15:
		port := oneOf(s, "a", "b", oneOf(s, simPorts...))
		s.change(func() { s.setDown(port, !s.down[port]) })
	case n < 16:
		s.restart()
	case n < 17:
		s.change(func() {
			s.readOnly = !s.readOnly && s.kind != brokerSource
			s.note("source is read-only: %t", s.readOnly)
		})
	default:
		s.await(s.overdueSend)
	}
}

// change runs f under the lock, once the exchange is at rest.
func (s *simulation) change(f func()) {
	synctest.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *simulation) setDown(port string, down bool) {
	if s.down[port] != down {
		s.note("port %s is down: %t", port, down)
	}
	s.down[port] = down
}

func (s *simulation) addVersion() {
	v := &simVersion{
		record: fmt.Sprint("r", s.rand.IntN(s.records)), serial: len(s.versions), route: s.flow.Ports,
		size: oneOf[int64](s, 10, 300<<10), locked: s.oneIn(2), atSource: true,
		refusedBy: map[string]bool{}, failures: map[string]int{}, arrived: map[hop]bool{}, refused: map[hop]bool{},
	}
	v.key = fmt.Sprintf("%s.%d", v.record, v.serial)
	if s.flow.Route != nil && s.oneIn(2) {
		v.route = strings.Fields(oneOf(s, "a", "b", "a b", "a c", "b c d"))
	}
	for _, port := range simPorts {
		if s.oneIn(20) || s.policies[port].HasFallback() && s.oneIn(4) {
			v.refusedBy[port] = true
		}
		if s.oneIn(8) {
			v.failures[port] = 1
		}
	}
	for _, earlier := range s.before(v) {
		earlier.atSource = earlier.atSource && s.kind != folderSource
	}
	s.versions = append(s.versions, v)
	s.note("new %s to %v, %d bytes, locked %t", v.key, v.route, v.size, v.locked)
}

// before returns the earlier versions of v's record.
func (s *simulation) before(v *simVersion) []*simVersion {
	return slices.DeleteFunc(slices.Clone(s.versions[:v.serial]), func(other *simVersion) bool { return other.record != v.record })
}

func (s *simulation) version(key string) *simVersion {
	return s.versions[slices.IndexFunc(s.versions, func(v *simVersion) bool { return v.key == key })]
}

func (s *simulation) fateOf(v *simVersion) *pb.Fate {
	return s.machine.State().GetLocations()["in"].GetFates()[v.key]
}

// restart replaces the adapter, moves the host, or crashes the owner within its next few effects.
func (s *simulation) restart() {
	how := oneOf(s, "adapter restart", "drain", "crash")
	s.change(func() { s.note("%s begins", how) })
	switch how {
	case "adapter restart":
		s.handler.stop()
		synctest.Wait()
		s.startHandler()
		return
	case "drain":
		ctx, cancel := context.WithTimeout(s.t.Context(), 10*time.Second)
		defer cancel()
		s.e.Drain(ctx)
	case "crash":
		s.change(func() {
			s.addVersion()
			s.cutAt = s.steps + 1 + s.rand.IntN(10)
		})
		s.pass(simPollInterval)
	}
	s.stopOwner()
	s.cutAt = 0
	s.node = oneOf(s, "node-a", "node-a", "node-b")
	s.startOwner()
}

func (s *simulation) startOwner() {
	s.note("%s takes over", s.node)
	s.e, _ = s.owner(s.policies)
	s.e.committer.CountActive(-1000) // so that no commit waits for a batch; see simCaller
	s.startHandler()
}

func (s *simulation) stopOwner() {
	s.e.cancel()
	s.handler.stop()
	s.e.Close()
}

// decideSuspended follows the manual: it discards the overtaken messages, and resumes the others.
func (s *simulation) decideSuspended() {
	keys := map[pb.OrderItems_Order][]string{}
	s.change(func() {
		for _, v := range s.versions {
			clear(v.refusedBy)
			if fate := s.fateOf(v); fate.GetState() == pb.Fate_SUSPENDED {
				command := pb.OrderItems_RESUME
				if items.IsOvertaken(fate) {
					command = pb.OrderItems_DISCARD
					v.discarded = true
				}
				keys[command] = append(keys[command], v.key)
				s.note("%v %s", command, v.key)
			}
		}
	})
	for command := range keys {
		s.command(s.e, command, "", keys[command]...)
	}
}

// pass lets time pass while the source is polled.
func (s *simulation) pass(d time.Duration) {
	for ; d > 0; d -= simPollInterval {
		s.handler.poll()
		time.Sleep(min(d, simPollInterval))
	}
}

// await lets time pass until check finds no problem.
func (s *simulation) await(check func() (problem string)) {
	for deadline := time.Now().Add(simPatience); ; s.pass(simPollInterval) {
		var problem string
		s.change(func() { problem = check() })
		if problem == "" {
			return
		}
		if time.Now().After(deadline) {
			s.change(s.noteFates)
			s.t.Fatal(problem)
		}
	}
}

func (s *simulation) noteFates() {
	for _, v := range s.versions {
		if f := s.fateOf(v); f != nil {
			s.note("%s is %v: pending %v, delivered %v, kept on %q", v.key, f.GetState(), f.GetPending(), f.GetDelivered(), f.GetKeptOn())
		}
	}
}

// trailOf returns a message's item key, a slash, and the ports that have responded on its way.
func trailOf(m *Message) string {
	return string(m.GetParts()[0].GetInline()) + m.GetContext()["fairlead.response_port"]
}

// receive plays the destinations.
func (s *simulation) receive(port string, m *Message) error {
	key, via, _ := strings.Cut(trailOf(m), "/")
	v := s.version(key)
	at := hop{port, via}
	switch {
	case s.down[port]:
		return Unreachable("connection refused")
	case v.failures[port] > 0:
		v.failures[port]--
		s.note("%s fails at %v", key, at)
		return errTryLater
	case v.refusedBy[port]:
		v.refused[at] = true
		s.note("%s is refused at %v", key, at)
		return errInvalid
	}
	s.note("%s arrives at %v", key, at)
	s.checkArrival(v, at)
	v.arrived[at] = true
	return nil
}

// answerProbe cannot confirm a call, whose response would then be lost.
func (s *simulation) answerProbe(port string, m *Message) adapterpb.Arrival {
	switch {
	case !slices.Contains(s.arrived[port], m.GetId()):
		return adapterpb.Arrival_ARRIVAL_ABSENT
	case len(s.policies[port].ResponseTo) > 0:
		return adapterpb.Arrival_ARRIVAL_UNKNOWN
	}
	return adapterpb.Arrival_ARRIVAL_ARRIVED
}

func TestOverwrittenFilesDoNotBlockAnotherPort(t *testing.T) {
	spoolDir := t.TempDir()
	race.Synctest(t, func(t *testing.T) {
		s := newSimulation(t, 0, spoolDir)
		s.kind = folderSource
		s.flow = Location{Name: "in", Ports: []string{"a", "b"}, MaxInFlight: 1, Quiet: true}
		s.policies = portPolicies{"a": {}, "b": {}}
		s.down["b"] = true
		s.startOwner()
		defer s.stopOwner()
		// Each file that waits for port b is overwritten, so nothing proves that the source keeps what is read.
		for i := range 20 {
			s.change(func() {
				v := &simVersion{key: fmt.Sprint("v", i), record: fmt.Sprint("r", i/2), serial: i, route: s.flow.Ports, atSource: true, arrived: map[hop]bool{}}
				for _, earlier := range s.before(v) {
					earlier.atSource = false
				}
				s.versions = append(s.versions, v)
			})
			s.pass(simPollInterval)
		}
		s.await(s.overdueSend)
		s.change(func() { s.setDown("b", false) })
		s.await(s.unfinishedItem)
		for _, v := range s.versions {
			if len(v.arrived) == 1 {
				t.Errorf("%s reached only %v", v.key, v.arrived)
			}
		}
	})
}
