//go:build !unix && !windows

package filelock

import (
	"errors"
	"os"
)

// Try is not supported on this system.
func Try(*os.File) error { return errors.ErrUnsupported }
