package objects

import (
	"context"

	"github.com/fairlead-io/fairlead/sdk"
)

func WatchPermissions(ctx context.Context, k sdk.Sink, warn func(string)) {
	k.(*sink).watchPermissions(ctx, warn)
}
