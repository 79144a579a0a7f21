package vault

import (
	"context"
	"encoding/json"
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/secrets"
)

var _ api.SecretExporter = (*Vault)(nil)

// ExportSecrets implements api.SecretExporter.
func (v *Vault) ExportSecrets(ctx context.Context, passphrase string) ([]byte, error) {
	values := map[string]string{}
	var names []string
	v.cfg.Ledger.View(func(s *pb.State) { names = slices.Sorted(maps.Keys(s.GetVault().GetSecrets())) })
	for _, name := range names {
		if secrets.Own(name) {
			continue
		}
		value, err := v.Open(name)
		if err != nil {
			return nil, api.Unavailable("%v", err)
		}
		values[name] = value
	}
	if err := v.cfg.Peers.Note(ctx, ledger.NoteExport, "all values, encrypted with a passphrase"); err != nil {
		return nil, api.Unavailable("nothing was exported, because the cluster cannot record the export: %v", err)
	}
	data, err := json.Marshal(values)
	if err != nil {
		return nil, err
	}
	return secrets.SealFile(passphrase, data)
}
