package testcluster

import (
	"os"
	"path/filepath"
)

// PutFile is like os.WriteFile, but writes under a hidden name first. Otherwise a location with
// stable_for: 0s could pick up a partial file.
func PutFile(path string, content []byte, perm os.FileMode) error {
	hidden := filepath.Join(filepath.Dir(path), "."+filepath.Base(path))
	if err := os.WriteFile(hidden, content, perm); err != nil {
		return err
	}
	return os.Rename(hidden, path)
}
