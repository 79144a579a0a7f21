package adapters

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Destinations returns the destinations of a deployment's send ports, by port.
func (b *Binaries) Destinations(ctx context.Context, d *config.Deployment) (map[string]*pb.Destination, error) {
	all := map[string]*pb.Destination{}
	for name, p := range d.SendPorts {
		adapter, kind := b.known(p.Adapter), p.Adapter
		if d.BatchPortOf(name, false) != "" {
			// Otherwise it would inherit the single messages of a removed port, and skip their steps.
			kind += " batches"
		}
		identity := adapter.Destination(p.Endpoint)
		written, err := hashDestination(kind, identity)
		if err != nil {
			return nil, fmt.Errorf("endpoint of %s: %w", name, err)
		}
		// The canonical form of an address drops its credentials, and the secrets in them.
		all[name] = &pb.Destination{Written: written, Secrets: config.SecretsIn(identity)}
		endpoint := maps.Clone(p.Endpoint)
		for property := range identity {
			if text, ok := endpoint[property].(string); ok {
				endpoint[property] = resolveLocally(ctx, text)
			}
		}
		if sum, err := hashDestination(kind, adapter.Destination(endpoint)); err == nil && sum != written {
			all[name].Resolved = sum
		}
	}
	return all, nil
}

// Credentials returns the properties that may select the account of a send port.
func (b *Binaries) Credentials(p config.SendPort) map[string]any {
	return b.known(p.Adapter).Credentials(p.Endpoint)
}

// resolveLocally resolves references to variables and files on this node. On failure it returns
// the text unchanged, because only the nodes that run the port need to have them.
func resolveLocally(ctx context.Context, text string) string {
	resolver := config.Resolver{Secret: func(name string) (string, error) { return "${secret:" + name + "}", nil }}
	if resolved, err := resolver.Text(ctx, text); err == nil {
		return resolved
	}
	return text
}

func hashDestination(adapter string, identity map[string]any) (uint64, error) {
	data, err := json.Marshal([]any{adapter, identity})
	sum := sha256.Sum256(data)
	return binary.BigEndian.Uint64(sum[:]), err
}

// KeepDestinations gives unchanged destinations the identity that the ledger has for them, because
// another version of an adapter may declare other properties. next and previous are the results of
// Destinations for the new deployment and the one before it, and known is State.ports.
func KeepDestinations(next, previous map[string]*pb.Destination, known map[string]*pb.Port) {
	byWritten := map[uint64]*pb.Destination{}
	for _, name := range slices.Sorted(maps.Keys(previous)) {
		if was := known[name].GetLatest(); was != nil {
			byWritten[previous[name].GetWritten()] = was
		}
	}
	for name, is := range next {
		was := byWritten[is.GetWritten()]
		if own := known[name].GetLatest(); own != nil && previous[name].GetWritten() == is.GetWritten() {
			was = own
		}
		switch {
		case was == nil:
		case is.GetResolved() == 0:
			next[name] = was
		default: // a variable or file may have a different value by now
			is.Written = was.GetWritten()
		}
	}
}
