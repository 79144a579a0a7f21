package neterr

import "golang.org/x/sys/windows"

// Errors of sockets, for errors.Is.
const (
	ErrAddressInUse = windows.WSAEADDRINUSE
	ErrBroken       = windows.WSAECONNABORTED
	ErrRefused      = windows.WSAECONNREFUSED
	ErrReset        = windows.WSAECONNRESET
)
