package ledger

import (
	"errors"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// InspectVault returns the encrypted secrets on a stopped node's disk, including changes that may
// not have been committed.
func InspectVault(node, dataDir string) (_ *pb.Vault, err error) {
	d, err := openDisk(node, dataDir)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, d.close()) }()
	m, err := d.replay(nil)
	if err != nil {
		return nil, err
	}
	return m.State().GetVault(), nil
}
