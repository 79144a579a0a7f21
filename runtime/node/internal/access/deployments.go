package access

import (
	"cmp"
	"context"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// Applications implements api.ApplicationStore.
func (f *Filter) Applications(ctx context.Context) ([]api.Application, error) {
	all, err := f.source.Applications(ctx)
	own := visible(ctx)
	return only(all, func(a api.Application) bool { return own.Has(a.Name) }), err
}

// ApplicationHistory implements api.ApplicationStore.
func (f *Filter) ApplicationHistory(ctx context.Context, name string) ([]api.Deployment, error) {
	if err := api.Require(ctx, appname.View, name); err != nil {
		return nil, err
	}
	return f.source.ApplicationHistory(ctx, name)
}

// RemoveApplication implements api.ApplicationStore. Like every deployment, it passes grants.Store.Authorize.
func (f *Filter) RemoveApplication(ctx context.Context, name string, r api.RemoveApplicationRequest) (*api.DeployReply, error) {
	return f.source.RemoveApplication(ctx, name, r)
}

// Deployments implements api.DeploymentStore.
func (f *Filter) Deployments(ctx context.Context) ([]api.Deployment, error) {
	if !visible(ctx).Has(appname.Default) {
		return []api.Deployment{}, nil
	}
	return f.source.Deployments(ctx)
}

// requireVersion checks a right in the application that a version belongs to.
func (f *Filter) requireVersion(ctx context.Context, right appname.Right, version uint64) error {
	if version == 0 || api.ApplicationsWith(ctx, right).All {
		return api.Require(ctx, right, appname.Default)
	}
	file, err := f.source.DeploymentFile(ctx, version)
	if err != nil {
		return err
	}
	return api.Require(ctx, right, cmp.Or(file.Application, appname.Default))
}

// DeploymentFile implements api.DeploymentStore.
func (f *Filter) DeploymentFile(ctx context.Context, version uint64) (*api.DeploymentFile, error) {
	if err := f.requireVersion(ctx, appname.Deploy, version); err != nil {
		return nil, err
	}
	return f.source.DeploymentFile(ctx, version)
}

// Compare implements api.DeploymentStore. Version 0 is the newest of the other version's application.
func (f *Filter) Compare(ctx context.Context, before, after uint64) ([]string, error) {
	for _, version := range []uint64{cmp.Or(before, after), cmp.Or(after, before)} {
		if err := f.requireVersion(ctx, appname.View, version); err != nil {
			return nil, err
		}
	}
	return f.source.Compare(ctx, before, after)
}

// Restore implements api.DeploymentStore. For version 0, the source chooses among the caller's
// applications. Like every deployment, it passes grants.Store.Authorize.
func (f *Filter) Restore(ctx context.Context, version uint64, dryRun bool) (*api.DeployReply, error) {
	if version != 0 {
		if err := f.requireVersion(ctx, appname.Deploy, version); err != nil {
			return nil, err
		}
	}
	return f.source.Restore(ctx, version, dryRun)
}

// TestRoute implements api.Exchange.
func (f *Filter) TestRoute(ctx context.Context, r api.RouteRequest) (_ *api.RouteReply, err error) {
	switch {
	case visible(ctx).All:
	case r.Source != "": // validation starts adapters on the node
		err = api.Require(ctx, appname.Deploy, config.ApplicationIn(r.Name, []byte(r.Source)))
	default:
		if err = api.Require(ctx, appname.View, appname.Of(r.Location)); err == nil {
			_, err = f.source.Location(ctx, r.Location) // the test's own error would list all locations
		}
	}
	if err != nil {
		return nil, err
	}
	return f.source.TestRoute(ctx, r)
}
