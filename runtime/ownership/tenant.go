package ownership

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/pause"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
)

// Replica is this node's copy of the ledger.
type Replica interface {
	View(func(*pb.State))
	// Changes returns a channel that receives a signal after the state has changed; several
	// changes may share a signal.
	Changes() (changes <-chan struct{}, stop func())
}

// Tenure is the time of one owner under one epoch, in which the owner may act for the group.
type Tenure struct {
	Group, Incarnation string
	Epoch              uint64
}

// Local is the group of all hosts that are not clustered. Every incarnation owns it, without
// an epoch, for as long as it has a lease.
const Local = ""

// Work is the work of a group on this node: its hosts and their exchange.
type Work interface {
	// Drain accepts no new items, finishes current ones as far as ctx allows, and returns
	// when the group no longer acts. An error names what could not be ended and may still
	// act: then the group is not released before Kill returns nil.
	Drain(ctx context.Context) error
	// Kill ends the work at once, and returns when the group no longer acts. It may be
	// called during and after Drain, and repeatedly. An error is like that of Drain.
	Kill() error
	// Failed receives the reason when the group cannot work on this node and should move to
	// another. It is never closed.
	Failed() <-chan string
}

// Handover describes why a group is released, and to which node.
type Handover struct {
	Group string
	// To is the wanted next owner: a node, Anywhere or Nowhere.
	To string
	// Cause is the kind of reason, as in the ledger's events; Reason is a sentence.
	Cause, Reason string
}

// Values of Handover.To that are no node names.
const (
	Nowhere  = "-"
	Anywhere = "*"
)

// LeaseHolderConfig configures a Tenant.
type LeaseHolderConfig struct {
	Replica Replica
	// Session returns the description of this node for the given incarnation.
	Session func(incarnation string) *pb.Session
	// NewIncarnation returns a new, unique name.
	NewIncarnation func() string
	// Lease requests a lease from the leader, on whichever node.
	Lease func(ctx context.Context, r LeaseRequest) (LeaseGrant, error)
	// Renew does the same if Lease is nil. The leader then only learns the incarnation, and
	// cannot refuse a node with a different TTL.
	Renew func(ctx context.Context, incarnation string) error
	// Renewed, if not nil, is called after each renewal with the time that was left of the
	// lease before, while TTL returns how long that one was to last. Less than three quarters
	// mean that the renewal was late. It
	// must not block.
	Renewed func(left time.Duration)
	// Hurry, if not nil, receives a signal when an immediate renewal is useful: a new leader
	// has seen no renewals yet.
	Hurry <-chan struct{}
	// Propose sends a command to the leader, on whichever node.
	Propose func(ctx context.Context, c *pb.Command) error
	// Begin starts the work of a group. It is only called with a valid lease and returns at
	// once; the work continues until Drain or Kill.
	Begin func(t Tenure, lease *Lease) Work
	// Successor returns a release's next owner, nil for none, and until when the group stays
	// without an owner (see the ledger's Release).
	Successor func(h Handover) (next *pb.Placement, failedUntil int64)
	// DrainTimeout returns how long a group may take to drain.
	DrainTimeout func(group string) time.Duration
	// Announce is called with every new incarnation, before it is registered.
	Announce func(incarnation string)
	// GiveUp is called when this node can take no part in the cluster. The process must then
	// end. The lease is not renewed any more.
	GiveUp func(err error)
	// Fit is called when this node's replica turns out to differ from the others, and when
	// it no longer does: such a node must not lead the ledger either. May be nil.
	Fit func(fit bool)
	// TTL is how long leases last until a grant says so: before the first one, and while nodes
	// of earlier versions take part.
	TTL time.Duration
	// Profile is the configuration's name for these times.
	Profile string
	// Digest returns the newest digest of the replica. Nil: the replica is not compared with
	// others.
	Digest func() ledger.Digest
	Now    func() bootclock.Time
	Logger *slog.Logger
}

// LeaseHolder keeps this node's lease, and runs the groups that the ledger assigns to this node
// for as long as the lease allows.
type LeaseHolder struct {
	cfg LeaseHolderConfig

	mu          sync.Mutex
	incarnation string
	lease       *Lease
	surrendered error // why the lease was given up, or nil
	unfit       error // see Unfit
	missing     missingEntry
	grantedTTL  time.Duration // see TTL
	counts      Counts
}

// Counts counts what has happened to this node's lease since the start.
type Counts struct {
	Renewals, RenewalFailures uint64
	// Lost is how often the lease ran out, or was about to, while groups were at work.
	Lost uint64
}

// Counts returns the current counts.
func (t *LeaseHolder) Counts() Counts {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.counts
}

func (t *LeaseHolder) count(add func(*Counts)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	add(&t.counts)
}

// NewLeaseHolder returns a tenant, which Run starts.
func NewLeaseHolder(cfg LeaseHolderConfig) *LeaseHolder {
	return &LeaseHolder{cfg: cfg, lease: newLease(cfg.Now)}
}

// TTL returns how long this node's leases last: the newest grant says so.
func (t *LeaseHolder) TTL() time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.ttlLocked()
}

func (t *LeaseHolder) ttlLocked() time.Duration { return cmp.Or(t.grantedTTL, t.cfg.TTL) }

// setTTL reports whether leases are shorter than before.
func (t *LeaseHolder) setTTL(ttl time.Duration) (shorter bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	shorter = ttl < t.ttlLocked()
	t.grantedTTL = ttl
	return shorter
}

// Incarnation returns the current incarnation, or "" before the first.
func (t *LeaseHolder) Incarnation() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.incarnation
}

// Lease returns the current incarnation's lease.
func (t *LeaseHolder) Lease() *Lease {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.lease
}

// Surrendered returns why this node has given up its lease for good, or nil.
func (t *LeaseHolder) Surrendered() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.surrendered
}

// surrender gives up the lease for good.
func (t *LeaseHolder) surrender(err error) {
	t.mu.Lock()
	first := t.surrendered == nil
	if first {
		t.surrendered = err
	}
	t.mu.Unlock()
	if first {
		t.cfg.Logger.Error("this node gives up its lease", "error", err)
		t.cfg.GiveUp(err)
	}
}

// Run runs one incarnation after the other until ctx ends; then it drains and releases the
// node's groups and leaves, for at most the time leave.
func (t *LeaseHolder) Run(ctx context.Context, leave time.Duration) {
	for id := ""; ctx.Err() == nil && t.Surrendered() == nil; {
		if !t.awaitFit(ctx, id) {
			return
		}
		id = t.cfg.NewIncarnation()
		t.mu.Lock()
		t.incarnation, t.lease = id, newLease(t.cfg.Now)
		lease := t.lease
		t.mu.Unlock()
		t.cfg.Announce(id)
		t.runIncarnation(ctx, id, lease, leave)
	}
}

// runIncarnation runs one incarnation until it has expired, or has left because ctx has
// ended.
func (t *LeaseHolder) runIncarnation(ctx context.Context, id string, lease *Lease, limit time.Duration) {
	log := t.cfg.Logger.With("incarnation", id)
	seen, ok := t.register(ctx, id, log)
	if !ok {
		return
	}
	known := t.awaitRegistration(ctx, id, seen)
	// Renewals and releases continue while the node leaves: they end with this function, not
	// with ctx.
	living, end := context.WithCancel(context.WithoutCancel(ctx))
	ts := &runningGroups{
		t: t, id: id, lease: lease, log: log, ctx: living, running: map[string]*runningGroup{},
		ended: make(chan struct{}, 1), failed: make(chan failure), known: known,
	}
	ts.group.Go(func() { t.renew(living, id, lease, log) })
	defer func() { end(); ts.killAll("this incarnation ends"); ts.group.Wait() }()

	changes, stop := t.cfg.Replica.Changes()
	defer stop()
	leave := ctx.Done()
	var overdue <-chan time.Time
	for {
		extended := lease.Extended()
		guard := time.NewTimer(lease.Left() - t.margin())
		select {
		case <-leave:
			leave, ts.leaving = nil, true
			overdue = time.After(limit)
		case <-overdue:
			ts.killAll("leaving took longer than " + limit.String())
			log.Warn("left without telling the ledger; the lease has to run out")
			return
		case <-changes:
		case <-ts.ended:
		case f := <-ts.failed:
			ts.failing(f)
		case <-extended:
		case <-guard.C:
			if lease.Left() > t.margin() {
				break
			}
			if len(ts.running) > 0 {
				t.count(func(c *Counts) { c.Lost++ })
			}
			ts.killAll("the lease could not be renewed")
			if ts.leaving { // other nodes only wait for the end of the lease
				log.Warn("left without telling the ledger: the lease has run out")
				return
			}
			// No group works now. Wait for a new lease, or until the ledger shows that the
			// incarnation has expired.
			select {
			case <-leave:
				leave, ts.leaving = nil, true
				overdue = time.After(limit)
			case <-overdue:
				return
			case <-changes:
			case <-extended:
			}
		}
		guard.Stop()
		if t.Surrendered() != nil {
			return
		}
		if ts.expired() {
			log.Warn("this incarnation has expired: its groups belong to others; the node comes back as a new one")
			ts.killAll("the incarnation has expired")
			return
		}
		ts.reconcile()
		if ts.leaving && len(ts.running) == 0 && t.leave(living, id, log) {
			return
		}
	}
}

// margin is how long before the end of the lease all work is killed. It gives the kernel
// time to end the processes on a busy machine.
func (t *LeaseHolder) margin() time.Duration { return max(t.TTL()/8, 20*time.Millisecond) }

// register registers the incarnation. It returns the index of the last entry that the
// replica had applied before.
func (t *LeaseHolder) register(ctx context.Context, id string, log *slog.Logger) (seen uint64, ok bool) {
	for {
		t.cfg.Replica.View(func(s *pb.State) { seen = s.GetIndex() })
		attempt, cancel := context.WithTimeout(ctx, t.TTL())
		err := t.cfg.Propose(attempt, stamp(&pb.Command{Kind: &pb.Command_Register{
			Register: &pb.Register{Session: t.cfg.Session(id), Seen: seen},
		}}))
		cancel()
		if err == nil {
			log.Info("registered in the ledger")
			return seen, true
		}
		if errors.Is(err, ledger.ErrTooOld) {
			t.surrender(err)
			return 0, false
		}
		if !pause.For(ctx, t.TTL()/4) {
			return 0, false
		}
		log.Debug("not registered yet", "error", err)
	}
}

// renew keeps the lease until ctx ends. If an answer is late, it sends another request and
// still waits for the first: on a busy machine, a late answer may be the only one.
func (t *LeaseHolder) renew(ctx context.Context, id string, lease *Lease, log *slog.Logger) {
	r := renewer{t: t, id: id, lease: lease, log: log, failed: make(chan struct{}, 1), shorter: make(chan struct{}, 1)}
	var asked sync.WaitGroup
	defer asked.Wait() // bounded by ask
	due := time.NewTimer(0)
	defer due.Stop()
	for t.Surrendered() == nil {
		select {
		case <-ctx.Done():
			return
		case <-r.failed:
			due.Reset(t.renewEvery() / 4) // the leader may just be changing
			continue
		case <-r.shorter: // the next renewal was planned for longer leases
			due.Reset(t.renewEvery())
			continue
		case <-due.C:
		case <-t.cfg.Hurry:
		}
		asked.Go(func() { r.renewOnce(ctx) })
		due.Reset(t.renewEvery())
	}
}

func (t *LeaseHolder) renewEvery() time.Duration { return t.TTL() / 4 }

// renewer renews one incarnation's lease.
type renewer struct {
	t       *LeaseHolder
	id      string
	lease   *Lease
	log     *slog.Logger
	failing atomic.Bool
	failed  chan struct{}
	shorter chan struct{} // leases are shorter than before
}

// renewOnce requests the lease once.
func (r *renewer) renewOnce(ctx context.Context) {
	t := r.t
	sent := t.cfg.Now()
	grant, err := t.requestLease(ctx, r.id)
	switch {
	case err == nil:
		t.count(func(c *Counts) { c.Renewals++ })
		first, left := r.lease.Deadline() == 0, r.lease.Left()
		r.lease.extend(sent.Add(grant.TTL))
		if t.cfg.Renewed != nil && !first {
			t.cfg.Renewed(left)
		}
		if t.setTTL(grant.TTL) { // after the lease is extended, or the margin would be that of a longer one
			signal(r.shorter)
		}
		if r.failing.Swap(false) {
			r.log.Info("lease renewed again")
		}
		return
	case ctx.Err() != nil:
		return
	case errors.Is(err, ledger.ErrFenced):
		r.log.Warn("lease refused: the leader says that this incarnation is over")
	case errors.Is(err, ErrUnfit): // setUnfit has logged the reason
	case !r.failing.Swap(true):
		r.log.Warn("lease not renewed", "error", err, "left", r.lease.Left().Round(time.Millisecond))
	}
	t.count(func(c *Counts) { c.RenewalFailures++ })
	signal(r.failed)
}

// signal sends a signal unless one waits already.
func signal(to chan<- struct{}) {
	select {
	case to <- struct{}{}:
	default:
	}
}

// leave ends the incarnation after all its groups are released. It reports false if the
// ledger has meanwhile assigned another group to the incarnation, which the replica will
// show.
func (t *LeaseHolder) leave(ctx context.Context, id string, log *slog.Logger) bool {
	ctx, cancel := context.WithTimeout(ctx, t.TTL())
	defer cancel()
	err := t.cfg.Propose(ctx, stamp(&pb.Command{Kind: &pb.Command_Leave{Leave: &pb.Leave{Incarnation: id}}}))
	if errors.Is(err, ledger.ErrStale) {
		return false
	}
	if err != nil {
		log.Warn("left without telling the ledger; the lease has to run out", "error", err)
	}
	return true
}
