package access

import (
	"context"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// ListBatches implements api.BatchManager.
func (f *Filter) ListBatches(ctx context.Context, port string) (*apitypes.BatchList, error) {
	if err := api.Require(ctx, appname.View, appname.Of(port)); port != "" && err != nil {
		return nil, err
	}
	return f.source.BatchesIn(ctx, visible(ctx), port)
}

// CloseBatches implements api.BatchManager.
func (f *Filter) CloseBatches(ctx context.Context, port string, r apitypes.BatchClose) (*apitypes.BatchList, error) {
	if err := api.Require(ctx, appname.Operate, appname.Of(port)); err != nil {
		return nil, err
	}
	return f.source.CloseBatches(ctx, port, r)
}
