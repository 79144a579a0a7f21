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
		g = newGeneration(context.Background())
	}
	l := &guardedListener{ctx: ctx, generation: g, inherited: newLatch(), closed: newLatch()}
	if !l.inherit(g.previous.Load(), address) {
		var err error
		if l.socket, err = openSocket(ctx, address); err != nil {
			return nil, Unreached(err)
		}
	}
	g.sockets.Store(address, l)
	g.supported.Store(true)
	return l, nil
}

// guardedListener is one source's use of a socket.
type guardedListener struct {
	socket     *socket
	generation *generation
	ctx        context.Context // only for its lease
	// turn is closed when the previous source is replaced. It is nil for a new socket.
	turn <-chan struct{}
	// inherited stops this listener from accepting.
	inherited, closed *latch
	closing           sync.Once
}

// inherit takes over the previous source's socket, if that has one for the address.
func (l *guardedListener) inherit(previous *pushed, address string) bool {
	if previous == nil {
		return false
	}
	found, _ := previous.generation.sockets.LoadAndDelete(address)
	old, ok := found.(*guardedListener)
	if !ok || !old.socket.retain() {
		return false
	}
	old.inherited.set()
	l.socket = old.socket
	l.turn = previous.generation.replaced.done
	return true
}

// Addr implements net.Listener.
func (l *guardedListener) Addr() net.Addr { return l.socket.listener.Addr() }

// Close implements net.Listener.
func (l *guardedListener) Close() error {
	err := net.ErrClosed
	l.closing.Do(func() {
		l.closed.set()
		err = l.socket.release()
	})
	return err
}

// Accept implements net.Listener. Clients wait in the backlog until the lease is first granted,
// because nothing could be written to them, and during a handover.
func (l *guardedListener) Accept() (net.Conn, error) {
	if lease := leaseOf(l.ctx); lease != nil {
		l.await(lease.granted)
	}
	if l.turn != nil {
		l.await(l.turn)
	}
	announced := l.generation.announced.done
	for !l.inherited.isSet() && !l.closed.isSet() {
		if announced != nil && l.generation.announced.isSet() {
			announced = nil
			l.awaitHandover()
			continue
		}
		l.socket.start()
		select {
		case <-announced:
		case c := <-l.socket.conns:
			return c, nil
		case err := <-l.socket.errs:
			return nil, err
		case <-l.inherited.done:
		case <-l.closed.done:
		}
	}
	<-l.closed.done // an earlier error would look like a failure to the source
	return nil, &net.OpError{Op: "accept", Net: "tcp", Addr: l.Addr(), Err: net.ErrClosed}
}

// awaitHandover leaves new connections to the next source, unless other locations need the socket too.
func (l *guardedListener) awaitHandover() {
	if l.generation.replaced.isSet() {
		return
	}
	_, own, _ := net.SplitHostPort(l.Addr().String())
	paths := map[string]bool{} // locations that share a socket differ in their paths
	for _, d := range l.generation.env.DeployedListeners() {
		if _, port, _ := net.SplitHostPort(d.Listen); port == own {
			paths[d.Path] = true
		}
	}
	if len(paths) <= 1 {
		l.await(l.generation.replaced.done)
	}
}

func (l *guardedListener) await(event <-chan struct{}) {
	select {
	case <-event:
	case <-l.closed.done:
	}
}
