package api

import "context"

// Backend is the node behind the API. Errors of type *Problem are returned to the client. Other
// errors are reported only as "internal error".
type Backend interface {
	Operator
	Exchange
	Status(ctx context.Context) (*Status, error)
	Host(ctx context.Context, name string) (*HostStatus, error)
	// MoveHost returns once the new owner is committed and has taken over, or when ctx is done.
	MoveHost(ctx context.Context, name, to string) (*MoveReply, error)
	Adapters(ctx context.Context) ([]Adapter, error)
	Adapter(ctx context.Context, name string) (*Adapter, error)
	Deploy(ctx context.Context, r DeployRequest) (*DeployReply, error)
	// Events returns the events with an index greater than after, oldest first.
	Events(ctx context.Context, after uint64) ([]Event, error)
	// FollowEvents calls each for every later event, until ctx is done or each returns an error.
	FollowEvents(ctx context.Context, after uint64, each func(Event) error) error
	// Ready returns nil if this node can act: it knows a leader and holds a lease.
	Ready(ctx context.Context) error
}

// Operator is the part of [Backend] that handles commands for nodes and hosts.
type Operator interface {
	// SetNode runs one of NodeCommands. A drain returns once the node owns nothing. If ctx is
	// done first, the error lists what the node still owns.
	SetNode(ctx context.Context, name, command string) (*NodeReply, error)
	// SetHost runs one of HostCommands.
	SetHost(ctx context.Context, name, command string) (*HostStatus, error)
	// Explain returns one sentence per node that explains why it can or cannot own the host.
	Explain(ctx context.Context, host string) ([]string, error)
}
