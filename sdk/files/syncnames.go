package files

import (
	"context"
	"errors"
	"fmt"

	"github.com/fairlead-io/fairlead/sdk"
)

// confirmRename makes the final name of a published file durable. Otherwise a power cut at the
// server could return the file to its temporary name, after its source has deleted it.
func (k *sink) confirmRename(ctx context.Context, s *staged) (sdk.Publication, error) {
	if err := k.syncRename(ctx, s.Directory); err != nil {
		k.setLeftovers(s.id, true)
		return sdk.Publication{}, inDoubtAfter(err, fmt.Errorf("sync directory %s after the rename: %v", Text(s.Directory), err))
	}
	return sdk.Publication{Arrival: sdk.Arrived}, nil
}

// syncRename makes a rename by this attempt durable, unless the server's Rename has done that.
func (k *sink) syncRename(ctx context.Context, dir string) error {
	if !k.SyncsAfterRename {
		return nil
	}
	return k.syncNames(ctx, dir)
}

// syncNames makes all earlier renames in a directory durable, if the server can.
func (k *sink) syncNames(ctx context.Context, dir string) error {
	err := syncDirectory(ctx, k.server, dir)
	if !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	k.noSync.Do(func() {
		k.env.Log.Warn("the server cannot sync the directory; if the server loses power, the last delivered files may return to their temporary names",
			"directory", Text(dir), "error", err)
	})
	return nil
}
