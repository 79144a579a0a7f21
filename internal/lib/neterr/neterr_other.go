//go:build !windows

package neterr

import "syscall"

// Errors of sockets, for errors.Is.
const (
	ErrAddressInUse = syscall.EADDRINUSE
	ErrBroken       = syscall.EPIPE
	ErrRefused      = syscall.ECONNREFUSED
	ErrReset        = syscall.ECONNRESET
)
