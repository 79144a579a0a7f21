package datadir

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/fairlead-io/fairlead/internal/lib/mounttable"
)

// RefuseSMB returns [ErrUnusable] for a new data directory on an SMB mount. Call it before [Open]. A
// directory that has been used passes, because a witness needs no sockets, and stored data must still open.
func RefuseSMB(dir string) error {
	mounts, _ := mounttable.Read(mounttable.Path) // only Linux has it
	return refuseSMB(dir, mounts)
}

func refuseSMB(dir string, mounts mounttable.Table) error {
	at := mounts.At(mounts.Resolve(dir))
	if at.Type != "cifs" && at.Type != "smb3" {
		return nil
	}
	if _, err := os.Stat(filepath.Join(dir, fileName)); err == nil {
		return nil
	}
	return fmt.Errorf("node.data_dir: %w: %s is on the SMB share %s, which cannot hold the adapters' sockets or keep the node's keys private: use a local disk or a block volume",
		ErrUnusable, dir, at.Source)
}
