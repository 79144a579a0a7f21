package node

import (
	"context"
	"slices"

	"github.com/fairlead-io/fairlead/internal/control/adapterinfo"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// The methods in this file give an embedding program the operations of the HTTP API, without
// authentication. They are safe for concurrent use. Until Start has succeeded they return an
// api.Unavailable error.

var _ api.Backend = (*Node)(nil)

// checkStarted returns an error until Start has opened the node's components.
func (n *Node) checkStarted() error {
	if !n.started.Load() {
		return api.Unavailable("node %s is not started: call Start first", n.name)
	}
	return nil
}

// Ready returns nil if the node can work: the cluster has a leader and the node holds a lease.
func (n *Node) Ready(ctx context.Context) error {
	if err := n.checkStarted(); err != nil {
		return err
	}
	return n.backend.Ready(ctx)
}

// Status returns the state of the cluster, its nodes, hosts and endpoints.
func (n *Node) Status(ctx context.Context) (*api.Status, error) {
	if err := n.checkStarted(); err != nil {
		return nil, err
	}
	return n.backend.Status(ctx)
}

// Deploy validates a deployment and applies it to the cluster.
func (n *Node) Deploy(ctx context.Context, r api.DeployRequest) (*api.DeployReply, error) {
	if err := n.checkStarted(); err != nil {
		return nil, err
	}
	return n.backend.Deploy(ctx, r)
}

// Events returns the cluster's events after the given index, oldest first.
func (n *Node) Events(ctx context.Context, after uint64) ([]api.Event, error) {
	if err := n.checkStarted(); err != nil {
		return nil, err
	}
	return n.backend.Events(ctx, after)
}

// FollowEvents calls each for every event after the given index, until ctx is done or each fails.
func (n *Node) FollowEvents(ctx context.Context, after uint64, each func(api.Event) error) error {
	if err := n.checkStarted(); err != nil {
		return err
	}
	return n.backend.FollowEvents(ctx, after, each)
}

// Host returns the state of a host.
func (n *Node) Host(ctx context.Context, name string) (*api.HostStatus, error) {
	if err := n.checkStarted(); err != nil {
		return nil, err
	}
	return n.backend.Host(ctx, name)
}

// MoveHost moves a host's group to another node and waits until that node has taken over.
func (n *Node) MoveHost(ctx context.Context, name, to string) (*api.MoveReply, error) {
	if err := n.checkStarted(); err != nil {
		return nil, err
	}
	return n.backend.MoveHost(ctx, name, to)
}

// SetHost runs one of api.HostCommands on a host and returns its new state.
func (n *Node) SetHost(ctx context.Context, name, command string) (*api.HostStatus, error) {
	if err := n.checkStarted(); err != nil {
		return nil, err
	}
	return n.backend.SetHost(ctx, name, command)
}

// Explain reports for each node why it can or cannot own the host.
func (n *Node) Explain(ctx context.Context, host string) ([]string, error) {
	if err := n.checkStarted(); err != nil {
		return nil, err
	}
	return n.backend.Explain(ctx, host)
}

// SetNode runs one of api.NodeCommands on a node of the cluster.
func (n *Node) SetNode(ctx context.Context, name, command string) (*api.NodeReply, error) {
	if err := n.checkStarted(); err != nil {
		return nil, err
	}
	return n.backend.SetNode(ctx, name, command)
}

// Adapters lists the adapters installed on this node.
func (n *Node) Adapters(ctx context.Context) ([]api.Adapter, error) {
	if err := n.checkStarted(); err != nil {
		return nil, err
	}
	return n.backend.Adapters(ctx)
}

// LoadedAdapters is like Adapters, but loads nothing. An adapter that is not loaded yet has only a name.
func (n *Node) LoadedAdapters(ctx context.Context) ([]api.Adapter, error) {
	if err := n.checkStarted(); err != nil {
		return nil, err
	}
	pending := n.adapters.Pending(adapterinfo.All) // first, so that none is missed while it loads
	all, err := n.adapters.Adapters(ctx)
	for _, name := range pending {
		if !slices.ContainsFunc(all, func(a api.Adapter) bool { return a.Name == name }) {
			all = append(all, api.Adapter{Name: name})
		}
	}
	return all, err
}

// Adapter describes an adapter installed on this node.
func (n *Node) Adapter(ctx context.Context, name string) (*api.Adapter, error) {
	if err := n.checkStarted(); err != nil {
		return nil, err
	}
	return n.backend.Adapter(ctx, name)
}

// Location returns the state of a receive location.
func (n *Node) Location(ctx context.Context, name string) (*api.LocationStatus, error) {
	if err := n.checkStarted(); err != nil {
		return nil, err
	}
	return n.backend.Location(ctx, name)
}

// SetLocation runs one of api.LocationCommands on a receive location and returns its new state.
func (n *Node) SetLocation(ctx context.Context, name, command string) (*api.LocationStatus, error) {
	if err := n.checkStarted(); err != nil {
		return nil, err
	}
	return n.backend.SetLocation(ctx, name, command)
}

// Port returns the state of a send port.
func (n *Node) Port(ctx context.Context, name string) (*api.PortStatus, error) {
	if err := n.checkStarted(); err != nil {
		return nil, err
	}
	return n.backend.Port(ctx, name)
}

// SetPort runs one of api.PortCommands on a send port and returns its new state.
func (n *Node) SetPort(ctx context.Context, name, command string) (*api.PortStatus, error) {
	if err := n.checkStarted(); err != nil {
		return nil, err
	}
	return n.backend.SetPort(ctx, name, command)
}

// TestRoute reports where a message with the given properties would go. It sends nothing.
func (n *Node) TestRoute(ctx context.Context, r api.RouteRequest) (*api.RouteReply, error) {
	if err := n.checkStarted(); err != nil {
		return nil, err
	}
	return n.backend.TestRoute(ctx, r)
}

// Messages returns the messages that match the filter, oldest first.
func (n *Node) Messages(ctx context.Context, f api.MessageFilter) (*api.MessageList, error) {
	if err := n.checkStarted(); err != nil {
		return nil, err
	}
	return n.backend.Messages(ctx, f)
}

// Message returns a message with its context and history.
func (n *Node) Message(ctx context.Context, id string) (*api.Message, error) {
	if err := n.checkStarted(); err != nil {
		return nil, err
	}
	return n.backend.Message(ctx, id)
}

// ResumeMessages retries suspended messages.
func (n *Node) ResumeMessages(ctx context.Context, o api.MessageCommand) (*api.CommandReply, error) {
	if err := n.checkStarted(); err != nil {
		return nil, err
	}
	return n.backend.ResumeMessages(ctx, o)
}

// DiscardMessages drops messages without delivering them and settles them at their source.
func (n *Node) DiscardMessages(ctx context.Context, o api.MessageCommand) (*api.CommandReply, error) {
	if err := n.checkStarted(); err != nil {
		return nil, err
	}
	return n.backend.DiscardMessages(ctx, o)
}
