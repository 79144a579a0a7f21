package deployments

import (
	"context"
	"maps"

	"github.com/fairlead-io/fairlead/internal/control/adapterinfo"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
)

// loadAdapters loads installed adapters on this node, which may have just started.
func (dp *Deployer) loadAdapters(ctx context.Context, wanted adapterinfo.Selector) error {
	if err := dp.cfg.Adapters.Load(ctx, wanted); err != nil {
		return api.Unavailable("node %s is starting, and %v; nothing was changed: try again", dp.cfg.Node, err)
	}
	return nil
}

// facts returns facts that load this node's adapters as validation asks for them. versions is
// With or WithOnly of the node's adapters. end stops the processes that validation has started.
func (dp *Deployer) facts(ctx context.Context, versions func(config.Pins) *adapters.Binaries, pins config.Pins) (f config.Facts, end func()) {
	var ends []func()
	remedies := map[string]string{}
	failures := map[string]error{}
	load := func(wanted adapterinfo.Selector) (map[string]config.AdapterFacts, error) {
		if err := dp.loadAdapters(ctx, wanted); err != nil {
			return nil, err
		}
		loaded, end := versions(pins).Facts()
		ends = append(ends, end)
		maps.Copy(remedies, loaded.Remedies)
		maps.Copy(failures, loaded.Failures)
		return loaded.Adapters, nil
	}
	return config.Facts{Load: load, Remedies: remedies, Failures: failures}, func() {
		for _, end := range ends {
			end()
		}
	}
}

// loadRunningAdapters loads the adapters of the running applications, with which a deployment is compared.
func (dp *Deployer) loadRunningAdapters(ctx context.Context) error {
	var now *deployed.Version
	dp.cfg.Deployed.View(func(s *pb.State) { now = dp.cfg.Deployed.Now(s) })
	return dp.loadAdapters(ctx, adapterinfo.UsedBy(now.Applications()...))
}

func (dp *Deployer) prepareAdapters(ctx context.Context, pins config.Pins) {
	if dp.cfg.PrepareAdapters != nil {
		dp.cfg.PrepareAdapters(ctx, pins)
	}
}

// prepareUnpinned has the nodes load the installed adapters that a deployment uses. Otherwise a node
// that has just started would seem to lack them, and would not get its hosts.
func (dp *Deployer) prepareUnpinned(ctx context.Context, d *config.Deployment) {
	unpinned := config.Pins{}
	for adapter := range d.HostsByAdapter() {
		if _, pinned := d.Adapters[adapter]; !pinned {
			unpinned[adapter] = config.AdapterPin{}
		}
	}
	dp.prepareAdapters(ctx, unpinned)
}
