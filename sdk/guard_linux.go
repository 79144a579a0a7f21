package sdk

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// HasHungUp reports whether the peer has closed the connection, even if its data has not been read yet.
func (g *guarded) HasHungUp() (closed bool) {
	socket, ok := g.Conn.(syscall.Conn)
	if !ok {
		return false
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return false
	}
	_ = raw.Control(func(fd uintptr) { // fails only if the connection is closed here
		ready, _ := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLRDHUP}}, 0)
		closed = ready > 0
	})
	return closed
}
