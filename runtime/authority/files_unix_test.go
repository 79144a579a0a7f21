//go:build unix

package authority_test

import (
	"io/fs"
	"path/filepath"
	"testing"
)

func TestCredentialsArePrivate(t *testing.T) {
	dir := filepath.Dir(writeCredentials(t).Node())
	check(t, filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err == nil && info.Mode()&0o077 != 0 {
			t.Errorf("%s has mode %v, want access for its owner only", path, info.Mode())
		}
		return err
	}))
}
