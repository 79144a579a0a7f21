// Package rmtree removes directory trees that may contain read-only directories.
package rmtree

import (
	"io/fs"
	"os"
	"path/filepath"
)

// Remove is like os.RemoveAll, which cannot empty a read-only directory.
func Remove(dir string) error {
	if os.RemoveAll(dir) == nil {
		return nil
	}
	// WalkDir does not follow links, and visits a directory before it reads it.
	_ = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() {
			_ = os.Chmod(path, 0o700) // RemoveAll reports what is left
		}
		return nil
	})
	return os.RemoveAll(dir)
}
