package ownership

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/placement"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
)

// ErrNotLeading is returned by Renew if this node is not the leader. The caller should try
// another node.
var ErrNotLeading = errors.New("this node is not the ledger leader")

// Log is the part of the ledger that the coordinator needs.
type Log interface {
	Replica
	// Apply proposes a command and waits until this replica has applied it.
	Apply(ctx context.Context, c *pb.Command) (uint64, error)
	// Barrier waits until this replica has applied every earlier committed command.
	Barrier(ctx context.Context) error
	// LeaderCh receives true when this node becomes the leader and false when it steps down.
	LeaderCh() <-chan bool
}

// CoordinatorConfig configures a Coordinator.
type CoordinatorConfig struct {
	Log Log
	// TTL is the lease duration while the ledger has no profile. During that time it must be the
	// same on every node: a request with a different TTL is rejected.
	TTL time.Duration
	// Profile is the name of the configured timing profile. The first leader that is able to
	// records it in the ledger.
	Profile string
	// Lease returns the lease duration for the ledger's profile. If it is nil or returns 0, TTL
	// is used. A short lease must outlast an election under the timeouts that the nodes' raft
	// instances are running with. Lease is called under the ledger's lock and must not retain
	// the state.
	Lease func(*pb.State) time.Duration
	// Plan converts the ledger's state to placement's input. It is called under the ledger's
	// lock and must not retain the state.
	Plan func(*pb.State) placement.Cluster
	// Heard reports whether the node has responded to this leader within the given duration. It
	// may be nil and must not block.
	Heard func(node string, within time.Duration) bool
	// Digest returns the latest digest of this node's replica. If it is nil, replicas are not
	// compared.
	Digest func() ledger.Digest
	// Now reads the boot clock.
	Now    func() bootclock.Time
	Logger *slog.Logger
}

// Coordinator grants leases, expires incarnations and assigns groups to nodes while this node is
// the leader. A single loop proposes all its commands sequentially, so that no grant can slip in
// between deciding on an expiry and committing it.
type Coordinator struct {
	cfg            CoordinatorConfig
	renewals       chan renewal
	certifications chan certification
}

// certification is a guardian's proof that a runtime and all its descendants have exited.
type certification struct {
	proof  []byte
	reason string
	answer chan certifyResult // capacity 1
}

type certifyResult struct {
	expired int
	err     error
}

// maxGrant is the maximum number of renewals in one entry.
const maxGrant = 256

// NewCoordinator returns a coordinator. Call Run to start it.
func NewCoordinator(cfg CoordinatorConfig) *Coordinator {
	return &Coordinator{cfg: cfg, renewals: make(chan renewal, maxGrant), certifications: make(chan certification)}
}

// Certify expires the incarnations that match the proof, and returns their number once that is
// committed. It does not wait for their leases, because the holder of the proof has seen the
// processes exit.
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

// Run coordinates the cluster whenever this node is the leader, until ctx is done.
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

// lead coordinates for the duration of one leadership. It reports whether the node has already
// been reelected.
func (c *Coordinator) lead(ctx context.Context) (again bool) {
	ctx, cancel := context.WithCancel(ctx)
	watched := make(chan bool, 1)
	go func() { // exits when ctx is done or leadership changes
		defer cancel()
		select {
		case <-ctx.Done():
			watched <- false
		case leading := <-c.cfg.Log.LeaderCh():
			watched <- leading
		}
	}()
	defer func() {
		cancel()
		again = <-watched
	}()

	// Until the barrier completes, the replica may lack grants that an earlier leader committed.
	// A failed leadership transfer makes the barrier fail briefly.
	for {
		err := c.cfg.Log.Barrier(ctx)
		if err == nil {
			break
		}
		c.cfg.Logger.Warn("new leader has not caught up yet; retrying", "error", err)
		if !pause.For(ctx, c.cfg.TTL/20) {
			return
		}
	}
	c.cfg.Logger.Info("this node is now the cluster coordinator")
	defer c.cfg.Logger.Info("this node is no longer the cluster coordinator")

	changes, stop := c.cfg.Log.Changes()
	defer stop()
	l := &leadership{Coordinator: c, observed: map[string]observedGrant{}, since: c.cfg.Now()}
	c.cfg.Log.View(l.updateTTL)
	l.noteOutage(ctx)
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

// noteOutage records a lost quorum, which was impossible while it lasted. It must precede the first grant.
func (l *leadership) noteOutage(ctx context.Context) {
	var note *pb.Note
	l.cfg.Log.View(func(s *pb.State) { note = ledger.OutageNote(s, time.Now()) })
	if note != nil {
		_ = l.propose(ctx, "note", &pb.Command{Kind: &pb.Command_Note{Note: note}}) // propose logs the error
	}
}

// leadership holds the leader's own observations. They are discarded when it steps down, so a
// new leader measures time from its own election.
type leadership struct {
	*Coordinator
	observed map[string]observedGrant // by incarnation
	since    bootclock.Time
	// unownedReview and moveReview track the last placement of unowned groups and the last check
	// for groups that should move.
	unownedReview, moveReview review
	replicas                  replicaCheck
	// ttl is the current lease duration, as of the last read of the ledger.
	ttl time.Duration
	// grantsCarryTTL is set if grants include their TTL and the state machine tracks the longest.
	grantsCarryTTL bool
	longer         longerLeases
}

// observedGrant is an incarnation's last grant, and the time on this leader's clock when it
// first saw that grant. That time is never before the grant was applied.
type observedGrant struct {
	granted uint64
	at      bootclock.Time
	// renewed is set if this leader saw an earlier grant before this one, which proves that the
	// node was alive after the election.
	renewed bool
	// ttl is the duration of the lease. The next renewal is due after a quarter of it.
	ttl time.Duration
}

// grant commits all pending renewals in one entry. Every request was received before the entry
// was proposed, so the commit covers all of them.
func (l *leadership) grant(ctx context.Context, first renewal) {
	batch := l.collect(first)
	if len(batch) == 0 {
		return
	}
	// A recheck asks for no lease, only for another comparison of a rejected replica. Commit even a
	// batch of only rechecks, because the grant may need to request new digests.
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
		// Count makes every replica compute its digest at this entry.
		canCompare := s.GetVersion() >= ledger.VersionOfLeases && l.cfg.Digest != nil
		g.Count = canCompare && l.replicas.due(l.cfg.Now(), lease)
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

// collect drains the pending renewals and rejects those that must not be granted.
func (l *leadership) collect(first renewal) (batch []renewal) {
	r := first
	for {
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
		if len(batch) >= maxGrant || len(l.renewals) == 0 {
			return batch
		}
		r = <-l.renewals
	}
}

// milliseconds converts d to milliseconds, rounding up.
func milliseconds(d time.Duration) int64 { return int64((d + time.Millisecond - 1) / time.Millisecond) }

// observe records new grants. It is called after every step and before any expiry.
func (l *leadership) observe() {
	l.cfg.Log.View(func(s *pb.State) {
		now := l.cfg.Now() // must be read after the state
		l.updateTTL(s)
		for id, session := range s.GetSessions() {
			previous, seenBefore := l.observed[id]
			if !seenBefore || previous.granted != session.Granted {
				l.observed[id] = observedGrant{granted: session.Granted, at: now, renewed: seenBefore, ttl: l.lastTTL(session)}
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
	// A command is stale if the state has changed since it was planned, which is normal.
	failed := err != nil && !errors.Is(err, ledger.ErrStale)
	if failed && ctx.Err() == nil {
		l.cfg.Logger.Warn("coordinator command failed", "command", what, "error", err)
	}
	return err
}

// expire expires the incarnations whose leases are certain to have run out.
func (l *leadership) expire(ctx context.Context) {
	l.observe()
	for _, e := range l.due() {
		// propose logs the error, and the next tick retries.
		_ = l.propose(ctx, "expire", &pb.Command{Kind: &pb.Command_Expire{Expire: e}})
	}
}

// due returns an Expire command, including the groups' next owners, for every incarnation whose
// leases are certain to have run out.
func (l *leadership) due() []*pb.Expire {
	now := l.cfg.Now()
	return l.expiries(func(s *pb.Session) *pb.Expire {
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
	proven := l.expiries(func(s *pb.Session) *pb.Expire {
		if !ledger.Certifies(s, d.proof) {
			return nil
		}
		return &pb.Expire{Proof: d.proof, Reason: s.Node + ": " + d.reason}
	})
	for _, e := range proven {
		err := l.propose(ctx, "expire", &pb.Command{Kind: &pb.Command_Expire{Expire: e}})
		if err != nil && !errors.Is(err, ledger.ErrStale) {
			done.err = errors.Join(done.err, err)
			continue
		}
		done.expired++
	}
	d.answer <- done
}

// expiries calls verdict for every live session and returns the resulting Expire commands, with the
// groups' next owners filled in.
func (l *leadership) expiries(verdict func(*pb.Session) *pb.Expire) (es []*pb.Expire) {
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
