//go:build !unix && !windows

package datadir

import (
	"errors"
	"os"
)

// lockFile always fails, because this platform has no locks that are released when their process
// exits.
func lockFile(*os.File) error { return errors.ErrUnsupported }
