package access

import (
	"context"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// ListMutes implements api.MuteLister.
func (f *Filter) ListMutes(ctx context.Context) (*apitypes.MuteList, error) {
	all, err := f.source.ListMutes(ctx)
	if err != nil {
		return nil, err
	}
	own := visible(ctx)
	isOwn := func(m apitypes.Mute) bool {
		return own.Has(alerts.MuteTarget{Kind: m.Kind, Name: m.Name}.Application())
	}
	return &apitypes.MuteList{Mutes: only(all.Mutes, isOwn)}, nil
}
