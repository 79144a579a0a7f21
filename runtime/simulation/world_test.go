package simulation

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// ttl is the lease's duration in a simulated cluster.
const ttl = time.Second

// timing holds raft's timeouts. The median election takes 300 ms.
var timing = ledger.Timing{
	Heartbeat: 150 * time.Millisecond, Election: 150 * time.Millisecond,
	LeaderLease: 75 * time.Millisecond, Commit: 10 * time.Millisecond,
}

// plan describes a cluster.
type plan struct {
	seed          uint64
	nodes, voters int
	groups        []string
	// preferred has the preferred owners of all groups, the best first.
	preferred []string
	// idle: the groups have no items.
	idle bool
	// profileName is the product's profile that the nodes start with, if any.
	profileName string
	// keepsVoters: the leader replaces servers whose disk is lost, so that one disk may be
	// lost.
	keepsVoters bool
	sabotage    sabotage
}

// world is a simulated cluster in one synctest bubble.
type world struct {
	plan
	began time.Time
	nodes []*node
	// tasks waits for all goroutines of the world.
	tasks sync.WaitGroup

	mu      sync.Mutex
	draws   map[uint64]uint64 // count of drawn numbers by stream
	net     network
	check   *checker
	items   *items
	trap    *trap
	longest time.Duration // the longest lease of any node
	sent    []*pb.Command // the latest proposed commands
	ids     int           // number of message IDs
	history history
	// differed: a replica has differed, so nodes may be refused for that reason.
	differed atomic.Bool
}

func newWorld(p plan) *world {
	w := &world{plan: p, began: time.Now(), draws: map[uint64]uint64{}, longest: max(ttl, p.profile().Lease), net: newNetwork(p.nodes)}
	w.check = newChecker(w)
	w.items = newItems(w)
	for i := range p.nodes {
		w.nodes = append(w.nodes, newNode(w, i))
	}
	return w
}

// version returns the ledger version. Some schedules use the last version before the profile
// became a cluster setting, as in a cluster that still has nodes of that version.
func (p plan) version() uint32 {
	if p.seed%12 == 9 || p.sabotage == unnamed {
		return ledger.VersionOfSettings - 1
	}
	return ledger.MachineVersion
}

// boot starts all nodes, creates the cluster and deploys the groups.
func (w *world) boot() {
	var servers []ledger.Server
	for _, n := range w.nodes {
		n.start()
	}
	for _, n := range w.nodes[:w.voters] {
		servers = append(servers, ledger.Server{Node: n.name, Address: n.name, Voter: true, Disk: n.process().disk})
	}
	for _, n := range w.nodes[:w.voters] {
		if err := n.process().ledger.Bootstrap(servers); err != nil {
			w.fail("bootstrap: %v", err)
		}
	}
	w.deploy()
}

// deploy sets the ledger's version and deploys the groups.
func (w *world) deploy() {
	upgrade := &pb.Command{Kind: &pb.Command_Upgrade{Upgrade: &pb.Upgrade{Version: w.version()}}}
	w.until(5*max(ttl, w.profile().Lease), "the ledger's version", func() bool {
		err := w.order(w.nodes[0], upgrade)
		return err == nil || errors.Is(err, ledger.ErrStale) // the response to the first attempt was lost
	})
	locations, sources := map[string]string{}, map[string]*pb.Source{}
	for _, g := range w.groups {
		locations[location(g)], sources[location(g)] = g, &pb.Source{Identity: "source of " + g}
	}
	deploy := &pb.Command{Kind: &pb.Command_Deploy{Deploy: &pb.Deploy{Version: 1, Groups: w.groups, Locations: locations, Sources: sources}}}
	w.until(5*time.Second, "the first deployment", func() bool { return w.order(w.nodes[0], deploy) == nil })
}

// close ends all nodes and goroutines.
func (w *world) close() {
	for _, n := range w.nodes {
		n.crash(everything)
	}
	w.tasks.Wait()
}

// until waits for a condition. If the condition is not met in time, that is a violation, and
// until returns false.
func (w *world) until(limit time.Duration, what string, met func() bool) bool {
	for end := time.Now().Add(limit); !met(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			w.fail("not within %v: %s", limit, what)
			return false
		}
	}
	return true
}

// now returns the time since the start of the world, which events carry.
func (w *world) now() time.Duration { return time.Since(w.began) }

// Streams of random numbers. Each independent part has its own stream, so that a change in
// one part does not affect the numbers of another.
const (
	streamDisk = iota + 1
	streamClock
	streamHandler
	streamSource
	streamThaw
	streamRaft // the next stream is for the answers
	_
	streamBeat
	_
	streamCall
	_
)

// draw returns the next number of a stream. It depends on the seed, the stream and the
// number of earlier draws, not on the order in which goroutines run.
func (w *world) draw(stream, a, b int) uint64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.drawLocked(stream, a, b)
}

func (w *world) drawLocked(stream, a, b int) uint64 {
	key := uint64(stream)<<48 | uint64(a)<<24 | uint64(b)
	w.draws[key]++
	return mix(mix(w.seed^mix(key)) + w.draws[key])
}

// mix is the finalizer of SplitMix64.
func mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// span returns a duration between least and most for a random number. Its resolution of a
// nanosecond makes simultaneous events rare.
func span(x uint64, least, most time.Duration) time.Duration {
	return least + time.Duration(x%uint64(most-least))
}

// keptCommands is how many commands are kept for a repeated delivery.
const keptCommands = 40

func (w *world) remember(c *pb.Command) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.sent) == keptCommands {
		w.sent = w.sent[1:]
	}
	w.sent = append(w.sent, c)
}

// report is the result of a schedule.
type report struct {
	violations []string
	trace      uint64 // sum over all events
	events     []string
	healed     time.Duration // from the end of all faults until every group was running
	acts       int
}

func (w *world) report() report {
	w.mu.Lock()
	defer w.mu.Unlock()
	return report{
		violations: w.history.violations, trace: w.history.sum, events: w.history.last(),
		healed: w.check.healed, acts: w.check.acts,
	}
}

// history has the latest events.
type history struct {
	events     []event // a ring buffer
	count      int
	sum        uint64
	violations []string
}

type event struct {
	at   time.Duration
	text string
}

const keptEvents = 200

func (w *world) note(format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.noteLocked(format, args...)
}

func (w *world) noteLocked(format string, args ...any) {
	h := &w.history
	e := event{w.now(), fmt.Sprintf(format, args...)}
	if len(h.events) < keptEvents {
		h.events = append(h.events, e)
	} else {
		h.events[h.count%keptEvents] = e
	}
	h.count++
	sum := mix(uint64(e.at))
	for i := range len(e.text) {
		sum = (sum ^ uint64(e.text[i])) * 0x100000001b3
	}
	h.sum += mix(sum) // independent of the order within one moment
}

func (h *history) last() (lines []string) {
	for i := h.count - len(h.events); i < h.count; i++ {
		e := h.events[i%keptEvents]
		lines = append(lines, fmt.Sprintf("%11.6fs %s", e.at.Seconds(), e.text))
	}
	return lines
}

// fail records a violation of a rule.
func (w *world) fail(format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.failLocked(format, args...)
}

func (w *world) failLocked(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	w.noteLocked("VIOLATION %s", text)
	if len(w.history.violations) < 10 {
		w.history.violations = append(w.history.violations, fmt.Sprintf("at %v: %s", w.now(), text))
	}
}
