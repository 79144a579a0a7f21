//go:build !windows

package neterr

import "syscall"

// Errors of sockets, for errors.Is.
const (
	ErrAddressInUse = syscall.EADDRINUSE
	ErrRefused      = syscall.ECONNREFUSED
	ErrReset        = syscall.ECONNRESET
)
