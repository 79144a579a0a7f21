//go:build linux

package main

import (
	"net"
	"syscall"
	"testing"

	"github.com/fairlead-io/fairlead/demo/ftpd"
)

// socketOption returns the value of a socket option.
func socketOption(t *testing.T, c *rollingConn, level, option int) int {
	t.Helper()
	tcp, ok := c.Conn.(*net.TCPConn)
	if !ok {
		t.Fatalf("the socket is a %T", c.Conn)
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	got, optionErr := 0, error(nil)
	err = raw.Control(func(fd uintptr) { got, optionErr = syscall.GetsockoptInt(int(fd), level, option) })
	if err != nil || optionErr != nil {
		t.Fatalf("option %d: %v, %v", option, err, optionErr)
	}
	return got
}

func TestControlConnectionIsKeptAlive(t *testing.T) {
	t.Parallel()
	s := startServer(t, ftpd.Config{})
	src := newSource(t, s.props)
	c, err := src.server.acquire(testContext(t))
	if err != nil {
		t.Fatal(err)
	}
	defer c.release()
	for _, want := range []struct{ level, option, value int }{
		{syscall.SOL_SOCKET, syscall.SO_KEEPALIVE, 1},
		{syscall.IPPROTO_TCP, syscall.TCP_KEEPIDLE, 30},
		{syscall.IPPROTO_TCP, syscall.TCP_KEEPINTVL, 15},
		{syscall.IPPROTO_TCP, syscall.TCP_KEEPCNT, 6},
	} {
		if got := socketOption(t, c.control.Conn.(*rollingConn), want.level, want.option); got != want.value {
			t.Errorf("option %d is %d, want %d", want.option, got, want.value)
		}
	}
}
