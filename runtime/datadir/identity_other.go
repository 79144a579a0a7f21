//go:build !linux

package datadir

import (
	"errors"
	"os"
)

// identify always fails: only Linux has a boot ID and keeps the inode numbers of open files unique.
func identify(*os.File) (string, error) {
	return "", errors.New("lock IDs are not supported on this platform")
}

// holders returns nil: the platform does not report which processes have a file open.
func holders(string) []Holder { return nil }
