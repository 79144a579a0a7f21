package access

import (
	"context"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// AdapterVersions implements api.AdapterVersionLister. All applications share the binaries, but a
// caller learns only which of its own use them.
func (f *Filter) AdapterVersions(ctx context.Context) ([]apitypes.AdapterVersion, error) {
	all, err := f.source.AdapterVersions(ctx)
	for i := range all {
		all[i].UsedBy = only(all[i].UsedBy, visible(ctx).Has)
	}
	return all, err
}
