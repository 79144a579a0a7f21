package sdk

import (
	"context"
	"net"
	"sync"
)

// Listen opens a TCP listener whose connections are fenced with the lease; see [Guard]. On Linux,
// the address may be a floating one that is not on this machine yet.
//
// Call it in the open function, unless [Env].Examining is set, so that the port is ready when the
// location reports that it is running. Return its error, which is [Unreached]: the runtime then
// calls the open function again until the port is free. The listener outlives ctx.
//
// When a deployment changes the location, the address stays open: the new source opens beside the
// old one, and gets the same socket. The old source is closed after its last request, or after
// drain_timeout; see [Intake.Begin]. This requires the open function's ctx.
func Listen(ctx context.Context, address string) (net.Listener, error) {
	g, ok := ctx.Value(generationKey{}).(*generation)
	if !ok {
		g = newLoneGeneration()
	}
	s := g.inheritSocket(address)
	if s == nil {
		var err error
		if s, err = openSocket(ctx, address); err != nil {
			return nil, Unreached(err)
		}
		s.owner = g
	}
	g.h.mu.Lock()
	defer g.h.mu.Unlock()
	g.sockets[address] = s
	g.supported = true
	l := &guardedListener{socket: s, generation: g}
	l.open, l.cancel = context.WithCancel(context.WithoutCancel(ctx))
	return l, nil
}

// inheritSocket returns the predecessor's socket for an address, or nil.
func (g *generation) inheritSocket(address string) *socket {
	g.h.mu.Lock()
	defer g.h.mu.Unlock()
	if g.h.phase != phaseOpening {
		return nil
	}
	if s := g.h.current.sockets[address]; s != nil && s.retain() {
		return s
	}
	return nil
}

// guardedListener is one source's use of a socket.
type guardedListener struct {
	socket     *socket
	generation *generation
	open       context.Context // has the lease, and ends with Close
	cancel     context.CancelFunc
	closing    sync.Once
}

// Addr implements net.Listener.
func (l *guardedListener) Addr() net.Addr { return l.socket.listener.Addr() }

// Close implements net.Listener.
func (l *guardedListener) Close() error {
	err := net.ErrClosed
	l.closing.Do(func() {
		l.cancel()
		err = l.socket.release()
	})
	return err
}

// Accept implements net.Listener. Clients wait in the backlog until the lease is first granted,
// because nothing could be written to them, and during a handover.
func (l *guardedListener) Accept() (net.Conn, error) {
	if lease := leaseOf(l.open); lease != nil {
		select {
		case <-lease.granted:
		case <-l.open.Done():
		}
	}
	for changed := l.awaitTurn(); changed != nil; changed = l.awaitTurn() {
		l.socket.start()
		select {
		case c := <-l.socket.conns:
			return c, nil
		case err := <-l.socket.errs:
			return nil, err
		case <-changed:
		case <-l.open.Done():
		}
	}
	return nil, &net.OpError{Op: "accept", Net: "tcp", Addr: l.Addr(), Err: net.ErrClosed}
}

// awaitTurn waits until new connections are for this source, which holds until changed is closed. It
// returns nil only after Close, because an earlier error would look like a failure to the source.
func (l *guardedListener) awaitTurn() (changed <-chan struct{}) {
	g := l.generation
	g.h.mu.Lock()
	defer g.h.mu.Unlock()
	owns := func() bool { return l.socket.owner == g }
	cannotWait := func() bool { return g.outdated && (g.reroutes || l.servesOtherLocations()) }
	for g.h.awaitLocked(l.open, noDeadline, owns) {
		g.h.awaitLocked(l.open, g.holdDeadline, cannotWait)
		if l.open.Err() != nil {
			break
		}
		if owns() {
			return g.h.nextChangeLocked()
		}
	}
	return nil
}

func (l *guardedListener) servesOtherLocations() bool {
	_, own, _ := net.SplitHostPort(l.Addr().String())
	paths := map[string]bool{} // locations that share a socket differ in their paths
	for _, d := range l.generation.env.DeployedListeners() {
		if _, port, _ := net.SplitHostPort(d.Listen); port == own {
			paths[d.Path] = true
		}
	}
	return len(paths) > 1
}
