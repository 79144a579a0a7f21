package simulation

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
)

// node is a machine with its clock, its disk, the runtime's process and the adapters.
type node struct {
	w    *world
	id   int
	name string
	rate float64 // speed of its clock
	boot bootclock.Time
	// guarded is set if a guardian supervises the runtime and its processes inherit the lock.
	// Otherwise, plugins keep running when the runtime dies.
	guarded bool

	// A held latch halts the whole machine, the runtime, or the plugins.
	machine, runtime, plugins latch
	// replica only delays the application of entries.
	replica latch
	// differing is set if the node's replica has diverged from the others.
	differing atomic.Bool

	// The world's lock guards the following fields.
	p         *process
	disk      *disk
	address   string
	gossiped  string        // its address as the other nodes know it
	slowDisk  time.Duration // the longest random delay of an append
	writeTime time.Duration // the typical duration of every write, including votes
	ttl       time.Duration // of the node's profile
	works     []*work       // works that have not ended, including those of dead processes
	starts    int
	starting  *process      // a process that is opening its ledger
	suspended time.Duration // total time of suspension, by the machine's clock
	asleep    time.Time     // start of the current suspension; zero if the node is not suspended
}

func newNode(w *world, id int) *node {
	n := &node{w: w, id: id, name: fmt.Sprintf("n%02d", id), disk: newDisk(), ttl: w.profile().Lease}
	n.address = n.name
	n.gossiped = n.name
	// Clock rates differ by less than the 10% that the leader allows for.
	n.rate = 0.955 + 0.09*float64(w.draw(streamClock, id, 0)%1e6)/1e6
	n.boot = bootclock.Time(span(w.draw(streamClock, id, 0), time.Hour, 1000*time.Hour))
	n.guarded = w.draw(streamClock, id, 0)%3 > 0
	return n
}

// clock returns the node's boot clock, which continues while the node is halted.
func (n *node) clock() bootclock.Time {
	return n.boot.Add(time.Duration(float64(n.w.now()) * n.rate))
}

// uptime returns a clock that stops while the machine is suspended. A lease must not be
// measured with it.
func (n *node) uptime() bootclock.Time {
	n.w.mu.Lock()
	defer n.w.mu.Unlock()
	return n.uptimeLocked()
}

func (n *node) uptimeLocked() bootclock.Time {
	away := n.suspended
	if !n.asleep.IsZero() {
		away += time.Since(n.asleep)
	}
	return n.clock().Add(-time.Duration(float64(away) * n.rate))
}

func (n *node) diskDelay() time.Duration {
	n.w.mu.Lock()
	defer n.w.mu.Unlock()
	if n.slowDisk == 0 {
		return 0
	}
	return span(n.w.drawLocked(streamDisk, n.id, 0), time.Millisecond, n.slowDisk)
}

// awaitWrite waits for writeTime, give or take a tenth.
func (n *node) awaitWrite() {
	n.w.mu.Lock()
	d := n.writeTime
	n.w.mu.Unlock()
	if d > 0 {
		time.Sleep(span(n.w.draw(streamDisk, n.id, 1), d*9/10, d*11/10))
	}
}

// process is one process of the runtime on a node.
type process struct {
	n      *node
	name   string
	proof  []byte // proof of death; only the guardian knows it
	wire   *wire
	ledger *ledger.Ledger
	coord  *ownership.Coordinator
	holder *ownership.LeaseHolder
	hurry  chan struct{}
	ttl    time.Duration
	disk   string // the disk ID

	ctx    context.Context // canceled when the process exits
	cancel context.CancelFunc
	leave  context.CancelFunc // triggers a clean shutdown
	left   chan struct{}      // closed when the lease holder has left
	gone   chan struct{}      // closed at the crash
	tasks  sync.WaitGroup
	made   int // number of incarnations
	// putBack is how far the lease holder's clock is set back; see sabotage.
	putBack atomic.Int64
}

// process returns the node's running runtime, or nil.
func (n *node) process() *process {
	n.w.mu.Lock()
	defer n.w.mu.Unlock()
	return n.p
}

// start starts the runtime with the disk's data, unless it is running.
func (n *node) start() {
	n.w.mu.Lock()
	if n.p != nil || n.starting != nil {
		n.w.mu.Unlock()
		return
	}
	n.starts++
	p := &process{
		n: n, name: fmt.Sprintf("%s.%d", n.name, n.starts), ttl: n.ttl,
		hurry: make(chan struct{}, 1), left: make(chan struct{}), gone: make(chan struct{}),
	}
	if n.disk.damaged() && n.w.sabotage != unread {
		n.w.noteLocked("%s finds its disk damaged, and is given an empty one", p.name)
		n.disk = newDisk()
	}
	n.starting = p
	d := n.disk
	p.disk = d.identify(n.w.sabotage, fmt.Sprintf("%x", n.starts))
	n.w.noteLocked("%s starts", p.name)
	n.w.mu.Unlock()
	p.proof = []byte("proof of the death of " + p.name)
	p.ctx, p.cancel = context.WithCancel(context.Background())
	p.wire = &wire{p: p, consumer: make(chan raft.RPC, 64)}
	s := &store{p, d}
	var opened atomic.Bool
	l, err := ledger.Open(ledger.Config{
		Node: n.name, Disk: p.disk, Timing: n.w.profile().Raft, Logs: s, Votes: s, Snapshots: raft.NewDiscardSnapshotStore(),
		Transport: p.wire, OnApply: func(index uint64, c *pb.Command, err error) {
			if !opened.Load() {
				n.w.check.replayed(p, index, err)
				return
			}
			n.w.check.applied(p, index, c, err)
			n.replica.wait(p.gone)
		},
		OnStuck: func(silent time.Duration) { n.w.fail("%s: stuck for %v", p.name, silent) },
	})
	if err != nil {
		n.w.fail("%s: %v", p.name, err)
		return
	}
	staying, leave := context.WithCancel(p.ctx)
	p.leave = leave
	n.w.mu.Lock()
	p.ledger = l
	opened.Store(true)
	crashed := n.starting != p
	if !crashed {
		n.p, n.starting = p, nil
	}
	n.w.mu.Unlock()
	if crashed {
		p.close()
		return
	}
	p.wireUp()
	p.tasks.Go(func() { p.coord.Run(p.ctx) })
	p.tasks.Go(p.followLeader)
	if n.w.keepsVoters {
		p.tasks.Go(func() { p.ledger.KeepVoters(p.ctx, n.w.peers) })
	}
	p.tasks.Go(func() {
		defer close(p.left)
		p.holder.Run(staying, 5*time.Second)
	})
}

// Extent of a crash.
const (
	everything  = iota // the machine loses its power or its memory
	runtimeOnly        // the plugins continue
)

// crash kills the runtime immediately, even during startup. Only completed disk writes survive.
func (n *node) crash(what int) *process {
	n.w.mu.Lock()
	p := cmp.Or(n.p, n.starting)
	if what == everything {
		for _, work := range slices.Clone(n.works) {
			work.endLocked()
		}
	}
	if p == nil {
		n.w.mu.Unlock()
		return nil
	}
	started := p == n.p
	n.p, n.starting = nil, nil
	n.w.noteLocked("%s crashes%s", p.name, [...]string{"", ", its plugins live on"}[what])
	n.disk = n.disk.clone()
	close(p.gone)
	n.w.mu.Unlock()
	p.cancel()
	if started {
		p.close()
	}
	return p
}

// close frees the resources of a crashed process.
func (p *process) close() {
	p.n.w.tasks.Go(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
		defer cancel()
		if err := p.ledger.Close(ctx); err != nil {
			p.n.w.fail("%s: close after its end: %v", p.name, err)
		}
		p.tasks.Wait()
	})
}

// reap kills the plugins that have outlived their runtime.
func (n *node) reap(of *process) {
	n.w.mu.Lock()
	defer n.w.mu.Unlock()
	for _, work := range slices.Clone(n.works) {
		if work.p == of {
			work.endLocked()
		}
	}
}

// gate blocks the runtime's threads while the runtime is frozen; they continue in random
// order after the thaw. It reports whether the process is alive.
func (p *process) gate() bool {
	for p.frozen() {
		if !p.n.machine.wait(p.gone) || !p.n.runtime.wait(p.gone) {
			return false
		}
		time.Sleep(span(p.n.w.draw(streamThaw, p.n.id, 0), 0, 6*time.Millisecond))
	}
	select {
	case <-p.gone:
		return false
	default:
		return true
	}
}

func (p *process) frozen() bool { return p.n.machine.held() || p.n.runtime.held() }

// latch blocks a part of a node while at least one fault holds it.
type latch struct {
	mu    sync.Mutex
	holds int
	open  chan struct{} // closed when no fault holds the latch
}

func (l *latch) held() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.holds > 0
}

func (l *latch) hold() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.holds++; l.holds == 1 {
		l.open = make(chan struct{})
	}
}

func (l *latch) release() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.holds--; l.holds == 0 {
		close(l.open)
	}
}

// wait returns true when no fault holds the latch, and false if gone is closed first.
func (l *latch) wait(gone <-chan struct{}) bool {
	l.mu.Lock()
	holds, open := l.holds, l.open
	l.mu.Unlock()
	if holds == 0 {
		return true
	}
	select {
	case <-open:
		return true
	case <-gone:
		return false
	}
}

// find returns the index of the node with the given name.
func (w *world) find(name string) int {
	return slices.IndexFunc(w.nodes, func(n *node) bool { return n.name == name })
}

// running returns the running runtimes.
func (w *world) running() (ps []*process) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, n := range w.nodes {
		if n.p != nil {
			ps = append(ps, n.p)
		}
	}
	return ps
}

// leader returns the process that considers itself the leader; the newest if there are
// several.
func (w *world) leader() *process {
	for _, p := range w.running() {
		if p.ledger.Leading() && !p.frozen() {
			return p
		}
	}
	return nil
}
