// Package durable writes files that survive a power failure.
package durable

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
)

// Replace atomically and durably writes a file that only its owner can read.
func Replace(path string, data []byte) error {
	dir := filepath.Dir(path)
	f, err := os.CreateTemp(dir, filepath.Base(path)+".new-*") // with mode 0600
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	_, err = f.Write(data)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	if err := os.Rename(f.Name(), path); err != nil {
		return err
	}
	return Directory(dir)
}

// Directory fsyncs a directory. It does nothing on Windows, which has no such operation.
func Directory(path string) error {
	if runtime.GOOS == "windows" {
		return nil
	}
	d, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
