package node

import (
	"context"
	"encoding/json"
	"slices"
	"sync"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/queues"
)

// configurationCache holds the redacted deployment, which every console page needs.
type configurationCache struct {
	mu       sync.Mutex
	current  *api.Configuration
	adapters uint64 // the adapters' schemas determine what is secret
	names    credential.Names
}

// Configuration implements api.ConfigurationReader.
func (b *backend) Configuration(context.Context) (*api.Configuration, error) {
	n, cache := b.node, &b.configuration
	var now *deployed.Version
	n.deployed.View(func(s *pb.State) { now = n.deployed.Now(s) })
	if now == nil {
		return &api.Configuration{Deployment: json.RawMessage("{}"), Queues: []api.QueueUse{}}, nil
	}
	adapters, _ := n.adapters.Changes()
	names := credential.Declared()
	cache.mu.Lock()
	defer cache.mu.Unlock()
	if cache.current != nil && cache.current.Version == now.Number && cache.adapters == adapters && slices.Equal(cache.names, names) {
		return cache.current, nil
	}
	facts, end := n.adapters.Facts()
	defer end()
	data, err := now.Deployment.WithAdapterDefaults(facts.Adapters).WithoutSecrets(facts.Adapters).Encode()
	if err != nil {
		return nil, err
	}
	cache.adapters, cache.names = adapters, names
	cache.current = &api.Configuration{Version: now.Number, Deployment: data, Queues: queues.Uses(now.Deployment, n.adapters.Lookup)}
	return cache.current, nil
}
