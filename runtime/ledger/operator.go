package ledger

import (
	"fmt"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/secrets"
)

// nodeCommandEvents maps each node command to its event kind.
var nodeCommandEvents = map[pb.SetNode_Order]string{
	pb.SetNode_RESUME: "node-resumed", pb.SetNode_DRAIN: "node-drained",
	pb.SetNode_PAUSE: "node-paused", pb.SetNode_REMOVE: "node-removed",
}

// setNode records an operator's command for a node. The command outlives the node's
// incarnations: a drained node stays drained after a restart.
func (m *Machine) setNode(o *pb.SetNode) error {
	kind, ok := nodeCommandEvents[o.GetOrder()]
	switch {
	case !ok:
		return fmt.Errorf("node %q: command %v: %w", o.GetNode(), o.GetOrder(), ErrUnknown)
	case !m.hasNode(o.GetNode()):
		return fmt.Errorf("node %q: %w", o.GetNode(), ErrUnknown)
	}
	if o.GetOrder() == pb.SetNode_REMOVE {
		if err := m.removable(o.GetNode()); err != nil {
			return err
		}
		m.recordRemoval(o)
		m.forgetOldSessions(o.GetNode())
		delete(m.s.GetVault().GetShares(), o.GetNode())
		m.revoke(o.GetNode())
	}
	n := m.node(o.GetNode())
	n.Order = o.GetOrder()
	n.OrderAtMs = m.at
	if o.GetOrder() == pb.SetNode_RESUME {
		n.ExpiredAtMs = nil
	}
	m.event(&pb.Event{Kind: kind, Node: o.GetNode(), Text: "by an operator"})
	return nil
}

// maxRemovals limits State.removals.
const maxRemovals = 100

// recordRemoval remembers that a node's message history has left the cluster, even if its name returns.
func (m *Machine) recordRemoval(o *pb.SetNode) {
	n := m.s.Nodes[o.GetNode()]
	drained := n.GetOrder() == pb.SetNode_DRAIN
	if n.GetRegistered() == 0 || n.GetOrder() == pb.SetNode_REMOVE || drained && o.GetNoHistory() {
		return
	}
	for _, s := range m.s.Sessions {
		if s.Node == o.GetNode() && s.Role == "witness" {
			return
		}
	}
	r := &pb.Removal{Node: o.GetNode(), AtMs: m.at, Drained: drained}
	if expiries := n.GetExpiredAtMs(); len(expiries) > 0 {
		r.ExpiredMs = expiries[len(expiries)-1]
	}
	m.s.Removals = append(m.s.Removals[max(len(m.s.Removals)-maxRemovals+1, 0):], r)
}

// revoke revokes the node's certificates if the cluster uses its built-in CA.
func (m *Machine) revoke(node string) {
	if m.s.GetVault().GetSecrets()[secrets.Authority] == nil {
		return
	}
	if m.s.RevokedMs == nil {
		m.s.RevokedMs = map[string]int64{}
	}
	m.s.RevokedMs[node] = m.at
}

// hasNode reports whether the node was ever admitted or registered.
func (m *Machine) hasNode(node string) bool {
	if m.s.Nodes[node] != nil {
		return true
	}
	for _, s := range m.s.Sessions {
		if s.Node == node {
			return true
		}
	}
	return false
}

// removable returns an error if the node may still act. A removed node stays marked until it
// registers again, so that the leader removes its server from raft's configuration.
func (m *Machine) removable(node string) error {
	for _, s := range m.s.Sessions {
		if s.Node == node && !s.Expired {
			return fmt.Errorf("remove node %q: incarnation %s is still live: %w", node, s.Incarnation, ErrIllegal)
		}
	}
	return nil
}

// setHost stops or starts a host.
func (m *Machine) setHost(o *pb.SetHost) error {
	if o.GetHost() == "" {
		return fmt.Errorf("%w: command has no host name", ErrUnknown)
	}
	kind := "host-started"
	if o.GetStopped() {
		kind = "host-stopped"
		m.s.Hosts[o.GetHost()] = &pb.Host{Stopped: true, AtMs: m.at}
	} else {
		delete(m.s.Hosts, o.GetHost())
	}
	m.event(&pb.Event{Kind: kind, Host: o.GetHost(), Text: "by an operator"})
	return nil
}

// setGroup resets a group's failures or removes the pin left by a manual move.
func (m *Machine) setGroup(o *pb.SetGroup) error {
	g := m.s.Groups[o.GetGroup()]
	if g == nil {
		return fmt.Errorf("group %q: %w", o.GetGroup(), ErrUnknown)
	}
	if o.GetReset_() {
		g.Failures = nil
		g.FailedUntilMs = 0
		m.event(&pb.Event{Kind: "group-reset", Group: g.Name, Epoch: g.Epoch, Text: "failures cleared by an operator"})
	}
	if o.GetResume() {
		g.Pinned = ""
		m.event(&pb.Event{Kind: "group-resumed", Group: g.Name, Epoch: g.Epoch, Text: "unpinned by an operator"})
	}
	return nil
}

// setEndpoint stops or starts a receive location or a send port.
func (m *Machine) setEndpoint(o *pb.SetEndpoint) error {
	if o.GetName() == "" {
		return fmt.Errorf("%w: command has no endpoint name", ErrUnknown)
	}
	of := m.s.StoppedPorts
	kind := "port"
	if o.GetReceive() {
		of = m.s.StoppedLocations
		kind = "location"
	}
	subject := &pb.Subject{Kind: kind, Name: o.GetName()}
	if o.GetStopped() {
		of[o.GetName()] = m.at
		kind += "-stopped"
	} else {
		delete(of, o.GetName())
		kind += "-started"
	}
	m.event(&pb.Event{Kind: kind, Subject: subject, GapMs: -1, Text: o.GetName() + ", by an operator"})
	return nil
}
