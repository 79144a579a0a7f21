package bincopy

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// checkExecutable fails for a file on a file system that is mounted with noexec.
func checkExecutable(path string) error {
	if err := unix.Access(path, unix.X_OK); err != nil {
		return fmt.Errorf("programs cannot run from %s, probably because it is mounted with noexec: %w", path, err)
	}
	return nil
}

func openToHold(path string) (*os.File, error) { return os.Open(path) }
