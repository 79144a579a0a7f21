package deployed

import (
	"slices"
	"sync"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/control/stepconfig"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// stepIDs caches the IDs of a deployment's steps, because computing one reads the steps' files.
type stepIDs struct {
	once                        sync.Once
	locations, ports, responses map[string]uint64
}

// StepsID identifies the steps of a receive location (if receive is true) or a send port. It is 0
// if the endpoint has none.
func (v *Version) StepsID(endpoint string, receive bool) uint64 {
	if receive {
		return v.stepIDsOf(endpoint).locations[endpoint]
	}
	return v.stepIDsOf(endpoint).ports[endpoint]
}

// ResponseStepsID is like StepsID for a port's response steps.
func (v *Version) ResponseStepsID(port string) uint64 { return v.stepIDsOf(port).responses[port] }

// stepIDsOf returns the IDs in an endpoint's application.
func (v *Version) stepIDsOf(endpoint string) *stepIDs {
	if a := v.Application(appname.Of(endpoint)); a != nil {
		return a.stepIDsOf(endpoint)
	}
	ids, d := &v.stepIDs, v.Deployment
	ids.once.Do(func() {
		ids.locations, ids.ports = map[string]uint64{}, map[string]uint64{}
		ids.responses = map[string]uint64{}
		for name, l := range d.ReceiveLocations {
			ids.locations[name] = stepconfig.ID(l.Steps, d.Files)
		}
		for name, p := range d.SendPorts {
			ids.ports[name] = stepconfig.ID(p.Steps, d.Files)
			ids.responses[name] = stepconfig.ID(p.ResponseSteps, d.Files)
		}
	})
	return ids
}

// FindRetained calls match with the deployments that the ledger retains, newest first, and reports
// whether it returned true for one. The latest match is cached, because the items that need an
// earlier deployment usually need the same one. If applications are given, only they are searched.
func (c *Cache) FindRetained(match func(*Version) bool, applications ...string) bool {
	wanted := func(name string) bool { return len(applications) == 0 || slices.Contains(applications, name) }
	var retained *pb.State
	c.View(func(s *pb.State) { retained = deploymentsIn(s) })
	cached := c.earlier.Load()
	if cached != nil && wanted(cached.Deployment.ApplicationName()) && match(cached) {
		return true
	}
	for _, d := range slices.Backward(retained.GetDeployments()) {
		if !wanted(ledger.ApplicationOf(d)) {
			continue
		}
		if v := c.decode(d); match(v) {
			c.earlier.Store(v)
			return true
		}
	}
	return false
}
