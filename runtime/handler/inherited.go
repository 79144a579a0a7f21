package handler

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// inheritedConn is a socket pair that is offered to every adapter. If the adapter replies with
// the "inherited" handshake, the pair carries go-plugin's gRPC connection. It needs no TLS,
// because no other process can use either end.
type inheritedConn struct {
	// own and child are nil on systems without socket pairs.
	own, child *os.File

	mu   sync.Mutex
	conn net.Conn // set if the adapter uses the pair
}

func newInheritedConn() (*inheritedConn, error) {
	own, child, err := socketPair()
	if err != nil && !errors.Is(err, errors.ErrUnsupported) {
		return nil, err
	}
	return &inheritedConn{own: own, child: child}, nil
}

// passTo passes the child's end to p, as the descriptor after the standard streams and other
// inherited files.
func (c *inheritedConn) passTo(p *process) {
	if c.child == nil {
		return
	}
	p.env = append(p.env, fmt.Sprintf("%s=%d", protocol.ConnectionEnv, 3+len(p.inherit)))
	p.inherit = append(slices.Clip(p.inherit), c.child)
}

// dialOptions returns gRPC options that connect over the pair. Only the first dial succeeds.
func (c *inheritedConn) dialOptions() ([]grpc.DialOption, error) {
	if c.own == nil {
		return nil, errors.New("inherited connections are not supported on this system: listen on a socket instead")
	}
	conn, err := net.FileConn(c.own)
	if err != nil {
		return nil, fmt.Errorf("open inherited connection: %w", err)
	}
	c.mu.Lock()
	c.conn = conn
	c.mu.Unlock()
	var taken atomic.Bool
	return []grpc.DialOption{
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) {
			if taken.Swap(true) {
				return nil, net.ErrClosed
			}
			return conn, nil
		}),
	}, nil
}

func (c *inheritedConn) closeChildEnd() { closeAll(c.child) }

// closeUnused closes both files. A connection from dialOptions has its own descriptor.
func (c *inheritedConn) closeUnused() { closeAll(c.own, c.child) }

// close closes the connection, in case gRPC has never dialed.
func (c *inheritedConn) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.conn != nil {
		c.conn.Close()
	}
}
