package main

import (
	"errors"
	"slices"
	"syscall"

	"github.com/fairlead-io/fairlead/sdk/files"
)

// refused classifies the error of a send port's request.
func refused(err error) error {
	if lost := lostShare(err); lost != nil {
		return lost // the outcome is unknown
	}
	switch {
	case errors.Is(err, syscall.EIO): // a soft NFS mount has timed out, so the outcome is unknown
		return err
	case isInUse(err):
		return files.InUse(err)
	}
	return files.Refused(err)
}

// lostShare returns an error without a cause if err means that a share is unreachable, and nil
// otherwise. Windows's ERROR_BAD_NETPATH matches fs.ErrNotExist, but proves nothing about the file.
func lostShare(err error) error {
	if !isUnreachable(err) {
		return nil
	}
	return errors.New(err.Error())
}

func isUnreachable(err error) bool { return isOneOf(err, unreachableErrors) }

func isInUse(err error) bool { return isOneOf(err, inUseErrors) }

func isOneOf(err error, targets []error) bool {
	return slices.ContainsFunc(targets, func(target error) bool { return errors.Is(err, target) })
}
