//go:build !linux

package bincopy

import (
	"errors"
	"os"
)

// checkExecutable accepts every file. The node's self-check reports a copy that does not start.
func checkExecutable(string) error { return nil }

// openToHold fails, because only Linux can run an open file. On Windows, an open file would also
// keep an installer from replacing it.
func openToHold(string) (*os.File, error) { return nil, errors.ErrUnsupported }
