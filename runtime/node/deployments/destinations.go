package deployments

import (
	"context"
	"iter"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
)

// addDestinations adds the destinations of the send ports to a deployment.
func (dp *Deployer) addDestinations(ctx context.Context, c *pb.Deploy, d *config.Deployment) (err error) {
	var before *config.Deployment
	known := map[string]*pb.Port{} // entries are replaced, never modified
	dp.cfg.Deployed.View(func(s *pb.State) {
		before = dp.cfg.Deployed.OfApplication(s, d.ApplicationName())
		for name, port := range s.GetPorts() {
			if appname.Of(name) == d.ApplicationName() {
				known[name] = port
			}
		}
	})
	c.Layout, c.PreviousLayout = layoutOf(d), layoutOf(before)
	binaries := dp.cfg.Adapters.With(d.Adapters) // for both deployments, so that they are comparable
	if c.Destinations, err = binaries.Destinations(ctx, d); err != nil || before == nil {
		return err
	}
	previous, err := binaries.Destinations(ctx, before)
	if err != nil {
		return err
	}
	if len(known) == 0 {
		c.PreviousDestinations = previous
	}
	adapters.KeepDestinations(c.Destinations, previous, known)
	return nil
}

// lacking counts the delivered items that the destination of at least one port has not received.
func (e *redeployment) lacking(fates iter.Seq2[string, *pb.Fate], ports []string) (n int) {
	if len(ports) == 0 {
		return 0
	}
	lookup := func(port string) (ledger.Destination, string) {
		return e.destinations[port], e.to.SendPorts[port].Backup
	}
	for key, f := range fates {
		if exchange.IsResend(key, f.GetMessageId()) {
			continue // responses and resent messages have their own ports
		}
		// An item that has failed, or whose parts left no record, needs no further port.
		if f.GetState() != pb.Fate_DELIVERED || f.GetParts().IsSplit() && !ledger.HasPartDeliveries(f) || len(f.GetFailures()) > 0 {
			continue
		}
		if slices.ContainsFunc(ports, func(port string) bool { return !ledger.Satisfied(f, port, lookup) }) {
			n++
		}
	}
	return n
}
