package main

import (
	"errors"
	"slices"

	"github.com/fairlead-io/fairlead/sdk/files"
)

// refused classifies the error of a send port's request.
func refused(err error) error {
	if lost := lostShare(err); lost != nil {
		return lost // the outcome is unknown
	}
	if isInUse(err) {
		return files.InUse(err)
	}
	return files.Refused(err)
}

func isInUse(err error) bool { return isOneOf(err, inUseErrors) }

func isOneOf(err error, targets []error) bool {
	return slices.ContainsFunc(targets, func(target error) bool { return errors.Is(err, target) })
}
