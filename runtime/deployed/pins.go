package deployed

import (
	"slices"
	"sync"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// ApplicationOf returns the deployment that a host or endpoint belongs to. It is empty if the
// application is not deployed. v may be nil.
func (v *Version) ApplicationOf(name string) *config.Deployment {
	if v != nil && v.applications == nil {
		return v.Deployment
	}
	if a := v.Application(appname.Of(name)); a != nil {
		return a.Deployment
	}
	return &config.Deployment{}
}

// PinsOf returns the pins that apply to a host or endpoint. v may be nil.
func (v *Version) PinsOf(name string) config.Pins { return v.ApplicationOf(name).Adapters }

// Applications returns the deployments in a union, sorted by name. v may be nil.
func (v *Version) Applications() []*config.Deployment { return v.Others("") }

// retainedPins caches the pins of the deployments in the ledger.
type retainedPins struct {
	mu        sync.Mutex
	byVersion map[uint64]config.Pins
}

// RetainedPins returns the pins of all deployments that the ledger retains, newest first.
func (c *Cache) RetainedPins() (all []config.Pins) {
	var retained []*pb.Deployment // immutable once they are in the ledger
	c.ledger.View(func(s *pb.State) { retained = slices.Clone(s.GetDeployments()) })

	c.retained.mu.Lock()
	defer c.retained.mu.Unlock()
	byVersion := make(map[uint64]config.Pins, len(retained))
	for _, d := range slices.Backward(retained) {
		pins, decoded := c.retained.byVersion[d.GetVersion()]
		if !decoded {
			pins = config.DecodePins(d.GetParsed())
		}
		byVersion[d.GetVersion()] = pins
		if len(pins) > 0 {
			all = append(all, pins)
		}
	}
	c.retained.byVersion = byVersion
	return all
}
