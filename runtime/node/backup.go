package node

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/secrets"
)

var _ api.BackupMaker = (*backend)(nil)

// Backup implements api.BackupMaker.
func (b *backend) Backup(ctx context.Context, passphrase string) ([]byte, error) {
	if err := b.node.peers.AwaitVersion(ctx, ledger.VersionOfRecords, "a backup"); err != nil {
		return nil, err
	}
	n := b.node
	data := &pb.Backup{
		// From before the snapshot: what is delivered while it is taken counts as not known.
		AtMs:    time.Now().UnixMilli(),
		Cluster: n.cfg.File.Cluster.Name, Profile: n.settings.Profile(), GossipKey: b.Admission.GossipKey(),
	}
	key, err := n.vault.Key()
	if err != nil {
		return nil, api.Unavailable("%v", err)
	}
	if key != nil {
		data.Key = key.Encode()
	}
	if data.Snapshot, err = n.ledger.Snapshot(ctx); err != nil {
		return nil, api.Unavailable("%v", err)
	}
	encoded, err := proto.Marshal(data)
	if err != nil {
		return nil, err
	}
	// Without a majority the ledger records nothing, and a backup is needed most. So the backup goes
	// on when recording fails, unless the caller's credentials may have been revoked meanwhile.
	if err := n.peers.Note(ctx, ledger.NoteBackup, "with all secrets, encrypted with a passphrase"); err != nil {
		if api.HolderIn(ctx) != nil {
			return nil, api.Unavailable("the cluster did not record the backup: %v; without a quorum, make backups over the node's socket", err)
		}
		n.log.Warn("a backup is made and not recorded", "by", api.Caller(ctx), "error", err)
	}
	return secrets.SealFile(passphrase, encoded)
}
