package files

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/fairlead-io/fairlead/sdk"
)

// TransferChecker is a [FileSystem] whose transfers need more than its other requests do, such as
// FTP's data connection.
//
// Deprecated: For Fairlead's own use.
type TransferChecker interface {
	// CheckTransfer returns an error if no file can be transferred, or [errors.ErrUnsupported] if it
	// cannot tell. It must not write anything.
	CheckTransfer(ctx context.Context, dir string) error
}

var _ sdk.ConnectionChecker = (*sink)(nil)

// CheckConnection implements [sdk.ConnectionChecker].
func (k *sink) CheckConnection(ctx context.Context) error {
	dir := Fixed(k.Directory)
	err := session(ctx, k.raw, true, func(on FileSystem) (bool, error) {
		if err := k.on(on).checkMounted(ctx); err != nil {
			return true, err
		}
		if _, err := statDirectory(ctx, on, dir); k.provesOutage(err) {
			return true, sdk.Disconnected(fmt.Errorf("check directory %s: %w%s", Text(dir), err, remedy(err)))
		}
		if c, ok := on.(TransferChecker); ok {
			return true, c.CheckTransfer(ctx, dir)
		}
		return true, nil
	})
	if sdk.IsBusy(err) {
		return errors.ErrUnsupported // uploads are using every connection
	}
	return err
}

// provesOutage interprets the result of inspecting the port's directory. A server's refusal proves
// nothing, because a drop box may accept uploads and deny everything else.
func (k *sink) provesOutage(err error) bool {
	switch {
	case err == nil:
		return false
	case !isRefusal(err), sdk.IsDisconnected(err):
		return true
	case errors.Is(err, fs.ErrNotExist):
		return k.Near && !k.Placement.CreateDirectories
	}
	return k.Near && !errors.Is(err, fs.ErrPermission)
}

// inDoubtAfter is inDoubt for an error whose cause is a failed request. The request was unanswered
// unless the server refused it.
func inDoubtAfter(cause, err error) error {
	if !isRefusal(cause) {
		err = sdk.Interrupted(err)
	}
	return inDoubt(err)
}
