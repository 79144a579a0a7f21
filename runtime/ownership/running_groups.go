package ownership

import (
	"context"
	"errors"
	"log/slog"
	"sync"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// runningGroups tracks the work of one incarnation's groups. One goroutine uses it; each
// release runs in its own goroutine.
type runningGroups struct {
	t     *LeaseHolder
	id    string
	lease *Lease
	log   *slog.Logger
	// ctx is canceled when the incarnation ends. group waits for the incarnation's goroutines.
	ctx   context.Context
	group sync.WaitGroup
	// running includes groups that have lapsed or are being released, until the replica shows their
	// next epoch.
	running map[string]*runningGroup
	// ended receives a signal after a release.
	ended chan struct{}
	// failed receives the groups whose work has failed here.
	failed chan failure
	// leaving is set when all groups must be released.
	leaving bool
	// known is set once the replica has shown this incarnation. If it is missing after that, it
	// was removed.
	known bool
}

type runningGroup struct {
	tenure Tenure
	work   Work // nil if the group had to be released before its work started
	// unwatch stops watching the work for failure.
	unwatch context.CancelFunc
	// lapsed means that the work was killed because the lease was about to expire.
	lapsed bool
	// cancelRelease aborts the release. It is nil if none is in progress.
	cancelRelease context.CancelFunc
}

// failure reports that a group's work has failed on this node.
type failure struct {
	tenure Tenure
	reason string
}

// expired reports whether the incarnation has expired, according to the replica.
func (ts *runningGroups) expired() bool {
	over := false
	ts.t.cfg.Replica.View(func(s *pb.State) {
		session := s.GetSessions()[ts.id]
		removed := session == nil && ts.known
		over = session.GetExpired() || removed
		ts.known = ts.known || session != nil
	})
	return over
}

// reconcile starts and stops work to match the groups that the replica assigns to this
// incarnation.
func (ts *runningGroups) reconcile() {
	owned, handovers := ts.owned()
	for group, run := range ts.running {
		if owned[group] != run.tenure {
			// The group was released or taken from this node, so its work must stop.
			ts.end(group, run)
		}
	}
	for _, h := range handovers {
		ts.handOver(owned[h.Group], h)
	}
	leaseEnding := ts.lease.Left() <= ts.t.margin()
	if leaseEnding || ts.t.Unfit() != nil {
		return
	}
	for group, tenure := range owned {
		switch run := ts.running[group]; {
		case run == nil:
			if group != Local {
				ts.log.Info("took ownership of group", "group", group, "epoch", tenure.Epoch)
			}
			ts.begin(tenure)
		case run.lapsed:
			ts.handOver(tenure, Handover{group, sameOwner, "lease", "restarted because its node's lease was renewed too late"})
		}
	}
}

func (ts *runningGroups) begin(tenure Tenure) {
	ctx, over := context.WithCancel(ts.ctx)
	run := &runningGroup{tenure: tenure, work: ts.t.cfg.Begin(tenure, ts.lease), unwatch: over}
	ts.running[tenure.Group] = run
	ts.group.Go(func() {
		select {
		case <-ctx.Done():
		case why := <-run.work.Failed():
			select {
			case ts.failed <- failure{tenure, why}:
			case <-ctx.Done():
			}
		}
	})
}

// failing releases a group whose work has failed here.
func (ts *runningGroups) failing(f failure) {
	owned, _ := ts.owned()
	if owned[f.tenure.Group] == f.tenure && f.tenure.Group != Local {
		ts.handOver(f.tenure, Handover{f.tenure.Group, Anywhere, "failure", f.reason})
	}
}

// owned returns the groups that the replica assigns to this incarnation, and the handovers
// that are due.
func (ts *runningGroups) owned() (map[string]Tenure, []Handover) {
	owned := map[string]Tenure{}
	var handovers []Handover
	ts.t.cfg.Replica.View(func(s *pb.State) {
		current := map[string]bool{}
		if ds := s.GetDeployments(); len(ds) > 0 {
			for _, g := range ds[len(ds)-1].GetGroups() {
				current[g] = true
			}
		}
		for name, g := range s.GetGroups() {
			if g.GetIncarnation() != ts.id {
				continue
			}
			owned[name] = Tenure{name, ts.id, g.GetEpoch()}
			switch {
			case !current[name]:
				handovers = append(handovers, Handover{name, Nowhere, "deploy", "no longer deployed"})
			case g.GetMovingTo() != "":
				handovers = append(handovers, Handover{name, g.GetMovingTo(), g.GetMovingCause(), g.GetMovingReason()})
			case ts.leaving:
				handovers = append(handovers, Handover{name, Anywhere, "leave", g.GetOwner() + " was shut down"})
			}
		}
	})
	// Non-clustered hosts stop last, because other hosts send through them.
	if !ts.leaving || len(owned) > 0 {
		owned[Local] = Tenure{Local, ts.id, 0}
	}
	return owned, handovers
}

// handOver starts draining and releasing the group.
func (ts *runningGroups) handOver(tenure Tenure, h Handover) {
	run := ts.running[tenure.Group]
	if run == nil { // its work has not started yet
		run = &runningGroup{tenure: tenure, unwatch: func() {}}
		ts.running[tenure.Group] = run
	}
	if run.cancelRelease != nil {
		return
	}
	ctx, cancel := context.WithCancel(ts.ctx)
	run.cancelRelease = cancel
	work := run.work
	if run.lapsed {
		work = nil
	}
	ts.group.Go(func() {
		defer cancel()
		if work != nil && !ts.drain(ctx, tenure.Group, work) {
			return
		}
		ts.release(ctx, tenure, h)
		signal(ts.ended)
	})
}

// drain stops a group's work gracefully. It returns false if ctx is done while the work may
// still act, in which case the group must not be released.
func (ts *runningGroups) drain(ctx context.Context, group string, work Work) bool {
	limited, end := context.WithTimeout(ctx, ts.t.cfg.DrainTimeout(group))
	err := work.Drain(limited)
	end()
	if err != nil {
		ts.log.Error("part of the group's work has not stopped; keeping the group on this node until it does", "group", group, "error", err)
	}
	for ; err != nil; err = work.Kill() {
		if !pause.For(ctx, ts.t.TTL()/4) {
			return false
		}
	}
	return true
}

// release proposes the group's release, retrying until the ledger responds.
func (ts *runningGroups) release(ctx context.Context, tenure Tenure, h Handover) {
	log := ts.log.With("group", tenure.Group, "epoch", tenure.Epoch)
	logged := false
	for {
		var next *pb.Placement
		var failedUntil int64
		switch h.To {
		case Nowhere:
		case sameOwner:
			next = &pb.Placement{Group: h.Group, Incarnation: ts.id, Reason: h.Reason}
			ts.t.cfg.Replica.View(func(s *pb.State) { next.Node = s.GetSessions()[ts.id].GetNode() })
		default:
			next, failedUntil = ts.t.cfg.Successor(h)
		}
		attempt, cancel := context.WithTimeout(ctx, ts.t.TTL())
		err := ts.t.cfg.Propose(attempt, stamp(&pb.Command{Kind: &pb.Command_Release{Release: &pb.Release{
			Group: tenure.Group, Incarnation: tenure.Incarnation, Epoch: tenure.Epoch,
			Reason: h.Reason, Cause: h.Cause, Next: next, FailedUntilMs: failedUntil,
		}}}))
		cancel()
		switch {
		case err == nil:
			log.Info("released group", "to", next.GetNode(), "cause", h.Cause, "reason", h.Reason)
			return
		case errors.Is(err, ledger.ErrFenced), errors.Is(err, ledger.ErrUnknown):
			return // the group already has another owner
		case !pause.For(ctx, ts.t.TTL()/8):
			return
		}
		if !logged {
			log.Warn("group release not committed yet; retrying", "error", err)
		}
		logged = true
	}
}

// end stops the work of a group that belongs to another owner now.
func (ts *runningGroups) end(group string, run *runningGroup) {
	ts.kill(run)
	if run.cancelRelease != nil {
		run.cancelRelease()
	}
	delete(ts.running, group)
}

// kill stops a group's work immediately. Work that cannot be stopped is no reason to give up the
// lease: either the group already has another owner, or the lease has expired.
func (ts *runningGroups) kill(run *runningGroup) {
	run.unwatch()
	if run.work == nil {
		return
	}
	if err := run.work.Kill(); err != nil {
		ts.log.Error("part of the group's work has not stopped", "group", run.tenure.Group, "error", err)
	}
}

// killAll stops the work of all groups concurrently, and reports whether there was any.
func (ts *runningGroups) killAll(why string) (killed bool) {
	var active []*runningGroup
	for _, run := range ts.running {
		if !run.lapsed {
			active = append(active, run)
		}
	}
	if len(active) == 0 {
		return false
	}
	ts.log.Warn("stopping all groups immediately", "reason", why, "groups", len(active))
	var wg sync.WaitGroup
	for _, run := range active {
		run.lapsed = true
		wg.Go(func() { ts.kill(run) })
	}
	wg.Wait()
	// A killed group stays in running until the replica shows its next epoch, so that it cannot
	// restart under the old one. Local has no epoch and may restart with the next lease, because it
	// locks each item in the ledger instead.
	delete(ts.running, Local)
	return true
}
