package sdk

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"syscall"
)

// Listen opens a TCP listener whose connections are fenced with the lease; see [Guard]. On Linux,
// the address may be a floating one that is not on this machine yet.
//
// Call it in the open function, unless [Env].Examining is set, so that the port is ready when the
// location reports that it is running. Return its error, which is [Unreached]: the runtime then
// calls the open function again until the port is free. The listener outlives ctx.
func Listen(ctx context.Context, address string) (net.Listener, error) {
	l, err := (&net.ListenConfig{Control: allowForeignAddress}).Listen(ctx, "tcp", address)
	if errors.Is(err, syscall.EACCES) {
		err = fmt.Errorf("%w; a port below 1024 needs CAP_NET_BIND_SERVICE, which systemd grants through CapabilityBoundingSet and AmbientCapabilities", err)
	}
	if err != nil {
		return nil, Unreached(err)
	}
	return &guardedListener{Listener: l, ctx: ctx, closedCh: make(chan struct{})}, nil
}

type guardedListener struct {
	net.Listener
	ctx context.Context // only for its lease

	closedCh chan struct{}
	closing  sync.Once
}

// Close implements net.Listener.
func (l *guardedListener) Close() error {
	l.closing.Do(func() { close(l.closedCh) })
	return l.Listener.Close()
}

// Accept implements net.Listener. Clients wait in the backlog until the lease is first granted,
// because nothing could be written to them.
func (l *guardedListener) Accept() (net.Conn, error) {
	if lease := leaseOf(l.ctx); lease != nil {
		select {
		case <-lease.granted:
		case <-l.closedCh:
		}
	}
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return Guard(l.ctx, c), nil
}
