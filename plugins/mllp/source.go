package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// retryInterval is the wait after a failed accept, and between attempts to submit a message whose
// sender cannot be asked to resend it.
const retryInterval = 250 * time.Millisecond

// source is the listener of one receive location.
type source struct {
	props   receiveProperties
	env     sdk.Env
	tls     *tls.Config // nil without TLS
	allowed []netip.Prefix
	intake  sdk.Intake
	// warnings keeps peers from flooding the log.
	warnings *rate.Limiter

	server *netconf.Server // nil without TLS
	*connections
	// stopAccepting closes the listener, and waits for its goroutine.
	stopAccepting func()
}

var _ sdk.Examiner = (*source)(nil)

func openSource(ctx context.Context, p receiveProperties, env sdk.Env) (sdk.PushedSource, error) {
	s := &source{props: p, env: env, warnings: rate.NewLimiter(rate.Every(time.Second), 10)}
	server, err := netconf.OpenServer(ctx, p.serverTLS())
	if err != nil {
		return nil, err
	}
	if server != nil {
		s.server = server
		s.tls = server.Config()
	}
	if s.allowed, err = parseNetworks(p.Allow); err != nil {
		return nil, err
	}
	s.connections = newConnections()
	s.stopAccepting = func() {}
	if env.Examining {
		return s, nil
	}
	l, err := sdk.Listen(ctx, p.Listen)
	if err != nil {
		return nil, fmt.Errorf("%w; check that the address belongs to this node and that the port is free", err)
	}
	if previous, ok := sdk.Predecessor(ctx).(*source); ok {
		s.connections = previous.connections
	}
	s.latest.Store(s)
	sdk.Watch(ctx, "lost-message", s.lostText)
	var accepting sync.WaitGroup
	accepting.Go(func() { s.accept(l) })
	s.stopAccepting = func() {
		l.Close()
		accepting.Wait()
	}
	return s, nil
}

// Run implements sdk.PushedSource.
func (s *source) Run(ctx context.Context, deliver sdk.Deliver) error {
	return s.intake.Run(ctx, deliver)
}

// Close implements sdk.PushedSource. It waits for ACKs that are being written.
func (s *source) Close() error {
	s.stopAccepting()
	if s.latest.Load() == s {
		s.cancel()
		s.tasks.Wait()
	}
	return nil
}

// Examine implements sdk.Examiner.
func (s *source) Examine(ctx context.Context, x *sdk.Examination) error {
	if s.tls == nil {
		x.Warn("messages are not encrypted; set certificate and key to enable TLS")
	}
	l, err := sdk.Listen(ctx, s.props.Listen)
	if err != nil {
		x.Warn("%v; this is expected if the location is already running, or if the address belongs to another node", err)
		return nil
	}
	x.Step("listen", s.props.Listen+" is available")
	return l.Close()
}

func (s *source) accept(l net.Listener) {
	for {
		conn, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			if s.sleep() {
				s.warn("cannot accept a connection", "error", err)
			}
			continue
		}
		if err := s.admit(conn); err != nil {
			s.warn("connection refused", "from", conn.RemoteAddr().String(), "error", err)
			reset(conn)
			continue
		}
		s.tasks.Go(func() {
			defer conn.Close()
			err := s.serve(conn)
			s.open.Add(-1)
			if err != nil {
				s.warn("connection closed", "from", conn.RemoteAddr().String(), "error", err)
				reset(conn)
			}
		})
	}
}

// admit takes a slot for a connection from an allowed address.
func (s *source) admit(conn net.Conn) error {
	if err := s.checkAddress(conn); err != nil {
		return err
	}
	if s.open.Add(1) > int64(s.props.MaxConnections) {
		return fmt.Errorf("%d connections are open; raise max_connections or lower idle_timeout", s.open.Add(-1))
	}
	return nil
}

func (s *source) checkAddress(conn net.Conn) error {
	from := remoteAddress(conn)
	if len(s.allowed) > 0 && !slices.ContainsFunc(s.allowed, func(p netip.Prefix) bool { return p.Contains(from) }) {
		return errors.New("the address is not listed in allow")
	}
	return nil
}

// sleep waits for retryInterval. It returns false if the source is closed.
func (s *source) sleep() bool {
	select {
	case <-s.ctx.Done():
		return false
	case <-time.After(retryInterval):
		return true
	}
}

func (s *source) warn(text string, args ...any) {
	if s.warnings.Allow() {
		s.env.Log.Warn(text, args...)
	}
}

func remoteAddress(conn net.Conn) netip.Addr {
	from, _ := netip.ParseAddrPort(conn.RemoteAddr().String()) // an invalid address matches no network
	return from.Addr().Unmap().WithZone("")
}

// reset aborts a connection. A sender that expects no ACK would take a clean close for success.
func reset(conn net.Conn) {
	if guarded, ok := conn.(interface{ Abort() error }); ok {
		_ = guarded.Abort() // fails only if the connection is gone
	}
	conn.Close()
}
