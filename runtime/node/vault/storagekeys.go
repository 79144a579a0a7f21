package vault

import (
	"context"
	"crypto/rand"
	"fmt"
	"io/fs"
	"strings"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// storageKeyPrefix starts the names of the internal secrets that encrypt stored credentials. Unlike the
// cluster's key, they survive a rotation. Each has a random name, so two nodes that create one at the
// same time cannot overwrite a key that is in use.
const storageKeyPrefix = ".storage-"

// CurrentStorageKey returns the name of a key to encrypt with, and creates the first one.
func (v *Vault) CurrentStorageKey(ctx context.Context) (current string, _ error) {
	v.storageMu.Lock()
	defer v.storageMu.Unlock()
	v.cfg.Ledger.View(func(s *pb.State) {
		for name := range s.GetVault().GetSecrets() {
			if strings.HasPrefix(name, storageKeyPrefix) {
				current = max(current, name)
			}
		}
	})
	if current != "" {
		return current, nil
	}
	ctx, cancel := context.WithTimeout(ctx, shareWithin)
	defer cancel()
	current = storageKeyPrefix + rand.Text()
	return current, v.SetSecret(ctx, current, rand.Text()+rand.Text())
}

// StorageKey returns a key's value. The error is [fs.ErrNotExist] if the cluster has no such key.
func (v *Vault) StorageKey(name string) (string, error) {
	var exists bool
	v.cfg.Ledger.View(func(s *pb.State) { exists = s.GetVault().GetSecrets()[name] != nil })
	if !exists || !strings.HasPrefix(name, storageKeyPrefix) {
		return "", fmt.Errorf("storage key: %w", fs.ErrNotExist)
	}
	return v.Open(name)
}
