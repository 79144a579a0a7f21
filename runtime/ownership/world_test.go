package ownership

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/placement"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
)

const ttl = time.Second

// world is a cluster of real coordinators and lease holders on a simulated log with raft's
// guarantees: committed entries have a single order, a leader needs a majority, and followers
// apply entries with a delay. It runs in a synctest bubble.
type world struct {
	t   *testing.T
	rng *rand.Rand

	mu       sync.Mutex
	log      []*pb.Command // committed
	leader   int           // -1: none
	term     int
	nodes    []*simNode
	next     int
	overlaps int // number of moments at which two nodes acted for one group
	// version is the ledger version. Before version 4, the profile cannot change.
	version uint32
	// forgetful makes every grant claim that all earlier leases have expired.
	forgetful bool
}

type simNode struct {
	// sabotage modifies the coordinator or the lease holder before the node's first start.
	sabotage func(*simNode)

	w       *world
	id      int
	name    string
	rate    float64 // speed of its clock
	up      bool
	cut     bool          // partitioned from all other nodes
	deaf    bool          // its replica sends no change signals
	stalled bool          // its replica applies nothing
	mute    bool          // its renewals get no response
	refused bool          // its renewals are rejected
	late    time.Duration // additional delay of its renewals
	ttl     time.Duration
	left    time.Duration // time left on its lease at the last call of Renewed
	// silent makes its requests contain only the incarnation, as in older versions.
	silent   bool
	machine  *ledger.Machine
	leaderCh chan bool
	subs     map[chan struct{}]bool
	works    map[string]*simWork
	boot     int    // number of process starts
	proof    []byte // proof of death for its current process
	gaveUp   error
	// start replaces holder and coord while goroutines of other and earlier processes still run.
	// Only the test's goroutine may read them without the lock.
	holder *LeaseHolder
	coord  *Coordinator
	stop   context.CancelFunc
	leave  context.CancelFunc // triggers a clean shutdown
	gone   chan struct{}      // closed when the lease holder has exited
	done   sync.WaitGroup
}

// simWork acts from Begin until Kill or Drain, while the lease is valid, like a handler that
// checks the lease itself.
type simWork struct {
	n      *simNode
	holder *LeaseHolder
	tenure Tenure
	lease  *Lease
	failed chan string
	// unkillable makes Kill fail.
	unkillable bool
	ended      bool
}

func newWorld(t *testing.T, seed uint64, nodes int, groups ...string) *world {
	return newWorldOf(t, seed, nodes, ledger.MachineVersion, func(*simNode) {}, groups...)
}

// newWorldOf returns a world with the ledger at a version, whose nodes are configured by setUp
// before they start.
func newWorldOf(t *testing.T, seed uint64, nodes int, version uint32, setUp func(*simNode), groups ...string) *world {
	w := &world{t: t, rng: rand.New(rand.NewPCG(seed, 0)), leader: -1, version: version}
	w.log = append(w.log,
		&pb.Command{Kind: &pb.Command_Upgrade{Upgrade: &pb.Upgrade{Version: version}}},
		&pb.Command{Kind: &pb.Command_Deploy{Deploy: &pb.Deploy{Version: 1, Groups: groups}}})
	for i := range nodes {
		n := &simNode{w: w, id: i, name: fmt.Sprintf("node-%c", 'a'+i), rate: 0.96 + 0.08*w.rng.Float64(), ttl: ttl}
		setUp(n)
		w.nodes = append(w.nodes, n)
	}
	for _, n := range w.nodes {
		n.start()
	}
	w.elect()
	return w
}

// leaseOf returns the lease TTL for the ledger's profile. In these tests, a profile's name is
// its TTL.
func leaseOf(s *pb.State) time.Duration {
	ttl, _ := time.ParseDuration(s.GetSettings().GetProfile()) // 0 if there is none yet
	return ttl
}

func (n *simNode) now() bootclock.Time {
	return bootclock.Time(float64(time.Now().UnixNano()) * n.rate)
}

// start starts the node with an empty replica, which catches up from the log.
func (n *simNode) start() {
	ctx, stop := context.WithCancel(context.Background())
	staying, leave := context.WithCancel(ctx)
	log := slog.New(slog.NewTextHandler(io.Discard, nil))
	n.w.mu.Lock()
	defer n.w.mu.Unlock()
	n.up, n.stop, n.leave = true, stop, leave
	n.machine, n.subs, n.works = ledger.NewMachine(), map[chan struct{}]bool{}, map[string]*simWork{}
	n.leaderCh, n.gaveUp = make(chan bool, 1), nil
	n.boot++
	boot := n.boot
	n.proof = fmt.Appendf(nil, "%s died as process %d", n.name, boot)
	certifier := ledger.Certifier(n.proof)
	coord := NewCoordinator(CoordinatorConfig{Log: n, TTL: n.ttl, Profile: n.ttl.String(), Lease: leaseOf, Plan: n.plan, Digest: n.digest, Now: n.now, Logger: log})
	var holder *LeaseHolder
	holder = NewLeaseHolder(LeaseHolderConfig{
		Replica: n, TTL: n.ttl, Profile: n.ttl.String(), Digest: n.digest, Now: n.now, Logger: log,
		Session: func(id string) *pb.Session {
			return &pb.Session{Incarnation: id, Node: n.name, Certifier: certifier, Machine: ledger.MachineVersion}
		},
		NewIncarnation: func() string {
			n.w.mu.Lock()
			defer n.w.mu.Unlock()
			n.w.next++
			return fmt.Sprintf("%s#%d", n.name, n.w.next)
		},
		Announce: func(string) {},
		// Requests of a killed process reach no other node.
		Lease: func(ctx context.Context, r LeaseRequest) (LeaseGrant, error) {
			if !n.runs(boot) {
				return LeaseGrant{}, errNoLeader
			}
			return n.renew(ctx, r)
		},
		Propose: func(ctx context.Context, c *pb.Command) error {
			if !n.runs(boot) {
				return errNoLeader
			}
			return n.propose(ctx, c)
		},
		Begin: func(t Tenure, l *Lease) Work { return n.begin(t, l, holder, boot) },
		Successor: func(h Handover) (*pb.Placement, int64) {
			var d placement.Decision
			n.View(func(s *pb.State) { d = placement.Elsewhere(n.plan(s), h.Group, n.name) })
			return &pb.Placement{Group: h.Group, Node: d.Node, Incarnation: d.Incarnation, Reason: d.Reason}, 0
		},
		Renewed: func(time.Duration) {
			left := holder.Lease().Left()
			n.w.mu.Lock()
			defer n.w.mu.Unlock()
			n.left = left
		},
		GiveUp: func(err error) {
			n.w.mu.Lock()
			defer n.w.mu.Unlock()
			n.gaveUp = err
		},
		DrainTimeout: func(string) time.Duration { return 100 * time.Millisecond },
	})
	n.coord, n.holder = coord, holder
	if n.sabotage != nil && boot == 1 {
		n.sabotage(n)
	}
	n.done.Go(func() { coord.Run(ctx) })
	gone := make(chan struct{})
	n.gone = gone
	n.done.Go(func() { defer close(gone); holder.Run(staying, 5*time.Second) })
	n.done.Go(func() { n.replicate(ctx, boot) })
}

// crash kills the node and its work immediately, like kill -9. The process's goroutines exit a
// little later.
func (n *simNode) crash() {
	n.w.mu.Lock()
	n.up = false
	for _, work := range n.works {
		work.ended = true
	}
	n.w.mu.Unlock()
	n.stop()
}

// runs reports whether the node is up and still has the given process.
func (n *simNode) runs(boot int) bool {
	n.w.mu.Lock()
	defer n.w.mu.Unlock()
	return n.up && n.boot == boot
}

// replicate applies the log with a delay.
func (n *simNode) replicate(ctx context.Context, boot int) {
	for pause.For(ctx, n.w.delay(20*time.Millisecond)) && n.runs(boot) {
		n.w.mu.Lock()
		if !n.cut && !n.stalled {
			n.applyLocked(len(n.w.log))
		}
		n.w.mu.Unlock()
	}
}

func (n *simNode) applyLocked(to int) (err error) {
	for i := int(n.machine.State().GetIndex()); i < to; i++ {
		err = n.machine.Apply(uint64(i+1), proto.CloneOf(n.w.log[i]))
		for sub := range n.subs {
			if n.deaf {
				break
			}
			select {
			case sub <- struct{}{}:
			default:
			}
		}
	}
	return err
}

func (w *world) delay(most time.Duration) time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return time.Duration(w.rng.Int64N(int64(most))) + time.Microsecond
}

func (w *world) majorityLocked(of *simNode) bool {
	reach := 0
	for _, n := range w.nodes {
		if n == of && n.up || n.up && !n.cut && !of.cut {
			reach++
		}
	}
	return reach*2 > len(w.nodes)
}

// elect makes a random node that can reach a majority the leader.
func (w *world) elect() {
	w.mu.Lock()
	defer w.mu.Unlock()
	var able []*simNode
	for _, n := range w.nodes {
		if n.up && !n.cut && w.majorityLocked(n) {
			able = append(able, n)
		}
	}
	old := w.leader
	w.leader = -1
	w.term++
	if len(able) > 0 {
		w.leader = able[w.rng.IntN(len(able))].id
	}
	for _, id := range []int{old, w.leader} {
		if id < 0 {
			continue
		}
		select { // the latest value wins
		case <-w.nodes[id].leaderCh:
		default:
		}
		w.nodes[id].leaderCh <- id == w.leader
	}
}

var errNoLeader = errors.New("no leader")

// Apply behaves like raft's: it fails on a follower, and blocks without a majority until the
// leadership ends.
func (n *simNode) Apply(ctx context.Context, c *pb.Command) (uint64, error) {
	if !pause.For(ctx, n.w.delay(10*time.Millisecond)) {
		return 0, ctx.Err()
	}
	n.w.mu.Lock()
	defer n.w.mu.Unlock()
	if n.w.leader != n.id || !n.up || !n.w.majorityLocked(n) {
		return 0, ledger.ErrNotLeader
	}
	n.applyLocked(len(n.w.log))
	c = proto.CloneOf(c)
	if n.w.forgetful && c.GetGrant() != nil {
		c.GetGrant().Ended = math.MaxUint64
	}
	n.w.log = append(n.w.log, c)
	return uint64(len(n.w.log)), n.applyLocked(len(n.w.log))
}

func (n *simNode) Barrier(ctx context.Context) error {
	_, err := n.Apply(ctx, &pb.Command{Kind: &pb.Command_Grant{Grant: &pb.Grant{}}})
	return err
}

func (n *simNode) LeaderCh() <-chan bool {
	n.w.mu.Lock()
	defer n.w.mu.Unlock()
	return n.leaderCh
}

func (n *simNode) View(f func(*pb.State)) {
	n.w.mu.Lock()
	defer n.w.mu.Unlock()
	f(n.machine.State())
}

func (n *simNode) digest() ledger.Digest {
	n.w.mu.Lock()
	defer n.w.mu.Unlock()
	return n.machine.Digest()
}

func (n *simNode) Changes() (<-chan struct{}, func()) {
	ch := make(chan struct{}, 1)
	n.w.mu.Lock()
	defer n.w.mu.Unlock()
	n.subs[ch] = true
	return ch, func() {
		n.w.mu.Lock()
		defer n.w.mu.Unlock()
		delete(n.subs, ch)
	}
}

// toLeader returns the leader if this node can reach it now.
func (n *simNode) toLeader() *simNode {
	n.w.mu.Lock()
	defer n.w.mu.Unlock()
	if n.w.leader < 0 || !n.up {
		return nil
	}
	l := n.w.nodes[n.w.leader]
	if l != n && (l.cut || n.cut) || !l.up {
		return nil
	}
	return l
}

func (n *simNode) renew(ctx context.Context, r LeaseRequest) (LeaseGrant, error) {
	n.w.mu.Lock()
	mute, refused, late, silent := n.mute, n.refused, n.late, n.silent
	if silent {
		r = LeaseRequest{Incarnation: r.Incarnation}
	}
	n.w.mu.Unlock()
	switch {
	case mute:
		<-ctx.Done()
		return LeaseGrant{}, ctx.Err()
	case refused:
		return LeaseGrant{}, ledger.ErrFenced
	}
	l := n.toLeader()
	if l == nil || !pause.For(ctx, late+n.w.delay(30*time.Millisecond)) {
		return LeaseGrant{}, errNoLeader
	}
	n.w.mu.Lock()
	coord := l.coord
	n.w.mu.Unlock()
	grant, err := coord.Grant(ctx, r)
	if silent {
		grant.TTL = 0
	}
	if !pause.For(ctx, n.w.delay(30*time.Millisecond)) || n.toLeader() != l {
		return LeaseGrant{}, errNoLeader // the answer is lost
	}
	return grant, err
}

func (n *simNode) propose(ctx context.Context, c *pb.Command) error {
	l := n.toLeader()
	if l == nil {
		return errNoLeader
	}
	_, err := l.Apply(ctx, c)
	return err
}

func (n *simNode) plan(s *pb.State) placement.Cluster {
	var c placement.Cluster
	newest := map[string]*pb.Session{}
	for _, session := range s.GetSessions() {
		if old := newest[session.GetNode()]; !session.GetExpired() && (old == nil || old.GetRegistered() < session.GetRegistered()) {
			newest[session.GetNode()] = session
		}
	}
	for name, session := range newest {
		c.Nodes = append(c.Nodes, placement.Node{Name: name, Incarnation: session.GetIncarnation(), Leaving: session.GetLeaving()})
	}
	for name, g := range s.GetGroups() {
		c.Groups = append(c.Groups, placement.Group{Name: name, Owner: g.GetOwner()})
	}
	return c
}

func (n *simNode) begin(t Tenure, l *Lease, holder *LeaseHolder, boot int) Work {
	n.w.mu.Lock()
	defer n.w.mu.Unlock()
	work := &simWork{n: n, holder: holder, tenure: t, lease: l, failed: make(chan string, 1)}
	if work.ended = !n.up || n.boot != boot; !work.ended {
		n.works[t.Group] = work
	}
	return work
}

func (s *simWork) Kill() error {
	// Work that is being killed may query the lease holder.
	s.holder.Lease().Valid()
	s.holder.Incarnation()
	s.holder.Counts()
	s.n.w.mu.Lock()
	defer s.n.w.mu.Unlock()
	if s.unkillable {
		return errors.New("process 4711 is in uninterruptible sleep")
	}
	s.ended = true
	return nil
}

func (s *simWork) Drain(ctx context.Context) error {
	pause.For(ctx, s.n.w.delay(50*time.Millisecond))
	return s.Kill()
}

func (s *simWork) Failed() <-chan string { return s.failed }

// acting returns the nodes that act for the group now.
func (w *world) acting(group string) []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	var names []string
	for _, n := range w.nodes {
		if work := n.works[group]; work != nil && !work.ended && n.up && work.lease.Valid() {
			names = append(names, n.name)
		}
	}
	return names
}

// watch checks the first invariant every few milliseconds for the given time.
func (w *world) watch(d time.Duration, groups []string) {
	w.t.Helper()
	for end := time.Now().Add(d); time.Now().Before(end); {
		time.Sleep(3 * time.Millisecond)
		for _, g := range groups {
			if who := w.acting(g); len(who) > 1 {
				w.overlaps++
			}
		}
	}
}

func (w *world) close() {
	for _, n := range w.nodes {
		if n.up {
			n.crash()
		}
		n.done.Wait()
	}
}
