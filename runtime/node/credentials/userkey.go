package credentials

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
)

// userKey returns the secret that all nodes of the current user share, and creates it at first use.
func userKey() (string, error) {
	dir, err := os.UserConfigDir()
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, "fairlead", "local.key")
	err = os.Chmod(path, 0o600) // fails for a file that another user has planted
	if errors.Is(err, fs.ErrNotExist) {
		err = createUserKey(path)
	}
	if err != nil {
		return "", err
	}
	key, err := os.ReadFile(path)
	if err == nil && len(key) < len(rand.Text()) {
		err = fmt.Errorf("%s is too short", path)
	}
	return string(key), err
}

// createUserKey links the file into place, so that nodes that start together agree on one key.
func createUserKey(path string) error {
	if err := durable.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	candidate := path + "." + rand.Text()
	if err := durable.Replace(candidate, []byte(rand.Text())); err != nil {
		return err
	}
	defer os.Remove(candidate)
	if err := os.Link(candidate, path); !errors.Is(err, fs.ErrExist) {
		return err
	}
	return os.Chmod(path, 0o600)
}
