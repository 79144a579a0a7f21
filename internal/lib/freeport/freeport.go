// Package freeport reserves loopback ports for tests, the demo and fairlead dev, whose processes are
// given a port number and may be restarted on it.
//
// Asking the system for a free port and closing it is racy: another test or an outgoing
// connection can take the port before the process starts. This package uses ports outside the
// ephemeral range and allocates them in blocks. A block belongs to the process that listens on
// its last port, so no two users of this package get the same port, even across processes.
package freeport

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"runtime"
	"strconv"
	"sync"
	"syscall"
)

const (
	// block is the number of ports per block, including the guard port.
	block = 8
	// Most is the maximum number of consecutive ports that Take can reserve.
	Most = block - 1

	// lowest and highest delimit the port range. No known system uses it for ephemeral ports by
	// default, and it contains few well-known services.
	lowest, highest = 10_000, 32_767

	attempts = 1000
)

// Take reserves n consecutive ports, at most [Most], that are free for TCP and UDP on 127.0.0.1,
// and returns the first. The reservation lasts until the process exits or calls release, which
// is idempotent.
func Take(n int) (first int, release func(), err error) {
	if n < 1 || n > Most {
		return 0, nil, fmt.Errorf("cannot reserve %d consecutive ports; the number must be between 1 and %d", n, Most)
	}
	low, high := span(os.ReadFile)
	for range attempts {
		first := low + rand.IntN((high-low+1)/block)*block
		guard, err := net.Listen("tcp", address(first+Most))
		if err != nil {
			continue // the block is already reserved
		}
		if !allFree(first, n) {
			guard.Close()
			continue
		}
		return first, sync.OnceFunc(func() { guard.Close() }), nil
	}
	return 0, nil, errors.New("no free loopback ports between " + strconv.Itoa(low) + " and " + strconv.Itoa(high))
}

// span returns the range to allocate from, excluding the system's ephemeral ports if they are
// known.
func span(read func(string) ([]byte, error)) (low, high int) {
	low, high = lowest, highest
	text, err := read("/proc/sys/net/ipv4/ip_local_port_range")
	if err != nil {
		return low, high // not Linux
	}
	var from, to int
	if _, err := fmt.Sscan(string(text), &from, &to); err != nil {
		return low, high
	}
	const enough = 128 * block
	switch {
	case from-low >= enough:
		return low, min(high, from-1)
	case 65_535-to >= enough:
		return to + 1, 65_535
	}
	return low, high // the ephemeral range covers everything, so overlap is unavoidable
}

// allFree reports whether all of these ports are currently unused.
func allFree(first, n int) bool {
	// A process forked meanwhile would keep the ports in use until its exec. On other systems,
	// package net may take this lock itself.
	if runtime.GOOS == "linux" {
		awaitPidfdCheck()
		syscall.ForkLock.RLock()
		defer syscall.ForkLock.RUnlock()
	}
	for port := first; port < first+n; port++ {
		l, err := net.Listen("tcp", address(port))
		if err != nil {
			return false
		}
		l.Close()
		u, err := net.ListenPacket("udp", address(port))
		if err != nil {
			return false
		}
		u.Close()
	}
	return true
}

// awaitPidfdCheck makes package os test its support for pidfds now. It does that once, by forking
// without ForkLock.
func awaitPidfdCheck() {
	if self, err := os.FindProcess(os.Getpid()); err == nil {
		_ = self.Release()
	}
}

func address(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }
