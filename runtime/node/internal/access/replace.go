package access

import (
	"context"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// ReplaceMessage implements api.Replacer. The source checks the right to deploy.
func (f *Filter) ReplaceMessage(ctx context.Context, id string, r apitypes.ReplaceRequest) (*apitypes.ReplaceReply, error) {
	return f.source.ReplaceMessage(ctx, id, r)
}

// CheckReplace implements api.Replacer. The source checks the right to deploy.
func (f *Filter) CheckReplace(ctx context.Context, id string) (refusal string, err error) {
	return f.source.CheckReplace(ctx, id)
}
