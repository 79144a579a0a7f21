//go:build !linux && !windows

package main

import (
	"errors"
	"os"
)

// renameatNoReplace is not available on this system.
func renameatNoReplace(*os.File, string, *os.File, string) error { return errors.ErrUnsupported }
