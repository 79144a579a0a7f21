// Package reach compares which partners two nodes can reach. It has one rule: a group belongs on
// another node if that node reaches a partner that the owner cannot, and every partner that the owner
// can. Each move gains a partner and loses none, so a group cannot move back and forth.
//
// [Search] applies the rule on the owner. [Standby] keeps failback from undoing the move.
//
// The evidence is a probe, a TCP connection without a login or the check of a mount. A failed probe costs
// the partner nothing and is repeated often. Successful ones must stay rare, because some servers block a
// client that keeps hanging up.
package reach

import (
	"context"
	"errors"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/runtime/planning"
)

// maxProbes limits the concurrent probes of one comparison.
const maxProbes = 16

// ErrNoAnswer from a Probe is no evidence about the partner.
var ErrNoAnswer = errors.New("the node did not answer")

// Endpoint is a receive location or a send port.
type Endpoint struct {
	Name    string
	Receive bool
}

func (e Endpoint) partner() string {
	if e.Receive {
		return "the source of location " + e.Name
	}
	return "the destination of port " + e.Name
}

// Probe returns nil if a node can connect to an endpoint's partner. It returns in bounded time, and is
// safe for concurrent use.
type Probe func(ctx context.Context, node string, e Endpoint) error

// results has the outcomes of one node's probes, each in the order of the request.
type results struct{ reached, failed, unanswered []Endpoint }

func (p Probe) all(ctx context.Context, node string, endpoints []Endpoint) (r results) {
	errs := make([]error, len(endpoints))
	var probes errgroup.Group
	probes.SetLimit(maxProbes)
	for i, e := range endpoints {
		probes.Go(func() error {
			errs[i] = p(ctx, node, e)
			return nil
		})
	}
	_ = probes.Wait() // the results are in errs
	for i, e := range endpoints {
		switch err := errs[i]; {
		case err == nil:
			r.reached = append(r.reached, e)
		case errors.Is(err, ErrNoAnswer):
			r.unanswered = append(r.unanswered, e)
		default:
			r.failed = append(r.failed, e)
		}
	}
	return r
}

// EndpointsOf returns the running endpoints that connect from a group's owner. They include the ports of
// unclustered hosts that its locations send to, unless depends_on selects the node for those. The group
// ownership.Local has the shared locations.
func EndpointsOf(s *pb.State, d *config.Deployment, group string) (all []Endpoint) {
	if d == nil {
		return nil
	}
	inGroup := func(host string) bool { return d.Hosts[host].Clustered && d.GroupOf(host) == group }
	runs := func(host string, e Endpoint) bool {
		return !planning.HostStopped(s, host) && !planning.EndpointStopped(s, e.Name, e.Receive)
	}
	portsOf := d.Reach()
	used := map[string]bool{}
	for _, name := range slices.Sorted(maps.Keys(d.ReceiveLocations)) {
		l := d.ReceiveLocations[name]
		shared := group == ownership.Local && d.IsShared(name)
		if !l.Enabled || !inGroup(l.Host) && !shared {
			continue
		}
		if e := (Endpoint{Name: name, Receive: true}); runs(l.Host, e) {
			all = append(all, e)
		}
		for _, port := range portsOf(name) {
			used[port] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(d.SendPorts)) {
		host := d.SendPorts[name].Host
		everywhere := !d.Hosts[host].Clustered && len(d.DependenciesOf(host)) == 0
		onOwner := inGroup(host) || everywhere && used[name]
		if e := (Endpoint{Name: name}); onOwner && runs(host, e) {
			all = append(all, e)
		}
	}
	return all
}

// without returns the endpoints of all that are not in some.
func without(all, some []Endpoint) []Endpoint {
	return slices.DeleteFunc(slices.Clone(all), func(e Endpoint) bool { return slices.Contains(some, e) })
}

// among returns the endpoints of all that are also in some.
func among(all, some []Endpoint) []Endpoint { return without(all, without(all, some)) }
