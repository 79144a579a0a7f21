//go:build !unix

package main

import (
	"errors"
	"syscall"
)

// Windows errors for a file that another program has open or partly locked.
const (
	sharingViolation = syscall.Errno(32)
	lockViolation    = syscall.Errno(33)
)

func isTransient(err error, _ string) bool { return isInUse(err) }

func isInUse(err error) bool {
	return errors.Is(err, sharingViolation) || errors.Is(err, lockViolation)
}
