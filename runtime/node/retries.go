package node

import (
	"context"
	"fmt"

	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// retriesServer retries this node's waiting messages for other nodes.
type retriesServer struct {
	peerpb.UnimplementedRetriesServer
	n *Node
}

// Retry implements peerpb.RetriesServer.
func (s *retriesServer) Retry(_ context.Context, r *peerpb.RetryRequest) (*peerpb.RetryReply, error) {
	reply := &peerpb.RetryReply{}
	if err := s.n.groups.Retry(r.GetLocation(), r.GetKey()); err != nil {
		reply.Refusal = err.Error()
	}
	return reply, nil
}

// Retry implements commands.Retrier.
func (c messageClients) Retry(ctx context.Context, owner, location, key string) error {
	n := c.n
	if owner == n.name {
		return n.groups.Retry(location, key)
	}
	conn, err := n.connTo(owner)
	if err != nil {
		return err
	}
	reply, err := peerpb.NewRetriesClient(conn).Retry(ctx, &peerpb.RetryRequest{Location: location, Key: key})
	switch {
	case err != nil:
		return fmt.Errorf("%s did not confirm the retry; try again: %w", owner, err)
	case reply.GetRefusal() != "":
		return fmt.Errorf("%s: %s", owner, reply.GetRefusal())
	}
	return nil
}
