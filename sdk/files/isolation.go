package files

import (
	"context"
	"errors"
	"io/fs"

	"github.com/fairlead-io/fairlead/sdk"
)

// portWideError marks a refusal that does not depend on the message's directory.
type portWideError struct{ error }

func (e portWideError) Unwrap() error { return e.error }

// isolated marks the refusal of a path that comes from the message. It keeps only the text, so that
// the error loses the mark of an outage.
func isolated(err error) error { return Counted(Refused(sdk.NotSent(errors.New(err.Error())))) }

// hasOwnDirectories reports whether a message's properties choose its directory. A date does not
// count, because all current messages share it.
func (k *sink) hasOwnDirectories() bool {
	return len(k.Directory.Properties()) > 0 || KeepsSubfolders(k.Name)
}

// isolate turns an outage into a failure of one message, if only that message's directory is at
// fault. The fixed part of the directory must be available.
func (k *sink) isolate(ctx context.Context, at place, err error) error {
	outage := sdk.IsDisconnected(err) && !sdk.IsThrottled(err)
	refused := outage && isRefusal(err) && !isInDoubt(err)
	if !refused || !k.hasOwnDirectories() || at.Directory == k.Directory.String() {
		return err
	}
	if _, ok := errors.AsType[portWideError](err); ok {
		return err
	}
	if !errors.Is(err, fs.ErrPermission) && !k.isUnusable(ctx, at.Directory) {
		return err
	}
	if checkReachable(ctx, k.server, Fixed(k.Directory), k.Marker) != nil {
		return err
	}
	return isolated(err)
}

// wasRemoved reports whether a denial is about a directory that the port has created, and that is
// gone. An FTP server may answer the same for a missing directory as for a forbidden one.
func (k *sink) wasRemoved(ctx context.Context, dir string, err error) bool {
	if !errors.Is(err, fs.ErrPermission) || !k.Placement.CreateDirectories || k.Placement.WriteOnly || !k.hasOwnDirectories() {
		return false
	}
	_, err = statDirectory(ctx, k.server, dir)
	return errors.Is(err, fs.ErrNotExist)
}

// isUnusable reports whether the server says that dir is missing, invalid or not a directory.
func (k *sink) isUnusable(ctx context.Context, dir string) bool {
	_, err := statDirectory(ctx, k.server, dir)
	if errors.Is(err, fs.ErrNotExist) {
		return !k.Placement.CreateDirectories // creating it may have failed on a full or read-only disk
	}
	return isRefusal(err) && !sdk.IsDisconnected(err)
}

// inTemporaryDirectory marks the error of writing a temporary file, if all messages write theirs
// to the same directory.
func (k *sink) inTemporaryDirectory(err error) error {
	if err == nil || k.TemporaryDirectory == "" {
		return err
	}
	return portWideError{err}
}
