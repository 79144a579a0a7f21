//go:build !linux

package sdk

import "syscall"

// allowForeignAddress does nothing: the bind fails until the address is on this machine.
func allowForeignAddress(string, string, syscall.RawConn) error { return nil }
