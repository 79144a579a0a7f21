package ownership

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/pause"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/placement"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
)

// ErrNotLeading is returned by Renew on a node that does not lead: the caller should ask
// another one.
var ErrNotLeading = errors.New("this node does not lead the ledger")

// Log is the part of the ledger that the coordinator needs.
type Log interface {
	Replica
	// Apply proposes a command and waits until this replica has applied it.
	Apply(ctx context.Context, c *pb.Command) (uint64, error)
	// Barrier waits until this replica has applied every earlier committed command.
	Barrier(ctx context.Context) error
	// LeaderCh receives true when this node begins to lead, false when its leadership ends.
	LeaderCh() <-chan bool
}

// CoordinatorConfig configures a Coordinator.
type CoordinatorConfig struct {
	Log Log
	// TTL is how long leases last while the ledger has no profile. It must then be equal on
	// every node of the cluster: a request with another TTL is refused.
	TTL time.Duration
	// Profile is the configuration's name for these times. The first leader that can notes it
	// in the ledger.
	Profile string
	// Lease returns how long leases last by the ledger's profile; 0 or nil: TTL. A short lease
	// has to outlast an election with the times that the nodes' raft has. It is called under the
	// ledger's lock and must not keep the state.
	Lease func(*pb.State) time.Duration
	// Plan converts the ledger's state to the input of placement. It is called under the
	// ledger's lock and must not keep the state.
	Plan func(*pb.State) placement.Cluster
	// Heard reports whether the node has answered this leader within the given time. Nil:
	// unknown. It must not block.
	Heard func(node string, within time.Duration) bool
	// Digest returns the newest digest of this node's replica. Nil: replicas are not
	// compared.
	Digest func() ledger.Digest
	// Now reads the boot clock.
	Now    func() bootclock.Time
	Logger *slog.Logger
}

// Coordinator grants leases, expires incarnations and assigns groups to nodes while this
// node leads. One loop proposes all its commands, one after the other, so that no grant can
// slip between the decision for an expiry and the expiry.
type Coordinator struct {
	cfg            CoordinatorConfig
	renewals       chan renewal
	certifications chan certification
}

// certification is a guardian's proof that a runtime and all its descendants are gone.
type certification struct {
	proof  []byte
	reason string
	answer chan certifyResult // of capacity 1
}

type certifyResult struct {
	expired int
	err     error
}

// maxGrant bounds the renewals in one entry.
const maxGrant = 256

// NewCoordinator returns a coordinator, which Run starts.
func NewCoordinator(cfg CoordinatorConfig) *Coordinator {
	return &Coordinator{cfg: cfg, renewals: make(chan renewal, maxGrant), certifications: make(chan certification)}
}

// Certify expires the incarnations that the proof belongs to, and returns their number once
// that is committed. No lease needs to run out, because the holder of the proof has seen the
// processes end.
func (c *Coordinator) Certify(ctx context.Context, proof []byte, reason string) (int, error) {
	d := certification{proof, reason, make(chan certifyResult, 1)}
	select {
	case c.certifications <- d:
	case <-ctx.Done():
		return 0, ctx.Err()
	}
	select {
	case done := <-d.answer:
		return done.expired, done.err
	case <-ctx.Done():
		return 0, ctx.Err()
	}
}

// Run coordinates whenever this node leads, until ctx ends.
func (c *Coordinator) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case leading := <-c.cfg.Log.LeaderCh():
			for leading && ctx.Err() == nil {
				leading = c.lead(ctx)
			}
		case r := <-c.renewals:
			r.answer <- renewalResult{err: ErrNotLeading}
		case d := <-c.certifications:
			d.answer <- certifyResult{err: ErrNotLeading}
		}
	}
}

// lead coordinates from the node's election to the end of its leadership. It reports whether
// the node has been elected again meanwhile.
func (c *Coordinator) lead(ctx context.Context) (again bool) {
	ctx, cancel := context.WithCancel(ctx)
	watched := make(chan bool, 1)
	go func() { // ends with ctx, or at the next change of leadership
		defer cancel()
		select {
		case <-ctx.Done():
			watched <- false
		case leading := <-c.cfg.Log.LeaderCh():
			watched <- leading
		}
	}()
	defer func() { cancel(); again = <-watched }()

	// Before the barrier, the replica may lack grants that an earlier leader committed. A
	// failed transfer of the leadership refuses the barrier for a moment.
	for {
		err := c.cfg.Log.Barrier(ctx)
		if err == nil {
			break
		}
		c.cfg.Logger.Warn("this leader has not caught up yet", "error", err)
		if !pause.For(ctx, c.cfg.TTL/20) {
			return
		}
	}
	c.cfg.Logger.Info("this node coordinates the cluster")
	defer c.cfg.Logger.Info("this node no longer coordinates the cluster")

	changes, stop := c.cfg.Log.Changes()
	defer stop()
	l := &leadership{Coordinator: c, observed: map[string]observedGrant{}, since: c.cfg.Now()}
	c.cfg.Log.View(l.updateTTL)
	tick := time.NewTimer(l.checkInterval())
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case r := <-c.renewals:
			l.grant(ctx, r)
			l.place(ctx)
		case d := <-c.certifications:
			l.certify(ctx, d)
			l.place(ctx)
		case <-changes:
			l.place(ctx)
		case <-tick.C:
			l.recordProfile(ctx)
			l.expire(ctx)
			l.place(ctx)
			tick.Reset(l.checkInterval())
		}
	}
}

// leadership holds what the leader has observed itself. It ends with the leadership: a new
// leader counts from its own election.
type leadership struct {
	*Coordinator
	observed map[string]observedGrant // by incarnation
	since    bootclock.Time
	// unownedReview and moveReview are the last reviews of groups without an owner, and of
	// groups that may have the wrong one.
	unownedReview, moveReview review
	replicas                  replicaCheck
	// ttl is how long leases last now, as of the last look at the ledger.
	ttl time.Duration
	// grantsCarryTTL: grants name the length of their leases, and the state machine keeps the longest.
	grantsCarryTTL bool
	longer         longerLeases
}

// observedGrant is an incarnation's last grant, and when this leader first saw it, by its
// own clock: never before the grant was applied.
type observedGrant struct {
	granted uint64
	at      bootclock.Time
	// renewed: this leader has seen the grant after an earlier one, so the node was alive
	// after the election.
	renewed bool
	// ttl is the length of the lease. The next renewal comes in a quarter of that.
	ttl time.Duration
}

// grant commits all waiting renewals in one entry. Every request was received before the
// entry, so the commit proves each of them.
func (l *leadership) grant(ctx context.Context, first renewal) {
	batch := l.collect(first)
	if len(batch) == 0 {
		return
	}
	// A batch of rechecks alone is committed too: it may have to order the next digests.
	g := &pb.Grant{Incarnations: make([]string, 0, len(batch))}
	for _, r := range batch {
		if r.Recheck == "" {
			g.Incarnations = append(g.Incarnations, r.Incarnation)
		}
	}
	var lease time.Duration
	l.cfg.Log.View(func(s *pb.State) {
		lease = l.lease(s)
		if s.GetVersion() >= ledger.VersionOfLeases || leaderDecides(s) {
			g.LeaseMs = milliseconds(lease)
		}
		g.Count = s.GetVersion() >= ledger.VersionOfLeases && l.cfg.Digest != nil && l.replicas.due(l.cfg.Now(), lease)
		if s.GetVersion() >= ledger.VersionOfSettings {
			g.Ended = l.longer.ended(s, l.cfg.Now())
		}
	})
	index, err := l.cfg.Log.Apply(ctx, stamp(&pb.Command{Kind: &pb.Command_Grant{Grant: g}}))
	if err == nil && g.Count {
		l.replicas.begin(l.cfg.Now(), l.cfg.Digest())
	}
	alive := map[string]bool{}
	l.cfg.Log.View(func(s *pb.State) {
		for _, id := range g.Incarnations {
			session := s.GetSessions()[id]
			alive[id] = session != nil && !session.Expired
		}
	})
	for _, r := range batch {
		switch {
		case r.Recheck != "":
			r.answer <- renewalResult{LeaseGrant{Confirmed: r.confirmed}, err}
		case err == nil && !alive[r.Incarnation]:
			r.answer <- renewalResult{err: ledger.ErrFenced}
		default:
			r.answer <- renewalResult{LeaseGrant{Index: index, TTL: lease}, err}
		}
	}
	l.observe()
}

// collect takes the waiting renewals and refuses the unjustified ones.
func (l *leadership) collect(first renewal) (batch []renewal) {
	for r, more := first, true; more; {
		var err error
		l.cfg.Log.View(func(s *pb.State) {
			if r.Recheck != "" {
				r.confirmed = l.replicas.recheck(s, r.LeaseRequest)
				return
			}
			if !leaderDecides(s) {
				err = l.refusal(r.LeaseRequest)
			}
			if err == nil {
				err = l.replicas.verdict(s, r.LeaseRequest)
			}
		})
		if err != nil {
			r.answer <- renewalResult{err: err}
		} else {
			batch = append(batch, r)
		}
		if more = len(batch) < maxGrant && len(l.renewals) > 0; more {
			r = <-l.renewals
		}
	}
	return batch
}

// milliseconds rounds up.
func milliseconds(d time.Duration) int64 { return int64((d + time.Millisecond - 1) / time.Millisecond) }

// observe notes new grants. It is called after every step, and before any expiry.
func (l *leadership) observe() {
	l.cfg.Log.View(func(s *pb.State) {
		now := l.cfg.Now() // not before the state is read
		l.updateTTL(s)
		for id, session := range s.GetSessions() {
			if was, ok := l.observed[id]; !ok || was.granted != session.Granted {
				l.observed[id] = observedGrant{session.Granted, now, ok, l.lastTTL(session)}
			}
		}
		for id := range l.observed {
			if s.GetSessions()[id] == nil {
				delete(l.observed, id)
			}
		}
	})
}

func (l *leadership) propose(ctx context.Context, what string, c *pb.Command) error {
	_, err := l.cfg.Log.Apply(ctx, stamp(c))
	if err != nil && !errors.Is(err, ledger.ErrStale) && ctx.Err() == nil {
		l.cfg.Logger.Warn("ledger refused the coordinator", "command", what, "error", err)
	}
	return err
}

// expire expires the incarnations whose lease has certainly ended.
func (l *leadership) expire(ctx context.Context) {
	l.observe()
	for _, e := range l.due() {
		// propose logs the error; the next tick tries again.
		_ = l.propose(ctx, "expire", &pb.Command{Kind: &pb.Command_Expire{Expire: e}})
	}
}

// due returns an expiry, with the groups' next owners, for every incarnation whose lease has
// certainly ended.
func (l *leadership) due() []*pb.Expire {
	now := l.cfg.Now()
	return l.ended(func(s *pb.Session) *pb.Expire {
		seen := l.observed[s.Incarnation]
		waited := now.Sub(seen.at).Truncate(time.Millisecond)
		if waited < ledger.ExpiryWait(l.longest(s)) {
			return nil
		}
		return &pb.Expire{Granted: seen.granted, WaitedMs: waited.Milliseconds(), Reason: s.Node + " did not renew its lease"}
	})
}

// certify expires the incarnations whose guardian has proved their death.
func (l *leadership) certify(ctx context.Context, d certification) {
	l.observe()
	var done certifyResult
	for _, e := range l.ended(func(s *pb.Session) *pb.Expire {
		if !ledger.Certifies(s, d.proof) {
			return nil
		}
		return &pb.Expire{Proof: d.proof, Reason: s.Node + ": " + d.reason}
	}) {
		err := l.propose(ctx, "expire", &pb.Command{Kind: &pb.Command_Expire{Expire: e}})
		if err != nil && !errors.Is(err, ledger.ErrStale) {
			done.err = errors.Join(done.err, err)
			continue
		}
		done.expired++
	}
	d.answer <- done
}

// ended returns an expiry with the groups' next owners for every live session for which
// verdict returns one.
func (l *leadership) ended(verdict func(*pb.Session) *pb.Expire) (es []*pb.Expire) {
	l.cfg.Log.View(func(s *pb.State) {
		for _, id := range slices.Sorted(maps.Keys(s.GetSessions())) {
			session := s.GetSessions()[id]
			if session.Expired {
				continue
			}
			if e := verdict(session); e != nil {
				e.Incarnation = id
				e.Placements = l.reassign(s, session, e.Reason)
				es = append(es, e)
			}
		}
	})
	return es
}
