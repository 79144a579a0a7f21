package simulation

import (
	"context"
	"errors"
	"math"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
)

// sabotage is a safety mechanism to switch off, as a test of the checkers; empty for none.
// It only changes the inputs of the real parts, not their code.
type sabotage string

const (
	// anyEpoch: the ledger accepts fates under any epoch.
	anyEpoch sabotage = "the epoch of fates is not checked"
	// hasty: a new leader does not wait until earlier leases have run out.
	hasty sabotage = "a new leader does not wait"
	// fromAnswer: a lease begins at its answer, not at its request.
	fromAnswer sabotage = "a lease is counted from the answer"
	// undead: expired incarnations get leases.
	undead sabotage = "expired incarnations are granted leases"
	// drowsy: leases are measured with a clock that stops during a suspension.
	drowsy sabotage = "the clock stops during suspend"
	// blind: plugins do not check the lease themselves.
	blind sabotage = "plugins do not check the lease"
	// racing: the leader's clock is faster than the margin allows for.
	racing sabotage = "the leader's clock is a third too fast"
	// clinging: a leader that commits nothing continues to lead.
	clinging sabotage = "no leader makes way for another"
	// unaware: a node does not learn which entries its replica lacks.
	unaware sabotage = "grants do not say their entry"
	// uncounted: replicas are not compared.
	uncounted sabotage = "replicas are not compared"
	// unnamed: the leader does not learn a node's TTL.
	unnamed sabotage = "renewals do not name their lease"
	// hurried: grants say that all earlier leases have ended.
	hurried sabotage = "longer leases from before a change of the profile are forgotten"
	// forgetful: a disk that has lost its log votes again under its old name.
	forgetful sabotage = "an emptied log keeps its name"
	// unread: damaged entries are applied.
	unread sabotage = "checksums are not compared"
)

var sabotages = []sabotage{anyEpoch, hasty, fromAnswer, undead, drowsy, blind, racing, clinging, unaware, uncounted, unnamed, hurried, forgetful, unread}

// intercept modifies a command before it reaches the leader.
func (s sabotage) intercept(leader *process, c *pb.Command) *pb.Command {
	if s != anyEpoch || c.GetFates() == nil {
		return c
	}
	c = proto.CloneOf(c)
	leader.ledger.View(func(st *pb.State) {
		if g := st.GetGroups()[c.GetFates().GetGroup()]; g.GetIncarnation() != "" {
			c.GetFates().Epoch, c.GetFates().Incarnation = g.Epoch, g.Incarnation
		}
	})
	return c
}

// log returns the coordinator's ledger.
func (s sabotage) log(p *process) ownership.Log {
	switch s {
	case hasty:
		return hastyLog{replica{p}}
	case hurried:
		return hurriedLog{replica{p}}
	}
	return replica{p}
}

// hurriedLog lets the state machine forget that longer leases may still run.
type hurriedLog struct{ replica }

func (h hurriedLog) Apply(ctx context.Context, c *pb.Command) (uint64, error) {
	if c.GetGrant() != nil {
		c.GetGrant().Ended = math.MaxUint64
	}
	return h.replica.Apply(ctx, c)
}

// hastyLog expires, right after an election, every incarnation that has not renewed under
// the new leader.
type hastyLog struct{ replica }

func (h hastyLog) Barrier(ctx context.Context) error {
	if err := h.replica.Barrier(ctx); err != nil {
		return err
	}
	var elected uint64
	h.View(func(s *pb.State) { elected = s.GetIndex() })
	h.p.n.w.tasks.Go(func() {
		if !pause.For(ctx, ttl/10) {
			return
		}
		var over []*pb.Expire
		h.View(func(s *pb.State) {
			for id, session := range s.GetSessions() {
				if !session.Expired && session.Granted <= elected {
					over = append(over, &pb.Expire{Incarnation: id, Granted: session.Granted, WaitedMs: math.MaxInt32, Reason: "haste"})
				}
			}
		})
		for _, e := range over {
			_, _ = h.Apply(ctx, &pb.Command{Kind: &pb.Command_Expire{Expire: e}})
		}
	})
	return nil
}

// leaderClock returns the clock by which the coordinator waits for the end of leases.
func (s sabotage) leaderClock(p *process) func() bootclock.Time {
	if s == racing {
		return func() bootclock.Time { return p.n.clock() + p.n.clock()/3 }
	}
	return p.n.clock
}

// holderClock returns the lease holder's renewal function and the clock for its lease.
func (s sabotage) holderClock(p *process) (func(context.Context, ownership.LeaseRequest) (ownership.LeaseGrant, error), func() bootclock.Time) {
	switch s {
	case drowsy:
		return p.renew, p.n.uptime
	case undead:
		return func(ctx context.Context, r ownership.LeaseRequest) (ownership.LeaseGrant, error) {
			grant, err := p.renew(ctx, r)
			if errors.Is(err, ledger.ErrFenced) {
				grant.TTL, err = p.ttl, nil
			}
			return grant, err
		}, p.n.clock
	case fromAnswer:
		// Set the lease holder's clock back by the duration of each renewal.
		return func(ctx context.Context, r ownership.LeaseRequest) (ownership.LeaseGrant, error) {
			sent := p.n.clock()
			grant, err := p.renew(ctx, r)
			if err == nil {
				p.putBack.Add(int64(p.n.clock().Sub(sent)))
			}
			return grant, err
		}, func() bootclock.Time { return p.n.clock().Add(-time.Duration(p.putBack.Load())) }
	}
	return p.renew, p.n.clock
}

// deadline returns the end of a lease by the plugins' clock.
func (p *process) deadline(l *ownership.Lease) bootclock.Time {
	return l.Deadline().Add(time.Duration(p.putBack.Load()))
}

// pluginClockLocked returns the clock that plugins compare with their deadline.
func (s sabotage) pluginClockLocked(n *node) bootclock.Time {
	if s == drowsy {
		return n.uptimeLocked()
	}
	return n.clock()
}

func (s sabotage) ignoresLease() bool { return s == blind }

// request returns the request for a lease as the leader receives it.
func (s sabotage) request(r ownership.LeaseRequest) ownership.LeaseRequest {
	switch s {
	case uncounted:
		r.Digest = ledger.Digest{}
	case unnamed:
		r.TTL = 0
	}
	return r
}

// grant returns the answer as the node receives it.
func (s sabotage) grant(g ownership.LeaseGrant) ownership.LeaseGrant {
	if s == unaware {
		g.Index = 0
	}
	return g
}
