//go:build unix

package datadir

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/fairlead-io/fairlead/internal/lib/mounttable"
)

func TestOnlyANewDirectoryOnSMBIsRefused(t *testing.T) {
	for name, c := range map[string]struct {
		kind          string
		used, refused bool
	}{
		"new on SMB":  {kind: "cifs", refused: true},
		"used on SMB": {kind: "cifs", used: true},
		"new on NFS":  {kind: "nfs4"},
	} {
		dir := t.TempDir()
		if c.used {
			if err := os.WriteFile(filepath.Join(dir, fileName), nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		mounts := mounttable.Table{{Mount: mounttable.Mount{Point: filepath.Dir(dir), Type: c.kind}}}
		if err := refuseSMB(dir, mounts); errors.Is(err, ErrUnusable) != c.refused {
			t.Errorf("%s: got %v, want a refusal: %t", name, err, c.refused)
		}
	}
}
