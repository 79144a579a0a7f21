package sdk

import "syscall"

// allowForeignAddress sets IP_FREEBIND, which also applies to IPv6 sockets. If the kernel refuses
// it, the bind still works for local addresses and reports the others.
func allowForeignAddress(_, _ string, c syscall.RawConn) error {
	return c.Control(func(fd uintptr) { _ = syscall.SetsockoptInt(int(fd), syscall.SOL_IP, syscall.IP_FREEBIND, 1) })
}
