package commands

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/placement"
)

// startTimeout is how long the hosts may take to start on the other node, after their drain_timeout.
const startTimeout = time.Minute

// successor returns the node that would take over, or an error if the group cannot move there and
// back.
func (t *drillTarget) successor() (string, error) {
	for _, h := range t.status.Hosts {
		if h.Group == t.group.Name && h.State != "running" && (h.Name == t.host || h.State != "stopped") {
			return "", api.Conflict("host %s is %s: only running hosts can be moved by a drill", h.Name, h.State)
		}
	}
	owner, _ := t.node(t.group.Owner)
	if why := placement.Refusal(owner, t.group); why != "" {
		return "", api.Conflict("host %s could not move back: node %s %s", t.host, t.group.Owner, why)
	}
	d := placement.Elsewhere(t.cluster, t.group.Name, t.group.Owner)
	if d.Node == "" {
		return "", api.Conflict("group %s cannot be moved: %s", t.group.Name, d.Reason)
	}
	return d.Node, nil
}

// moveThereAndBack moves the group to the successor and back. It finishes even if the caller
// disconnects, and it also moves back after a failed start. The group is pinned to the successor in
// between, or failback could move it first.
func (rn *Runner) moveThereAndBack(ctx context.Context, t *drillTarget, successor string) []api.DrillMove {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(rn.cfg.Lifetime, cancel)()
	home := t.group.Owner
	there, arrived := rn.timedMove(ctx, t, home, &pb.Move{To: successor, Epoch: t.epoch, Pin: true})
	var owner string
	var epoch uint64
	rn.cfg.Ledger.View(func(s *pb.State) {
		owner, epoch = s.GetGroups()[t.group.Name].GetOwner(), s.GetGroups()[t.group.Name].GetEpoch()
	})
	switch {
	case !arrived:
		return []api.DrillMove{there}
	case owner == home || owner == "": // it failed there and has left again
		rn.unpin(ctx, t.group.Name)
		if there.Problem == "" {
			there.Problem = "the group did not stay there"
		}
		return []api.DrillMove{there}
	}
	back, _ := rn.timedMove(ctx, t, owner, &pb.Move{To: home, Epoch: epoch, Pin: t.group.Pinned == home})
	return []api.DrillMove{there, back}
}

func (rn *Runner) unpin(ctx context.Context, group string) {
	ctx, cancel := context.WithTimeout(ctx, recordTimeout)
	defer cancel()
	if err := rn.commit(ctx, &pb.Command{Kind: &pb.Command_SetGroup{SetGroup: &pb.SetGroup{Group: group, Resume: true}}}); err != nil {
		rn.cfg.Log.Warn("group is still pinned after a drill; run `fairlead host unpin`", "group", group, "error", err)
	}
}

// timedMove moves the group and waits until its hosts run. left reports whether the group has
// left its original node.
func (rn *Runner) timedMove(ctx context.Context, t *drillTarget, from string, m *pb.Move) (result api.DrillMove, left bool) {
	limit := rn.drainTimeout(t) + startTimeout
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	result = api.DrillMove{From: from, To: m.GetTo()}
	m.Group, m.Cause, m.Reason = t.group.Name, "move", "failover drill"
	start := time.Now()
	if err := rn.cfg.Peers.Propose(ctx, &pb.Command{Kind: &pb.Command_Move{Move: m}}); err != nil {
		if result.Problem = "cannot commit the move: " + err.Error(); errors.Is(err, ledger.ErrStale) {
			result.Problem = "the group changed its owner during the drill"
		}
		return result, false
	}
	hosts, waiting := t.activeHosts(), "the status is unavailable"
	err := until(ctx, func() bool {
		s, err := rn.cfg.View.Status(ctx)
		if err != nil {
			return false
		}
		for i, h := range s.Hosts {
			if !slices.Contains(hosts, h.Name) {
				continue
			}
			waiting, left = alerts.HostLine(&s.Hosts[i]), left || h.Epoch > m.GetEpoch()
			if h.Epoch > m.GetEpoch() && h.Owner != "" && h.Owner != m.GetTo() {
				result.Problem = waiting
				return true
			}
			if h.Epoch <= m.GetEpoch() || h.State != "running" {
				return false
			}
		}
		return true
	})
	if result.GapMS = time.Since(start).Milliseconds(); err != nil {
		result.Problem = fmt.Sprintf("not complete after %v: %s", time.Since(start).Round(time.Second), waiting)
	}
	return result, left
}

// drainTimeout returns the longest drain_timeout of the group's hosts.
func (rn *Runner) drainTimeout(t *drillTarget) (longest time.Duration) {
	if d, err := rn.deployment(); err == nil {
		for _, host := range t.activeHosts() {
			longest = max(longest, time.Duration(d.Hosts[host].DrainTimeout))
		}
	}
	return longest
}
