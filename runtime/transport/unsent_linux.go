package transport

import (
	"errors"
	"net"

	"golang.org/x/sys/unix"
)

// maxUnsent limits the unsent bytes in a socket's buffer. The system default is several
// megabytes, and on a slow link a lease renewal would have to wait behind them.
const maxUnsent = 64 << 10

func limitUnsent(conn net.Conn) error {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return nil
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return err
	}
	var refused error
	err = raw.Control(func(fd uintptr) {
		refused = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, maxUnsent)
	})
	return errors.Join(err, refused)
}
