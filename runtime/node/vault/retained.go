package vault

import (
	"maps"
	"slices"
	"sync"

	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// retainedSecrets caches the secrets that each retained deployment refers to, because decoding one is slow.
type retainedSecrets struct {
	mu        sync.Mutex
	byVersion map[uint64][]string
}

// versions returns the deployments that refer to each secret, in the order of retained.
func (r *retainedSecrets) versions(retained []*pb.Deployment) map[string][]uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	current, versions := map[uint64][]string{}, map[string][]uint64{}
	for _, stored := range retained {
		names, known := r.byVersion[stored.GetVersion()]
		if !known {
			names = secretsOf(stored)
		}
		current[stored.GetVersion()] = names
		for _, name := range names {
			versions[name] = append(versions[name], stored.GetVersion())
		}
	}
	r.byVersion = current
	return versions
}

func secretsOf(stored *pb.Deployment) []string {
	d, err := config.DecodeStored(stored)
	if err != nil {
		return nil // this node cannot roll back to it either
	}
	users := map[string][]string{}
	addUsers(users, d, []*config.Deployment{d})
	return slices.Collect(maps.Keys(users))
}
