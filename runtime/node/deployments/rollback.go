package deployments

import (
	"context"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Restore implements api.DeploymentStore.
func (dp *Deployer) Restore(ctx context.Context, version uint64, dryRun bool) (*api.DeployReply, error) {
	base := api.RestoreBase(ctx)
	dp.awaitBase(ctx, base)
	d, err := dp.rollbackTarget(ctx, version)
	if err != nil {
		return nil, err
	}
	r := api.DeployRequest{Application: ledger.ApplicationOf(d), Name: d.GetName(), Source: string(d.GetSource()), Commit: d.GetCommit(), DryRun: dryRun, Base: base}
	return dp.deploy(ctx, r, origin{rollbackTo: d.GetVersion(), removes: d.GetRemoved(), files: storedFiles(d)})
}

// rollbackTarget returns the deployment with a version. Version 0 is the previous deployment of
// default, or else of the caller's only application.
func (dp *Deployer) rollbackTarget(ctx context.Context, version uint64) (*pb.Deployment, error) {
	if version != 0 {
		return dp.storedDeployment(version)
	}
	visible := api.ApplicationsWith(ctx, appname.View)
	s := &pb.State{Deployments: slices.DeleteFunc(dp.retained(), func(d *pb.Deployment) bool { return !visible.Has(ledger.ApplicationOf(d)) })}
	choices := rollbackChoices(s)
	if slices.Contains(choices, appname.Default) {
		choices = []string{appname.Default}
	}
	if len(choices) == 0 {
		return nil, api.NotFound("nothing to roll back: no application is deployed")
	}
	if len(choices) > 1 {
		return nil, api.Conflict("cannot tell which application to roll back (%s); nothing was changed: run `fairlead application rollback NAME`", strings.Join(choices, ", "))
	}
	history := ledger.History(s, choices[0])
	if len(history) < 2 {
		return nil, api.NotFound("application %s has no earlier deployment", choices[0])
	}
	return history[len(history)-2], nil
}

// rollbackChoices returns the applications that a rollback without a name could mean: the deployed
// ones, and those that were removed since the last deployment, because a rollback undoes a removal.
func rollbackChoices(s *pb.State) (names []string) {
	for name := range ledger.Applications(s) {
		names = append(names, name)
	}
	for _, d := range slices.Backward(s.GetDeployments()) {
		if !d.GetRemoved() {
			break
		}
		names = append(names, ledger.ApplicationOf(d))
	}
	slices.Sort(names)
	return slices.Compact(names)
}
