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
