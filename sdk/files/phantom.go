package files

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"

	"github.com/fairlead-io/fairlead/sdk"
)

// errPhantom reports an entry that may not exist. A server in front of an object store may describe
// every missing name as an empty file or directory.
var errPhantom = fmt.Errorf("the server reports that every name exists: %w", fs.ErrNotExist)

// statFinal is Stat for a final name. An empty entry counts as missing if the server gives the same
// answer for a name that was never written.
func (k *sink) statFinal(ctx context.Context, name string) (fs.FileInfo, error) {
	info, err := k.server.Stat(ctx, name)
	if err != nil || info.Size() != 0 || k.Near {
		return info, err
	}
	unused, err := k.server.Stat(ctx, path.Join(path.Dir(name), AttemptName("unused")))
	switch {
	case isRefusal(err) && !sdk.IsDisconnected(err):
		return info, nil
	case err != nil:
		return nil, err
	case unused.IsDir() == info.IsDir():
		return nil, errPhantom
	}
	return info, nil
}

// explainPhantom returns the error for a name that only seems to be taken, or nil.
func (k *sink) explainPhantom(ctx context.Context, name string) error {
	if _, err := k.statFinal(ctx, name); !errors.Is(err, errPhantom) {
		return nil
	}
	err := errors.New("cannot rename or append on this server, which reports that every name exists; set direct_upload: true and if_exists: replace")
	return sdk.Disconnected(portWideError{Refused(err)})
}
