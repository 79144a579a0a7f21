package files

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"path"

	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// testUploadName is the same for all messages, so at most one such file can remain in a directory.
	testUploadName = TemporaryPrefix + "00000000-0000-0000-0000-000000000000" + temporarySuffix
	maxTestUpload  = 1 << 20
)

// ErrNotStored is matched by a [Counted] error from a [Putter] if the server failed to store an upload,
// and its reply leaves open whether the file or the disk is the cause. A test upload then decides.
var ErrNotStored = errors.New("the server could not store the file")

var errNoSpace = errors.New("the server's disk is full or the user's quota is exhausted; free some space or raise the quota")

// NoSpace marks err as a refusal caused by a full disk or an exhausted quota. The endpoint pauses
// without using up attempts.
func NoSpace(err error) error {
	return Refused(sdk.Throttled(fmt.Errorf("%w: %w", err, errNoSpace), 0))
}

// explainNotStored turns [ErrNotStored] into an outage if the server cannot store other content either.
// It must run before the partial file is removed, which frees space. Unlike [NoSpace], the result
// lets the runtime blame a file that keeps failing while others arrive.
func (k *sink) explainNotStored(ctx context.Context, dir string, size int64, err error) error {
	testErr := k.testUpload(ctx, path.Join(dir, testUploadName), min(size, maxTestUpload))
	switch {
	case errors.Is(testErr, ErrNotStored):
		return sdk.Disconnected(fmt.Errorf("%w; a test upload failed too; check the server's free space and the user's quota", err))
	case sdk.IsDisconnected(testErr):
		return fmt.Errorf("%v; a test upload failed too: %w", err, testErr)
	}
	return err
}

// testUpload writes and removes a file. Its content is random, so that the server cannot compress it.
func (k *sink) testUpload(ctx context.Context, name string, size int64) error {
	unlock, err := k.newest.locks.Lock(ctx, name)
	if err != nil {
		return err
	}
	defer unlock()
	err = session(ctx, k.server, false, func(on FileSystem) (bool, error) {
		return true, put(ctx, on, name, io.LimitReader(rand.Reader, size), 0)
	})
	_ = k.server.Remove(ctx, name) // otherwise the next test overwrites it
	return err
}
