package node

import (
	"context"
	"errors"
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
	if n.credentials.Founds() { // a new cluster stores its CA a moment after its first election
		if _, err := n.credentials.AwaitAuthority(ctx); err != nil {
			return nil, err
		}
	}
	file := n.cfg.File
	data := &pb.Backup{
		// Take the time before the snapshot, so that items delivered during the snapshot count
		// as unknown.
		AtMs:    time.Now().UnixMilli(),
		Cluster: file.Cluster.Name, Profile: n.settings.Profile(), GossipKey: b.Admission.GossipKey(),
		Source: &pb.BackupSource{Tls: file.TLS.Enabled(), HttpTls: file.Listen.HTTPTLS, Settings: file.FileValues()},
	}
	if err := b.snapshotWithKey(ctx, data); err != nil {
		return nil, api.Unavailable("%v", err)
	}
	encoded, err := proto.Marshal(data)
	if err != nil {
		return nil, err
	}
	// Without a quorum the ledger cannot record the backup, but that is when a backup is needed
	// most. So continue if recording fails, unless the caller's credentials may have been
	// revoked in the meantime.
	if err := n.peers.Note(ctx, ledger.NoteBackup, "with all secrets, encrypted with a passphrase"); err != nil {
		if api.PrincipalFrom(ctx) != nil {
			return nil, api.Unavailable("the cluster did not record the backup: %v; without a quorum, create backups through the node's socket", err)
		}
		n.log.Warn("backup created, but not recorded in the event log", "by", api.Caller(ctx), "error", err)
	}
	return secrets.SealFile(passphrase, encoded)
}

// snapshotWithKey fills in a snapshot and the key that decrypts its secrets. It fails if the key
// was created or rotated in the meantime, because such a backup could not be restored.
func (b *backend) snapshotWithKey(ctx context.Context, data *pb.Backup) error {
	encodedKey := func() (string, error) {
		key, err := b.node.vault.Key()
		if key == nil {
			return "", err
		}
		return key.Encode(), err
	}
	before, err := encodedKey()
	if err != nil {
		return err
	}
	if data.Snapshot, err = b.node.ledger.Snapshot(ctx); err != nil {
		return err
	}
	if data.Key, err = encodedKey(); err == nil && data.Key != before {
		err = errors.New("the key of the cluster's secrets changed during the backup; try again")
	}
	return err
}
