package commands

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/placement"
)

var _ api.Operator = (*Runner)(nil)

var nodeCommands = map[string]pb.SetNode_Order{
	api.NodeDrain: pb.SetNode_DRAIN, api.NodePause: pb.SetNode_PAUSE,
	api.NodeResume: pb.SetNode_RESUME, api.NodeRemove: pb.SetNode_REMOVE,
}

// SetNode implements api.Operator.
func (rn *Runner) SetNode(ctx context.Context, name, command string) (*api.NodeReply, error) {
	owned := rn.ownedBy(name)
	order := &pb.SetNode{Node: name, Order: nodeCommands[command]}
	if command == api.NodeRemove {
		order.NoHistory = rn.cfg.View.HadNoHistory(ctx, name)
	}
	// The reply comes from this node's replica, so that must have the command.
	err := rn.cfg.Peers.ProposeAndApply(ctx, &pb.Command{Kind: &pb.Command_SetNode{SetNode: order}})
	switch {
	case errors.Is(err, ledger.ErrUnknown):
		return nil, api.NotFound("no node %q in the cluster", name)
	case errors.Is(err, ledger.ErrIllegal):
		return nil, api.Conflict("node %s is still running: stop it first, and wait until `fairlead node list` shows it as left or dead", name)
	case err != nil:
		return nil, api.Unavailable("cannot commit the command: %v", err)
	}
	reply := &api.NodeReply{Node: name}
	switch command {
	case api.NodeRemove:
		// The leader removes the node from the raft configuration shortly afterward.
		return &api.NodeReply{Node: name, State: "removed", Warnings: rn.removalWarnings(ctx, order)}, nil
	case api.NodeDrain:
		if err := rn.awaitDrained(ctx, name); err != nil {
			return nil, err
		}
		reply.Warnings = rn.drainWarnings(ctx, name)
	}
	st, err := rn.cfg.View.Status(ctx)
	if err != nil {
		return nil, err
	}
	for _, node := range st.Nodes {
		if node.Name == name {
			reply.State = node.State
			if command == api.NodeDrain {
				reply.Readiness = node.Readiness
				reply.OnlyHistoryOf = node.OnlyHistoryOf
			}
		}
	}
	still := rn.ownedBy(name)
	reply.Moved = slices.DeleteFunc(owned, func(g string) bool { return slices.Contains(still, g) })
	return reply, nil
}

// ownedBy returns the groups that a node currently owns.
func (rn *Runner) ownedBy(name string) (groups []string) {
	rn.cfg.Ledger.View(func(s *pb.State) {
		for _, g := range slices.Sorted(maps.Keys(s.GetGroups())) {
			if s.GetGroups()[g].GetOwner() == name {
				groups = append(groups, g)
			}
		}
	})
	return groups
}

// awaitDrained waits until the node owns nothing.
func (rn *Runner) awaitDrained(ctx context.Context, name string) error {
	var left []string
	err := rn.cfg.Peers.Await(ctx, func() bool {
		left = rn.ownedBy(name)
		return len(left) == 0
	})
	if err != nil {
		return api.Conflict("node %s is draining and still owns %s: %s", name, strings.Join(left, ", "), rn.drainBlocker(left[0], name))
	}
	return nil
}

// drainBlocker explains why a group is still on a draining node.
func (rn *Runner) drainBlocker(group, node string) (why string) {
	rn.cfg.Deployed.View(func(s *pb.State) {
		if s.GetGroups()[group].GetMovingTo() != "" {
			why = group + " is finishing its work in flight"
			return
		}
		next := placement.Elsewhere(rn.cfg.Succession.Cluster(s), group, node)
		why = next.Reason
		if next.Node != "" {
			why = "it waits for " + next.Node + ": " + why
		}
	})
	return why
}
