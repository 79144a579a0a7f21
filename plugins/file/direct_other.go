//go:build !linux

package main

import (
	"errors"
	"os"
)

func supportsDirectIO(*os.File) bool { return false }

func writeDirect(_, _ *os.File, _ int64) (int64, error) { return 0, errors.ErrUnsupported }
