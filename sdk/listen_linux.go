package sdk

import "syscall"

// allowForeignAddress allows binding to an address that this machine does not have yet. It sets
// IP_FREEBIND, which also applies to IPv6. An error is ignored, because local addresses work
// without the option, and the bind itself fails for any other address.
func allowForeignAddress(_, _ string, c syscall.RawConn) error {
	return c.Control(func(fd uintptr) { _ = syscall.SetsockoptInt(int(fd), syscall.SOL_IP, syscall.IP_FREEBIND, 1) })
}
