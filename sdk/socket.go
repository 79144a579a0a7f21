package sdk

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"syscall"
)

// socket is a listening socket that successive sources share. It accepts into a channel, so that one
// of them can stop waiting for a connection without closing it.
type socket struct {
	listener net.Listener
	// start starts accepting, until the last user has released the socket.
	start  func()
	conns  chan net.Conn
	errs   chan error
	closed chan struct{}
	// owner is the source that gets new connections. The lock of its handover guards it.
	owner *generation

	mu    sync.Mutex
	users int
}

func openSocket(ctx context.Context, address string) (*socket, error) {
	l, err := (&net.ListenConfig{Control: allowForeignAddress}).Listen(ctx, "tcp", address)
	if errors.Is(err, syscall.EACCES) {
		err = fmt.Errorf("%w; a port below 1024 needs CAP_NET_BIND_SERVICE, which systemd grants through CapabilityBoundingSet and AmbientCapabilities", err)
	}
	if err != nil {
		return nil, err
	}
	s := &socket{listener: l, conns: make(chan net.Conn), errs: make(chan error), closed: make(chan struct{}), users: 1}
	s.start = sync.OnceFunc(func() { go s.accept(ctx) })
	return s, nil
}

// accept uses ctx only for its lease.
func (s *socket) accept(ctx context.Context) {
	for {
		c, err := s.listener.Accept()
		if err != nil {
			select {
			case s.errs <- err:
				continue
			case <-s.closed:
				return
			}
		}
		select {
		case s.conns <- Guard(ctx, c):
		case <-s.closed:
			_ = c.Close() // Guard has made this a reset, as for the connections in the backlog
			return
		}
	}
}

// retain adds a user, unless the socket is closed.
func (s *socket) retain() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.users > 0 {
		s.users++
	}
	return s.users > 0
}

func (s *socket) release() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.users--
	if s.users > 0 {
		return nil
	}
	close(s.closed)
	return s.listener.Close()
}
