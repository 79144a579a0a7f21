package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/ftpd"
	"github.com/fairlead-io/fairlead/plugins/internal/nettest"
)

// deafPort returns a port that never answers a connection attempt, because its backlog is full.
func deafPort(t *testing.T) int {
	t.Helper()
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { syscall.Close(fd) })
	if err := errors.Join(syscall.Bind(fd, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}), syscall.Listen(fd, 0)); err != nil {
		t.Fatal(err)
	}
	name, err := syscall.Getsockname(fd)
	if err != nil {
		t.Fatal(err)
	}
	port := name.(*syscall.SockaddrInet4).Port
	for {
		conn, err := net.DialTimeout("tcp", fmt.Sprintf("127.0.0.1:%d", port), 100*time.Millisecond)
		if timedOut(err) {
			return port
		}
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Close() })
	}
}

// Simulate a firewall that silently drops data connections.
func TestDataConnectionDialTimesOut(t *testing.T) {
	t.Parallel()
	port := deafPort(t)
	handlers := map[string]handler{"EPSV": says(fmt.Sprintf("229 ok (|||%d|)", port))}
	s := startScripted(t, "MLST", handlers)
	src := newSource(t, s.props("timeout", nettest.StallTimeout))
	err := within(t, testWait, func() error { _, err := src.List(testContext(t)); return err })
	if !timedOut(err) {
		t.Errorf("error %v, want a timeout", err)
	}

	s = startScripted(t, "MLST", handlers)
	src = newSource(t, s.props("timeout", "1h"))
	ctx, cancel := context.WithCancel(testContext(t))
	listed := make(chan error, 1)
	go func() { _, err := src.List(ctx); listed <- err }()
	waitFor(t, "the attempt to connect", func() bool { return s.count("EPSV") > 0 })
	cancel()
	if err := within(t, testWait, func() error { return <-listed }); !errors.Is(err, context.Canceled) {
		t.Errorf("error %v, want that of the context", err)
	}
}

func TestDataConnectionsHaveNoKeepAlive(t *testing.T) {
	t.Parallel()
	s := startServer(t, ftpd.Config{})
	s.write(t, "a", []byte("five!"))
	src, watched := newWatchedSource(t, s.props)
	content, err := src.Open(testContext(t), list(t, src)["a"])
	if err != nil {
		t.Fatal(err)
	}
	defer content.Close()
	c := watched.opened.link.c
	for raw := range c.raw {
		if want, got := raw == c.control.Conn, socketOption(t, raw, syscall.SOL_SOCKET, syscall.SO_KEEPALIVE) == 1; got != want {
			t.Errorf("keep-alive is on: %t; control connection: %t", got, want)
		}
	}
	if len(c.raw) != 2 {
		t.Errorf("%d sockets are open, want 2", len(c.raw))
	}
}
