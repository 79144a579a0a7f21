package main

import (
	"errors"
	"fmt"
	"syscall"
)

// explainReadOnly adds the remedy to the error of a read-only file system. Under the packaged
// systemd unit, every directory is read-only until it is listed in ReadWritePaths.
func explainReadOnly(err error, directory string) error {
	if !errors.Is(err, syscall.EROFS) {
		return err
	}
	return fmt.Errorf("%w; if the node runs under systemd, run `systemctl edit fairlead`, add `ReadWritePaths=%s` under [Service], and restart it; otherwise check the mount",
		err, directory)
}
