//go:build unix

package main

import (
	"errors"
	"syscall"

	"github.com/fairlead-io/fairlead/internal/lib/mounttable"
)

// inUseErrors mean that another program has the file open. SMB mounts report sharing violations
// this way.
var inUseErrors = []error{syscall.EBUSY, syscall.ETXTBSY}

// unreachableErrors mean that a share is unreachable or that its server has restarted (ESTALE).
var unreachableErrors = []error{
	syscall.ESTALE, syscall.ETIMEDOUT, syscall.EHOSTDOWN, syscall.EHOSTUNREACH, syscall.ENETDOWN, syscall.ENETUNREACH,
	syscall.ECONNRESET, syscall.ECONNABORTED, syscall.ECONNREFUSED, syscall.ENOTCONN, syscall.ESHUTDOWN,
}

// isTransient reports whether a read error is temporary and not caused by the file. EIO counts
// only on a share, because on a local disk it means hardware failure.
func isTransient(err error, directory string) bool {
	return isInUse(err) || errors.Is(err, syscall.EIO) && onShare(directory, mounttable.Path)
}

const errCrossDevice = syscall.EXDEV
