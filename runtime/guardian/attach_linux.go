package guardian

import (
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"

	"golang.org/x/sys/unix"
)

// Supported reports whether Run works on this platform.
const Supported = true

// Attach connects this process to the guardian that started it, or returns nil if there is none.
// From then on, the guardian forwards signals to this process, and this process is killed if the
// guardian exits. Call Attach once, after installing signal handlers.
func Attach(getenv func(string) string) (*Link, error) {
	text := getenv(LinkEnv)
	if text == "" {
		return nil, nil
	}
	if err := os.Unsetenv(LinkEnv); err != nil { // it has no meaning for children
		return nil, fmt.Errorf("%s: %w", LinkEnv, err)
	}
	fd, err := strconv.Atoi(text)
	if err != nil || fd < 3 || !isLink(fd) {
		return nil, fmt.Errorf("%s is %q, which is not a guardian connection; unset it, because only the guardian may set this variable", LinkEnv, text)
	}
	file := os.NewFile(uintptr(fd), "link to the guardian")
	conn, err := net.FileConn(file) // a duplicate, closed on exec
	if err != nil {
		return nil, fmt.Errorf("link to the guardian: %w", errors.Join(err, file.Close()))
	}
	if err := file.Close(); err != nil {
		return nil, fmt.Errorf("link to the guardian: %w", err)
	}
	return newLink(conn, killSelf)
}

func isLink(fd int) bool {
	kind, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_TYPE)
	return err == nil && kind == unix.SOCK_SEQPACKET
}

// killSelf kills this process, as the kernel normally does when the guardian dies. The kernel
// does not do so for binaries with file capabilities.
func killSelf() { _ = unix.Kill(unix.Getpid(), unix.SIGKILL) }
