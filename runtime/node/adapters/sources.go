package adapters

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/internal/control/overlap"
	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Identity returns the identity of the source that an endpoint reads. References in the
// properties are not resolved.
func (b *Binaries) Identity(adapter string, properties map[string]any) string {
	return b.known(adapter).Source(properties)
}

// sourceOf returns the identity of a receive location's source: the one set in the deployment,
// if any, or else the one that the adapter derives.
func (b *Binaries) sourceOf(l config.ReceiveLocation) string {
	if l.Source != "" {
		return l.Source
	}
	return b.Identity(l.Adapter, l.Endpoint)
}

// Sources returns the source of each location in a deployment.
func (b *Binaries) Sources(d *config.Deployment) (map[string]*pb.Source, error) {
	sources := map[string]*pb.Source{}
	for name, l := range d.ReceiveLocations {
		settings, err := hashEndpoint(l.Endpoint)
		if err != nil {
			return nil, fmt.Errorf("endpoint of %s: %w", name, err)
		}
		sources[name] = &pb.Source{
			Identity: b.sourceOf(l), Folder: b.known(l.Adapter).Folder(l.Endpoint), Settings: settings,
			StartNew: l.Start == config.StartNew,
		}
	}
	return sources, nil
}

func hashEndpoint(properties map[string]any) (uint64, error) {
	data, err := json.Marshal(properties)
	sum := sha256.Sum256(data)
	return binary.BigEndian.Uint64(sum[:]), err
}

// SourcesIn is like Sources for a deployment in the ledger's encoding.
func (b *Binaries) SourcesIn(parsed []byte) (map[string]*pb.Source, error) {
	d, err := config.DecodeDeployment(parsed)
	if err != nil {
		return nil, err
	}
	return b.Sources(d)
}

// KeepIdentities keeps the ledger's identity for unchanged sources, and its hash for unchanged endpoints.
// Another version of an adapter may spell the identity differently, and an earlier release hashed the
// endpoint together with its defaults.
func (b *Binaries) KeepIdentities(sources map[string]*pb.Source, d, before *config.Deployment, known map[string]*pb.Source) {
	storedHash := map[uint64]uint64{}
	for _, name := range slices.Sorted(maps.Keys(before.ReceiveLocations)) {
		if sum, err := hashEndpoint(before.ReceiveLocations[name].Endpoint); err == nil && known[name] != nil {
			storedHash[sum] = known[name].GetSettings()
		}
	}
	for name, l := range d.ReceiveLocations {
		was, ok := before.ReceiveLocations[name]
		if sum, err := hashEndpoint(was.Endpoint); err == nil && sum == sources[name].Settings && known[name] != nil {
			sources[name].Settings = known[name].GetSettings()
		} else if stored, isRenamed := storedHash[sources[name].Settings]; isRenamed {
			sources[name].Settings = stored
		}
		if ok && known[name] != nil && b.sourceOf(was) == b.sourceOf(l) {
			sources[name].Identity = known[name].GetIdentity()
			if sources[name].Settings == known[name].GetSettings() {
				sources[name].Folder = known[name].GetFolder()
			}
		}
	}
}

// ItemKeys returns the settings that the keys of each location's items depend on, by location.
// Locations that use the defaults are omitted.
func (b *Binaries) ItemKeys(d *config.Deployment) map[string]string {
	all, rules := map[string]string{}, map[string]overlap.Rules{}
	for name, l := range d.ReceiveLocations {
		side := b.known(l.Adapter).Receive
		if side == nil {
			continue
		}
		if _, ok := rules[l.Adapter]; !ok {
			rules[l.Adapter] = overlap.Of(side.Schema)
		}
		if keys := rules[l.Adapter].ItemKeys(l.Endpoint); keys != "" {
			all[name] = keys
		}
	}
	return all
}
