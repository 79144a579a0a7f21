package ownership

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
)

// Replica is this node's copy of the ledger.
type Replica interface {
	View(func(*pb.State))
	// Changes returns a channel that is signaled when the state changes. Signals may be coalesced.
	Changes() (changes <-chan struct{}, stop func())
}

// Tenure is the period in which one owner may act for a group under one epoch.
type Tenure struct {
	Group, Incarnation string
	Epoch              uint64
}

// Local is the group of all hosts that are not clustered. Every incarnation owns it, without
// an epoch, for as long as it has a lease.
const Local = ""

// Work is the work of a group on this node: its hosts and their exchange.
type Work interface {
	// Drain stops accepting new items, finishes current ones until ctx is done, and returns once
	// the group has stopped acting. An error identifies what could not be stopped and may still
	// act. In that case the group is not released until Kill returns nil.
	Drain(ctx context.Context) error
	// Kill stops the work immediately and returns once the group has stopped acting. It may be
	// called repeatedly, and during or after Drain. An error means the same as for Drain.
	Kill() error
	// Failed receives the reason when the group cannot work on this node and should move to
	// another. It is never closed.
	Failed() <-chan string
}

// Handover describes why a group is released, and to which node.
type Handover struct {
	Group string
	// To is the desired next owner: a node, Anywhere or Nowhere.
	To string
	// Cause is the category used in ledger events. Reason is a human-readable explanation.
	Cause, Reason string
}

// Special values of Handover.To.
const (
	Nowhere  = "-"
	Anywhere = "*"
	// sameOwner releases the group to its current owner, which starts a new epoch.
	sameOwner = "="
)

// LeaseHolderConfig configures a LeaseHolder.
type LeaseHolderConfig struct {
	Replica Replica
	// Session returns the description of this node for the given incarnation.
	Session func(incarnation string) *pb.Session
	// NewIncarnation returns a new, unique name.
	NewIncarnation func() string
	// Lease requests a lease from the leader, which may be local or remote.
	Lease func(ctx context.Context, r LeaseRequest) (LeaseGrant, error)
	// Renewed, if not nil, is called after each renewal with the time that was left on the
	// previous lease. During the call, LeaseHolder.TTL still returns that lease's TTL. If less
	// than three quarters of it was left, the renewal was late. Renewed must not block.
	Renewed func(left time.Duration)
	// Hurry, if not nil, triggers an immediate renewal. That helps a new leader, which has seen
	// no renewals yet.
	Hurry <-chan struct{}
	// Propose sends a command to the leader, which may be local or remote.
	Propose func(ctx context.Context, c *pb.Command) error
	// Begin starts a group's work and returns immediately. It is only called with a valid lease.
	// The work continues until Drain or Kill.
	Begin func(t Tenure, lease *Lease) Work
	// Successor returns the next owner for a release, or nil, and the time until which the group
	// stays unowned (see the ledger's Release).
	Successor func(h Handover) (next *pb.Placement, failedUntil int64)
	// DrainTimeout returns how long a group may take to drain.
	DrainTimeout func(group string) time.Duration
	// Announce is called with every new incarnation, before it is registered.
	Announce func(incarnation string)
	// GiveUp is called when this node cannot participate in the cluster. The lease is no longer
	// renewed, and the process must exit.
	GiveUp func(err error)
	// Fit, if not nil, is called when this node's replica is found to have diverged, and when it
	// matches again. A diverged node must not lead the ledger either.
	Fit func(fit bool)
	// TTL is the lease duration to assume when no grant specifies one: before the first grant,
	// and while the cluster includes older versions.
	TTL time.Duration
	// Profile is the name of the configured timing profile.
	Profile string
	// Digest returns the replica's latest digest. If it is nil, the replica is not compared with
	// others.
	Digest func() ledger.Digest
	Now    func() bootclock.Time
	Logger *slog.Logger
}

// LeaseHolder renews this node's lease and, while the lease is valid, runs the groups that the
// ledger assigns to this node.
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

// Counts holds this node's lease statistics since startup.
type Counts struct {
	Renewals, RenewalFailures uint64
	// Lost counts how often the lease expired, or was about to, while groups were running.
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

// NewLeaseHolder returns a LeaseHolder. Call Run to start it.
func NewLeaseHolder(cfg LeaseHolderConfig) *LeaseHolder {
	return &LeaseHolder{cfg: cfg, lease: newLease(cfg.Now)}
}

// TTL returns this node's lease duration, as set by the latest grant.
func (t *LeaseHolder) TTL() time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.ttlLocked()
}

func (t *LeaseHolder) ttlLocked() time.Duration { return cmp.Or(t.grantedTTL, t.cfg.TTL) }

// setTTL stores the granted TTL and reports whether it is shorter than before.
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

// Surrendered returns why this node has permanently given up its lease, or nil.
func (t *LeaseHolder) Surrendered() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.surrendered
}

// surrender gives up the lease permanently.
func (t *LeaseHolder) surrender(err error) {
	t.mu.Lock()
	first := t.surrendered == nil
	if first {
		t.surrendered = err
	}
	t.mu.Unlock()
	if first {
		t.cfg.Logger.Error("giving up this node's lease", "error", err)
		t.cfg.GiveUp(err)
	}
}

// Run runs successive incarnations until ctx is done. It then drains and releases the node's
// groups and leaves the cluster, with leave as the timeout.
func (t *LeaseHolder) Run(ctx context.Context, leave time.Duration) {
	for id := ""; ctx.Err() == nil && t.Surrendered() == nil; {
		if !t.awaitFit(ctx, id) {
			return
		}
		id = t.cfg.NewIncarnation()
		lease := newLease(t.cfg.Now)
		t.mu.Lock()
		t.incarnation = id
		t.lease = lease
		t.mu.Unlock()
		t.cfg.Announce(id)
		t.runIncarnation(ctx, id, lease, leave)
	}
}

// runIncarnation runs one incarnation until it expires, or until it has left because ctx is done.
func (t *LeaseHolder) runIncarnation(ctx context.Context, id string, lease *Lease, limit time.Duration) {
	log := t.cfg.Logger.With("incarnation", id)
	seen, ok := t.register(ctx, id, log)
	if !ok {
		return
	}
	known := t.awaitRegistration(ctx, id, seen)
	// Renewals and releases must continue while the node is leaving, so they stop when this
	// function returns, not when ctx is done.
	living, end := context.WithCancel(context.WithoutCancel(ctx))
	ts := &runningGroups{
		t: t, id: id, lease: lease, log: log, ctx: living, running: map[string]*runningGroup{},
		ended: make(chan struct{}, 1), failed: make(chan failure), known: known,
	}
	ts.group.Go(func() { t.renew(living, id, lease, log) })
	defer func() {
		end()
		ts.killAll("the incarnation is ending")
		ts.group.Wait()
	}()

	changes, stop := t.cfg.Replica.Changes()
	defer stop()
	leave := ctx.Done()
	var overdue <-chan time.Time
	for {
		extended := lease.Extended()
		guard := time.NewTimer(lease.Left() - t.margin())
		select {
		case <-leave:
			leave = nil
			ts.leaving = true
			overdue = time.After(limit)
		case <-overdue:
			ts.killAll("shutdown took longer than " + limit.String())
			log.Warn("shutting down without updating the ledger; other nodes must wait for the lease to expire")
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
			if ts.killAll("the lease could not be renewed") {
				t.count(func(c *Counts) { c.Lost++ })
			}
			if ts.leaving { // other nodes are only waiting for the lease to expire
				log.Warn("shutting down without updating the ledger, because the lease has expired")
				return
			}
			// No group is running now. Wait for a new lease, or for the ledger to show that the
			// incarnation has expired.
			select {
			case <-leave:
				leave = nil
				ts.leaving = true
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
			log.Warn("this incarnation has expired and lost its groups; registering as a new incarnation")
			ts.killAll("the incarnation has expired")
			return
		}
		ts.reconcile()
		readyToLeave := ts.leaving && len(ts.running) == 0
		if readyToLeave && t.leave(living, id, log) {
			return
		}
	}
}

// margin returns how long before the lease expires all work is killed. It gives the kernel time
// to terminate the processes on a busy machine.
func (t *LeaseHolder) margin() time.Duration { return max(t.TTL()/8, 20*time.Millisecond) }

// register registers the incarnation. It returns the last index that the replica had applied
// beforehand.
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

// renew renews the lease until ctx is done. If a response is late, it sends another request
// without canceling the first, because on a busy machine the late response may be the only one.
func (t *LeaseHolder) renew(ctx context.Context, id string, lease *Lease, log *slog.Logger) {
	r := renewer{t: t, id: id, lease: lease, log: log, failed: make(chan struct{}, 1), shorter: make(chan struct{}, 1)}
	var asked sync.WaitGroup
	defer asked.Wait() // bounded by the timeout in requestLease
	due := time.NewTimer(0)
	defer due.Stop()
	for t.Surrendered() == nil {
		select {
		case <-ctx.Done():
			return
		case <-r.failed:
			due.Reset(t.renewEvery() / 4) // the leader may be changing
			continue
		case <-r.shorter: // the next renewal was scheduled for a longer TTL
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
	shorter chan struct{} // signaled when the TTL has decreased
}

// renewOnce requests the lease once.
func (r *renewer) renewOnce(ctx context.Context) {
	t := r.t
	sent := t.cfg.Now()
	grant, err := t.requestLease(ctx, r.id)
	switch {
	case err == nil:
		t.count(func(c *Counts) { c.Renewals++ })
		first := r.lease.Deadline() == 0
		left := r.lease.Left()
		r.lease.extend(sent.Add(grant.TTL))
		if t.cfg.Renewed != nil && !first {
			t.cfg.Renewed(left)
		}
		// The margin for killing work derives from the TTL. Set the TTL after extending the lease, so
		// that a shorter margin never applies to the previous lease.
		if t.setTTL(grant.TTL) {
			signal(r.shorter)
		}
		if r.failing.Swap(false) {
			r.log.Info("lease renewal recovered")
		}
		return
	case ctx.Err() != nil:
		return
	case errors.Is(err, ledger.ErrFenced):
		r.log.Warn("lease denied: the leader has expired this incarnation")
	case errors.Is(err, ErrUnfit): // setUnfit has logged the reason
	case !r.failing.Swap(true):
		r.log.Warn("lease renewal failed", "error", err, "left", r.lease.Left().Round(time.Millisecond))
	}
	t.count(func(c *Counts) { c.RenewalFailures++ })
	signal(r.failed)
}

// signal sends a signal unless one is already pending.
func signal(to chan<- struct{}) {
	select {
	case to <- struct{}{}:
	default:
	}
}

// leave ends the incarnation once all its groups are released. It returns false if the ledger
// has assigned it another group in the meantime, which the replica will soon show.
func (t *LeaseHolder) leave(ctx context.Context, id string, log *slog.Logger) bool {
	ctx, cancel := context.WithTimeout(ctx, t.TTL())
	defer cancel()
	err := t.cfg.Propose(ctx, stamp(&pb.Command{Kind: &pb.Command_Leave{Leave: &pb.Leave{Incarnation: id}}}))
	if errors.Is(err, ledger.ErrStale) {
		return false
	}
	if err != nil {
		log.Warn("shutting down without updating the ledger; other nodes must wait for the lease to expire", "error", err)
	}
	return true
}
