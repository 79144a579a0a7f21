package deployments

import (
	"context"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

var _ api.DeploymentStore = (*Deployer)(nil)

// Deployments implements api.DeploymentStore.
func (dp *Deployer) Deployments(context.Context) ([]api.Deployment, error) {
	list := []api.Deployment{}
	dp.cfg.Ledger.View(func(s *pb.State) {
		for _, d := range slices.Backward(s.GetDeployments()) {
			list = append(list, described(d))
		}
	})
	return list, nil
}

func described(d *pb.Deployment) api.Deployment {
	return api.Deployment{
		Version: d.GetVersion(), Name: d.GetName(), At: time.UnixMilli(d.GetAtMs()).UTC(), By: d.GetBy(), RollbackTo: d.GetRollbackTo(),
	}
}

// storedDeployment returns the deployment with the given version. For version 0, it counts back
// from the newest by before. Deployments are immutable once they are in the ledger.
func (dp *Deployer) storedDeployment(version uint64, before int) (*pb.Deployment, error) {
	var all []*pb.Deployment
	dp.cfg.Ledger.View(func(s *pb.State) { all = slices.Clone(s.GetDeployments()) })
	if version == 0 {
		if len(all) <= before {
			return nil, api.NotFound("no such deployment: the history has %d", len(all))
		}
		return all[len(all)-1-before], nil
	}
	at := slices.IndexFunc(all, func(d *pb.Deployment) bool { return d.GetVersion() == version })
	if at < 0 {
		return nil, api.NotFound("deployment %d is not in the history; see `fairlead deployment list`", version)
	}
	return all[at], nil
}

// DeploymentFile implements api.DeploymentStore.
func (dp *Deployer) DeploymentFile(_ context.Context, version uint64) (*api.DeploymentFile, error) {
	d, err := dp.storedDeployment(version, 0)
	if err != nil {
		return nil, err
	}
	files, err := decodeFiles(d)
	if err != nil {
		return nil, api.Conflict("%v", err)
	}
	return &api.DeploymentFile{Deployment: described(d), Source: string(d.GetSource()), Files: api.StepFiles(files).OrNil()}, nil
}

// Compare implements api.DeploymentStore.
func (dp *Deployer) Compare(_ context.Context, before, after uint64) ([]string, error) {
	from, err := dp.storedDeployment(before, 0)
	if err != nil {
		return nil, err
	}
	to, err := dp.storedDeployment(after, 0)
	if err != nil {
		return nil, err
	}
	d, err := config.DecodeDeployment(to.GetParsed())
	if err != nil {
		return nil, api.Conflict("deployment %d: %v", to.GetVersion(), err)
	}
	return dp.differences(from.GetParsed(), d)
}

// differences describes how a deployment differs from an encoded earlier one. before is nil if
// there is no earlier one.
func (dp *Deployer) differences(before []byte, after *config.Deployment) ([]string, error) {
	var was *config.Deployment
	if before != nil {
		var err error
		if was, err = config.DecodeDeployment(before); err != nil {
			return nil, api.Conflict("cannot compare with the previous deployment: %v", err)
		}
	}
	facts, end := dp.cfg.Adapters.Facts()
	defer end()
	return config.Difference(was, after, facts.Adapters)
}

// Restore implements api.DeploymentStore.
func (dp *Deployer) Restore(ctx context.Context, version uint64, dryRun bool) (*api.DeployReply, error) {
	d, err := dp.storedDeployment(version, 1)
	if err != nil {
		return nil, err
	}
	return dp.deploy(ctx, api.DeployRequest{Name: d.GetName(), Source: string(d.GetSource()), DryRun: dryRun}, origin{rollbackTo: d.GetVersion(), files: storedFiles(d)})
}
