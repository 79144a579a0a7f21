package transport

import (
	"context"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

// An address can pass from one node to another before the callers learn of it. A call therefore
// names its recipient, as raft's handshake does, and any other node rejects it.

const (
	recipientKey    = "fairlead-to"
	targetSeparator = "#"
)

// Target returns the argument for Conn or Client whose calls only the named node accepts. It
// returns "" if the address is empty.
func Target(node, address string) string {
	if address == "" {
		return ""
	}
	return address + targetSeparator + node
}

// addressedConn adds the recipient's name to each call.
type addressedConn struct {
	conn grpc.ClientConnInterface
	node string
}

// Invoke implements grpc.ClientConnInterface.
func (c addressedConn) Invoke(ctx context.Context, method string, args, reply any, opts ...grpc.CallOption) error {
	return c.conn.Invoke(metadata.AppendToOutgoingContext(ctx, recipientKey, c.node), method, args, reply, opts...)
}

// NewStream implements grpc.ClientConnInterface.
func (c addressedConn) NewStream(ctx context.Context, desc *grpc.StreamDesc, method string, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	return c.conn.NewStream(metadata.AppendToOutgoingContext(ctx, recipientKey, c.node), desc, method, opts...)
}

// recipient is the name of the node that serves calls.
type recipient string

// check accepts a call that names no recipient, such as one from a guardian.
func (r recipient) check(ctx context.Context) error {
	for _, wanted := range metadata.ValueFromIncomingContext(ctx, recipientKey) {
		if r != "" && wanted != string(r) {
			return status.Errorf(codes.Unavailable, "the last known address of %s now belongs to %s", wanted, r)
		}
	}
	return nil
}

func (r recipient) unary(ctx context.Context, request any, _ *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
	if err := r.check(ctx); err != nil {
		return nil, err
	}
	return handle(ctx, request)
}

func (r recipient) stream(server any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
	if err := r.check(stream.Context()); err != nil {
		return err
	}
	return handle(server, stream)
}
