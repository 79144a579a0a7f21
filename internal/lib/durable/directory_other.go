//go:build !windows

package durable

import (
	"errors"
	"os"
)

// Directory fsyncs a directory.
func Directory(path string) error {
	d, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
