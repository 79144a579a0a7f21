package simulation

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/runtime/placement"
)

// This file connects the parts of a node, as package node does in a real process.

func (p *process) wireUp() {
	log := slog.New(slog.DiscardHandler)
	p.coord = ownership.NewCoordinator(ownership.CoordinatorConfig{
		Log: p.n.w.sabotage.log(p), TTL: p.ttl, Profile: p.ttl.String(), Lease: leaseBy, Plan: p.cluster, Heard: p.ledger.Heard, Digest: p.digest,
		Now: p.n.w.sabotage.leaderClock(p), Logger: log,
	})
	renew, now := p.n.w.sabotage.holderClock(p)
	p.holder = ownership.NewLeaseHolder(ownership.LeaseHolderConfig{
		Replica: replica{p}, Session: p.session, NewIncarnation: p.newIncarnation,
		Lease: renew, Digest: p.digest, Hurry: p.hurry, Propose: p.propose, Begin: p.begin, Successor: p.successor,
		DrainTimeout: func(string) time.Duration { return 150 * time.Millisecond },
		Announce:     func(string) {},
		GiveUp:       func(err error) { p.n.w.fail("%s gives up: %v", p.name, err) },
		Fit:          p.ledger.SetFit,
		TTL:          p.ttl, Now: now, Logger: log,
	})
}

// replica gives the parts of a process access to the ledger, and blocks while the process is
// frozen.
type replica struct{ p *process }

var _ ownership.Log = replica{}

func (r replica) View(look func(*pb.State)) {
	r.p.gate()
	r.p.ledger.View(look)
}

func (r replica) Changes() (<-chan struct{}, func()) { return r.p.ledger.Changes() }
func (r replica) LeaderCh() <-chan bool              { return r.p.ledger.LeaderCh() }

func (r replica) Apply(ctx context.Context, c *pb.Command) (uint64, error) {
	r.p.n.pass(beforeDecision)
	r.p.gate()
	index, err := r.p.ledger.Apply(ctx, c)
	r.p.gate()
	return index, err
}

func (r replica) Barrier(ctx context.Context) error {
	r.p.gate()
	err := r.p.ledger.Barrier(ctx)
	r.p.gate()
	r.p.n.w.note("%s is elected and catches up: %v", r.p.name, err)
	return err
}

// followLeader makes the lease holder renew immediately when there is a new leader.
func (p *process) followLeader() {
	changes, stop := p.ledger.LeaderChanges()
	defer stop()
	for {
		select {
		case <-p.ctx.Done():
			return
		case <-changes:
		}
		p.gate()
		select {
		case p.hurry <- struct{}{}:
		default:
		}
	}
}

func (p *process) session(incarnation string) *pb.Session {
	s := &pb.Session{Incarnation: incarnation, Node: p.n.name, Role: "member", Machine: ledger.MachineVersion}
	if p.n.guarded {
		s.Certifier, s.Lock = ledger.Certifier(p.proof), "lock of "+p.n.name
	}
	return s
}

func (p *process) newIncarnation() string {
	p.made++
	return fmt.Sprintf("%s.%d", p.name, p.made)
}

var errNoLeader = errors.New("simulated: no leader is known")

// toLeader calls serve on the node that this one considers the leader.
func (p *process) toLeader(ctx context.Context, serve func(context.Context, *process) error) error {
	if !p.gate() {
		return ledger.ErrFenced // the caller is dead and must not retry
	}
	name := p.ledger.Leader()
	if name == "" {
		return errNoLeader
	}
	return p.n.w.call(ctx, p, p.n.w.find(name), serve)
}

func (p *process) renew(ctx context.Context, r ownership.LeaseRequest) (ownership.LeaseGrant, error) {
	p.n.pass(beforeRenewal)
	r = p.n.w.sabotage.request(r)
	var answer atomic.Pointer[ownership.LeaseGrant] // it may arrive after the caller has timed out
	err := p.toLeader(ctx, func(ctx context.Context, at *process) error {
		grant, err := at.coord.Grant(ctx, r)
		answer.Store(&grant)
		return err
	})
	if errors.Is(err, ownership.ErrDiverged) && !p.n.w.differed.Load() {
		p.n.w.fail("%s: %v", p.name, err)
	}
	if err != nil {
		return ownership.LeaseGrant{}, err
	}
	p.n.pass(afterRenewal)
	p.gate()
	return p.n.w.sabotage.grant(*answer.Load()), nil
}

func (p *process) propose(ctx context.Context, c *pb.Command) error {
	if c.GetRelease() != nil {
		p.n.pass(beforeRelease)
	}
	_, err := p.proposeAt(ctx, c)
	return err
}

func (p *process) proposeAt(ctx context.Context, c *pb.Command) (index uint64, err error) {
	if p.gate() && c.GetSetNode() == nil && c.GetDeploy() == nil {
		p.n.w.remember(c)
	}
	at := make(chan uint64, 2) // a request that arrives twice has two answers
	err = p.toLeader(ctx, func(ctx context.Context, leader *process) error {
		index, err := leader.ledger.Apply(ctx, leader.n.w.sabotage.intercept(leader, c))
		if err == nil {
			select {
			case at <- index:
			default:
			}
		}
		return err
	})
	if err == nil {
		index = <-at
	}
	return index, err
}

// order proposes an operator's command on a node.
func (w *world) order(n *node, c *pb.Command) error {
	p := n.process()
	if p == nil {
		return errDown
	}
	ctx, cancel := context.WithTimeout(p.ctx, ttl/2)
	defer cancel()
	return p.propose(ctx, c)
}

// certify delivers a guardian's notice of death to a peer (see Died in package node).
func (w *world) certify(ctx context.Context, to int, dead *process) error {
	at := w.nodes[to].process()
	if at == nil {
		return errRefused
	}
	for stood := false; ctx.Err() == nil; {
		attempt, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
		err := at.toLeader(attempt, func(ctx context.Context, leader *process) error {
			_, err := leader.coord.Certify(ctx, dead.proof, "its guardian says so")
			return err
		})
		cancel()
		if err == nil || errors.Is(err, ledger.ErrFenced) {
			return err
		}
		if at.ledger.Leader() == dead.n.name && !stood && at.certified(dead) {
			stood = true
			_ = at.ledger.Elect() // only to speed up the election
		}
		pause.For(ctx, 5*time.Millisecond)
	}
	return ctx.Err()
}

func (p *process) certified(dead *process) (ok bool) {
	replica{p}.View(func(s *pb.State) {
		for _, session := range s.GetSessions() {
			ok = ok || session.GetNode() == dead.n.name && !session.GetExpired() && ledger.Certifies(session, dead.proof)
		}
	})
	return ok
}

// cluster returns the input of placement (see cluster in package node).
func (p *process) cluster(s *pb.State) placement.Cluster {
	c := placement.Cluster{Now: time.Now()}
	newest := map[string]*pb.Session{}
	for _, session := range s.GetSessions() {
		old := newest[session.GetNode()]
		if !session.GetExpired() && (old == nil || old.GetRegistered() < session.GetRegistered()) {
			newest[session.GetNode()] = session
		}
	}
	for name, session := range newest {
		order := s.GetNodes()[name].GetOrder()
		c.Nodes = append(c.Nodes, placement.Node{
			Name: name, Incarnation: session.GetIncarnation(), Up: time.UnixMilli(session.GetRegisteredAtMs()),
			Draining: order == pb.SetNode_DRAIN, Paused: order == pb.SetNode_PAUSE, Leaving: session.GetLeaving(),
		})
	}
	for _, name := range p.n.w.groups {
		g := s.GetGroups()[name]
		if g == nil {
			continue
		}
		facts := placement.Group{
			Name: name, Owner: g.GetOwner(), Moving: g.GetMovingTo(), Pinned: g.GetPinned(), Preferred: p.n.w.preferred,
		}
		for _, f := range g.GetFailures() {
			facts.Avoid = append(facts.Avoid, placement.Avoid{Node: f.GetNode(), Reason: f.GetReason()})
		}
		c.Groups = append(c.Groups, facts)
	}
	return c
}

func (p *process) successor(h ownership.Handover) (next *pb.Placement, failedUntil int64) {
	replica{p}.View(func(s *pb.State) {
		c := p.cluster(s)
		d := placement.Elsewhere(c, h.Group, p.n.name)
		for _, n := range c.Nodes {
			if n.Name == h.To {
				d = placement.Decision{Group: h.Group, Node: n.Name, Incarnation: n.Incarnation}
			}
		}
		next = &pb.Placement{Group: h.Group, Node: d.Node, Incarnation: d.Incarnation, Reason: h.Reason + "; " + d.Reason}
	})
	return next, 0
}
