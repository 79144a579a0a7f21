package delivery

import (
	"fmt"

	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Ports may share a stream, a table or a temporary directory, so each delivery of a message needs
// its own ID. The ID is derived from the message ID and a seed. The intent fixes the seeds, so
// later owners, deployments and upgrades cannot change the ID of a send that may have arrived.

// seeds returns the seeds for an intent with the given ports. It returns nil while a node that
// ignores them may take over.
func (f *itemFate) seeds(deployed *Ports, ports []string) *pb.DeliverySeeds {
	if fate := f.current(); len(fate.GetPending())+len(fate.GetDelivered()) > 0 {
		return fate.GetSeeds() // an at-least-once message is recorded after its first sends
	}
	if f.store.Version() < ledger.VersionOfDeliveryIDs {
		return nil
	}
	seeds := &pb.DeliverySeeds{}
	if round := f.catchUpRound(); round > 0 {
		for _, port := range ports {
			seeds.Set(port, fmt.Sprintf("%s/%d", port, round))
		}
	} else if len(ports) == 1 {
		seeds.Set(ports[0], "")
	}
	if ignores := deployed.IgnoresDeliveryID; ignores != nil {
		for _, port := range deployed.Reachable(ports) {
			if seeds.Of(port) != "" && ignores(port) {
				seeds.Set(port, "")
			}
		}
	}
	return seeds
}

// catchUpRound returns 0, except for a part that may have been finished before and now goes to
// further destinations. Its earlier seeds are gone, so each round has a number to keep them apart.
func (f *itemFate) catchUpRound() uint32 {
	if f.part == nil {
		return 0
	}
	if item := f.part.log.item.current(); len(item.GetPending()) > 0 && ledger.HasPartDeliveries(item) {
		return item.GetSuspensions()
	}
	return 0
}

// withDeliveryID returns m with its delivery ID at a port. It does not modify m, which other
// ports share.
func withDeliveryID(m *Message, fate *pb.Fate, port string) *Message {
	seed := fate.SeedOf(port)
	if seed == "" {
		return m
	}
	own := ports.ShallowCopy(m)
	own.DeliveryId = pipeline.DeliveryID(m.GetId(), seed)
	return own
}
