package access

import (
	"context"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/internal/workbench"
)

// IsDevelopment implements api.Workbench.
func (f *Filter) IsDevelopment() bool { return f.source.IsDevelopment() }

// OpenWorkbench implements api.Workbench, with the same right as DeploymentFile.
func (f *Filter) OpenWorkbench(ctx context.Context, r apitypes.WorkbenchOpenRequest) (*apitypes.Workbench, error) {
	if err := api.Require(ctx, appname.Deploy, r.Draft.Application); err != nil {
		return nil, err
	}
	return f.source.OpenWorkbench(ctx, r)
}

// RunWorkbench implements api.Workbench. A run is recorded, because steps can decrypt and sign with the
// application's keys.
func (f *Filter) RunWorkbench(ctx context.Context, r apitypes.WorkbenchRunRequest) (*apitypes.WorkbenchRun, error) {
	if err := api.Require(ctx, appname.Deploy, r.Draft.Application); err != nil {
		return nil, err
	}
	kind, name := "location", r.Case.Location
	if name == "" {
		kind, name = "port", r.Case.Port
	}
	if both := r.Case.Location != "" && r.Case.Port != ""; both || !appname.Valid(name) {
		return nil, api.BadRequest("set either case.location or case.port to a name without the application's prefix")
	}
	name = appname.Qualify(r.Draft.Application, name)
	if err := f.audit.read(ctx, &pb.Subject{Kind: kind, Name: name}, kind+" "+name+", results in the workbench"); err != nil {
		return nil, err
	}
	return f.source.RunWorkbench(ctx, r)
}

// SaveWorkbench records nothing, because the deployment of the saved files has its own event.
func (f *Filter) SaveWorkbench(ctx context.Context, r apitypes.WorkbenchSaveRequest) (*apitypes.WorkbenchSaved, error) {
	if err := api.Require(ctx, appname.Deploy, r.Draft.Application); err != nil {
		return nil, err
	}
	return f.source.SaveWorkbench(ctx, r)
}

// MessageTestCase returns a message as a test case, with the rights and the events of Content.
func (f *Filter) MessageTestCase(ctx context.Context, id string) (*apitypes.TestCase, error) {
	return workbench.CaseOf(ctx, f, id)
}
