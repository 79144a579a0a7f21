package main

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// activeConn is an active-mode data connection that the server has yet to open. The first Read
// or Write on the enclosing rollingConn waits for it.
type activeConn struct {
	listener *net.TCPListener
	from     netip.Addr // the only address allowed to connect
	ctx      context.Context
	timeout  time.Duration

	once sync.Once
	err  error

	mu     sync.Mutex
	conn   net.Conn
	closed bool
}

// waitForServer waits for the server to connect. Later calls return the same result.
func (a *activeConn) waitForServer() error {
	a.once.Do(func() {
		a.err = a.accept()
		_ = a.listener.Close() // only one connection is needed
	})
	return a.err
}

// accept accepts the first connection from the server's address. Connections from other
// addresses are closed, since they may be attempts to steal the file.
func (a *activeConn) accept() error {
	if err := a.listener.SetDeadline(time.Now().Add(a.timeout)); err != nil {
		return fmt.Errorf("data_mode: active: %w", err)
	}
	strangers := 0
	for {
		conn, err := a.listener.AcceptTCP()
		if err != nil {
			return fmt.Errorf("data_mode: active: the server did not connect to %s within %s (connections from other addresses: %d); check active_address, active_ports and the firewall, or set data_mode: passive: %w", a.listener.Addr(), a.timeout, strangers, err)
		}
		if conn.RemoteAddr().(*net.TCPAddr).AddrPort().Addr().Unmap() != a.from {
			strangers++
			_ = conn.Close()
			continue
		}
		return a.take(sdk.Guard(a.ctx, conn))
	}
}

func (a *activeConn) take(conn net.Conn) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.closed {
		_ = conn.Close()
		return net.ErrClosed
	}
	a.conn = conn
	return nil
}

func (a *activeConn) arrived() (net.Conn, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.conn == nil {
		return nil, net.ErrClosed
	}
	return a.conn, nil
}

// Close implements net.Conn. It unblocks waitForServer.
func (a *activeConn) Close() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.closed {
		return nil
	}
	a.closed = true
	err := a.listener.Close()
	if a.conn != nil {
		return a.conn.Close()
	}
	return err
}

// CloseWrite shuts down the writing side.
func (a *activeConn) CloseWrite() error {
	conn, err := a.arrived()
	if err != nil {
		return err
	}
	if half, ok := conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return nil
}

// Read implements io.Reader.
func (a *activeConn) Read(p []byte) (int, error) {
	conn, err := a.arrived()
	if err != nil {
		return 0, err
	}
	return conn.Read(p)
}

// Write implements io.Writer.
func (a *activeConn) Write(p []byte) (int, error) {
	conn, err := a.arrived()
	if err != nil {
		return 0, err
	}
	return conn.Write(p)
}

// LocalAddr implements net.Conn.
func (a *activeConn) LocalAddr() net.Addr { return a.listener.Addr() }

// RemoteAddr implements net.Conn. It returns the address that is expected to connect.
func (a *activeConn) RemoteAddr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.AddrPortFrom(a.from, 0))
}

// SetDeadline implements net.Conn.
func (a *activeConn) SetDeadline(t time.Time) error {
	conn, err := a.arrived()
	if err != nil {
		return err
	}
	return conn.SetDeadline(t)
}

// SetReadDeadline implements net.Conn.
func (a *activeConn) SetReadDeadline(t time.Time) error {
	conn, err := a.arrived()
	if err != nil {
		return err
	}
	return conn.SetReadDeadline(t)
}

// SetWriteDeadline implements net.Conn.
func (a *activeConn) SetWriteDeadline(t time.Time) error {
	conn, err := a.arrived()
	if err != nil {
		return err
	}
	return conn.SetWriteDeadline(t)
}
