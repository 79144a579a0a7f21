package objects

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// ping lists an empty prefix. Unlike a response to HEAD, an error then names its cause.
func (k *sink) ping(ctx context.Context) error {
	return k.store.List(ctx, markerPrefix(files.Fixed(k.Directory), "check"), func(Object) {})
}

func (k *sink) CheckConnection(ctx context.Context) error {
	if err := k.ping(ctx); !errors.Is(err, fs.ErrPermission) {
		return err
	}
	return nil // the permissions may cover only the messages' own directories
}

// checkBucket keeps a port's first write from creating a bucket whose name is mistyped.
func (k *sink) checkBucket(ctx context.Context) error {
	if !k.service.CreatesBuckets || k.bucketChecked.Load() {
		return nil
	}
	if err := outage(k.ping(ctx)); sdk.IsDisconnected(err) {
		return fmt.Errorf("check the bucket: %w", err)
	}
	k.bucketChecked.Store(true)
	return nil
}

func (k *sink) Examine(ctx context.Context, x *sdk.Examination) error {
	dir := files.Fixed(k.Directory)
	if err := k.ping(ctx); err != nil {
		return k.explain(fmt.Errorf("list %s: %w", dir, err))
	}
	x.Step("connect and log in", "listed "+dir)
	switch missing, err := k.missingPermissions(ctx); {
	case err != nil:
		x.Warn("cannot check the permissions: %v", err)
	case k.preventsSending(missing) && !x.WriteTest(): // the write test reports the server's own error
		return errors.New(k.describeMissing(missing))
	case len(missing) > 0:
		x.Warn("%s", k.describeMissing(missing))
	}
	if !x.WriteTest() {
		x.Step("write", "not tried; only --write-test proves that the port may write")
		return nil
	}
	key := keyOf(dir, files.AttemptName("write-test"))
	if err := k.store.Put(ctx, Write{Key: key}, []byte("first\n")); err != nil {
		return k.explain(fmt.Errorf("write test: write %s: %w", key, err))
	}
	err := k.testConditions(ctx, x, key)
	if err := k.store.Delete(ctx, key, ""); ignoreMissing(err) != nil {
		x.Warn("cannot remove the write test object %s: %v", key, err)
	}
	if err != nil {
		return k.explain(fmt.Errorf("write test: %w", err))
	}
	x.Step("write test", "wrote and replaced "+key+"; the server enforces conditions")
	return nil
}

// testConditions replaces an object, and then makes writes that the server must refuse.
func (k *sink) testConditions(ctx context.Context, x *sdk.Examination, key string) error {
	old, err := k.store.Stat(ctx, key)
	if err != nil {
		return fmt.Errorf("check %s: %w", key, err)
	}
	create, replace := Write{Key: key}, Write{Key: key, Replaces: old.ETag}
	if err := k.testUpload(ctx, replace); err != nil {
		return fmt.Errorf("replace %s: %w", key, err)
	}
	var ignored []string
	for _, test := range []struct {
		name string
		err  error
	}{
		{"If-None-Match on writes", k.store.Put(ctx, create, []byte("third\n"))},
		{"If-Match on writes", k.store.Put(ctx, replace, []byte("third\n"))},
		{"If-None-Match on multipart uploads", k.testUpload(ctx, create)},
		{"If-Match on multipart uploads", k.testUpload(ctx, replace)},
	} {
		switch {
		case test.err == nil:
			ignored = append(ignored, test.name)
		case errors.Is(test.err, fs.ErrPermission):
			x.Warn("cannot test %s: %v", test.name, test.err)
		case !errors.Is(test.err, ErrConflict):
			return fmt.Errorf("%s: %w", test.name, test.err)
		}
	}
	if len(ignored) > 0 {
		return fmt.Errorf("the server ignores conditions (%s), so objects can be overwritten unread; upgrade the server, or never reuse a name", strings.Join(ignored, ", "))
	}
	return nil
}

// testUpload stages an object and publishes it as a new owner would.
func (k *sink) testUpload(ctx context.Context, w Write) error {
	m := &sdk.Message{ID: uuid.NewString(), Parts: []sdk.MessagePart{sdk.InlinePart("", "", []byte("second\n"))}}
	r := &receipt{Delivery: m.ID}
	if _, err := k.upload(ctx, r, w, m); err != nil {
		return err
	}
	found, parts, err := k.inspect(ctx, r, "")
	if err == nil && found != pending {
		err = errors.New("the server does not list an incomplete upload or its parts, which a port needs after a failover")
	}
	if err == nil {
		err = k.store.Complete(ctx, r.Upload, w, parts)
	}
	if err != nil {
		k.abandon(ctx, r)
		return err
	}
	return k.unmark(ctx, r)
}
