package deployments

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

var _ api.ApplicationStore = (*Deployer)(nil)

// Applications implements api.ApplicationStore.
func (dp *Deployer) Applications(context.Context) ([]api.Application, error) {
	list := []api.Application{}
	dp.cfg.Deployed.View(func(s *pb.State) {
		stored, now := ledger.Applications(s), dp.cfg.Deployed.Now(s)
		for _, name := range slices.Sorted(maps.Keys(stored)) {
			last, d := described(stored[name]), now.Application(name).Deployment
			list = append(list, api.Application{
				Name: name, Version: last.Version, At: last.At, By: last.By, Commit: last.Commit, Note: last.Note,
				Hosts: len(d.Hosts), Locations: len(d.ReceiveLocations), Ports: len(d.SendPorts),
			})
		}
	})
	return list, nil
}

// ApplicationHistory implements api.ApplicationStore.
func (dp *Deployer) ApplicationHistory(_ context.Context, name string) ([]api.Deployment, error) {
	list := dp.history(name)
	if len(list) == 0 {
		return nil, noApplication(name)
	}
	return list, nil
}

// RemoveApplication implements api.ApplicationStore. A removal is an empty deployment, so it can be
// rolled back.
func (dp *Deployer) RemoveApplication(ctx context.Context, name string, r api.RemoveApplicationRequest) (*api.DeployReply, error) {
	if err := dp.authorize(ctx, name, nil); err != nil {
		return nil, err
	}
	dp.awaitBase(ctx, r.Base)
	if current, _ := dp.current(name); current == nil {
		return nil, noApplication(name)
	}
	return dp.deploy(ctx, api.DeployRequest{
		Application: name, Name: "removed.yaml", Source: fmt.Sprintf("application: %q\nhosts: {}\n", name), DryRun: r.DryRun, Base: r.Base, Note: r.Note,
	}, origin{removes: true})
}

func noApplication(name string) error {
	return api.NotFound("no application %q; see `fairlead application list`", name)
}
