package access

import (
	"context"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// PreviewErase implements api.Eraser.
func (f *Filter) PreviewErase(ctx context.Context, r apitypes.EraseRequest) (*apitypes.ErasePreview, error) {
	if err := narrow(ctx, appname.Deploy, &r.Filter); err != nil {
		return nil, err
	}
	return f.source.PreviewErase(ctx, r)
}

// EraseMessages implements api.Eraser.
func (f *Filter) EraseMessages(ctx context.Context, r apitypes.EraseRequest) (*apitypes.EraseReply, error) {
	if err := narrow(ctx, appname.Deploy, &r.Filter); err != nil {
		return nil, err
	}
	return f.source.EraseMessages(ctx, r)
}
