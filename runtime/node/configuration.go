package node

import (
	"context"
	"encoding/json"
	"slices"
	"sync"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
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
	data, err := n.withoutSecrets(now).Encode()
	if err != nil {
		return nil, err
	}
	cache.adapters, cache.names = adapters, names
	cache.current = &api.Configuration{Version: now.Number, Deployment: data, Queues: queues.Uses(now.Deployment, n.adapters.With(now.Deployment.Adapters).Lookup)}
	return cache.current, nil
}

// withoutSecrets redacts each application as its own versions of the adapters declare.
func (n *Node) withoutSecrets(now *deployed.Version) *config.Deployment {
	alike := map[string][]*config.Deployment{} // redacted together, because compiling schemas is slow
	for _, d := range now.Applications() {
		binaries := n.adapters.WithOnly(d.Adapters).Fingerprint()
		alike[binaries] = append(alike[binaries], d)
	}
	var parts []*config.Deployment
	for _, applications := range alike {
		facts, end := n.adapters.WithOnly(applications[0].Adapters).Facts()
		end() // redacting does not run the adapters
		parts = append(parts, config.Union(applications).WithAdapterDefaults(facts.Adapters).WithoutSecrets(facts.Adapters))
	}
	redacted := config.Union(parts)
	out := *now.Deployment
	out.ReceiveLocations = redacted.ReceiveLocations
	out.SendPorts = redacted.SendPorts
	out.Files = nil
	out.Tables = map[string]config.Table{}
	for _, d := range now.Applications() {
		for name := range d.Tables {
			out.Tables[appname.Qualify(d.Application, name)] = config.Table{}
		}
	}
	return &out
}
