package objects

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

var errUnconditionalDelete = errors.New("the server ignores conditions (If-Match on deletes), so an object that is replaced " +
	"just before its delete is lost; have senders use unique names, or set after_delivery: keep")

func (s source) Examine(ctx context.Context, x *sdk.Examination) error {
	if err := s.fileSource.Examine(ctx, x); err != nil {
		return err
	}
	items, err := s.List(ctx)
	if err != nil {
		return err
	}
	if err := s.examineReading(ctx, x, items); err != nil {
		return err
	}
	if !x.WriteTest() && !s.tree.objectsStay {
		x.Step("remove", "not checked; --write-test checks the permission to delete")
	}
	if !x.WriteTest() || s.tree.objectsStay { // Open compares the ETag itself, so only deletes rely on the server
		return nil
	}
	return s.writeTest(ctx, x)
}

// examineReading fails if the credentials may list objects, but not read them.
func (s source) examineReading(ctx context.Context, x *sdk.Examination, items []sdk.Item) error {
	const maxTried = 10
	if len(items) == 0 {
		x.Step("read", "not checked, because no object is waiting")
		return nil
	}
	var key string
	var err error
	for i, item := range items[:min(len(items), maxTried)] {
		key = keyOf(s.directory, item.Context[s.protocol+".path"])
		if err = s.tryReading(ctx, key); err != nil && i == 0 {
			x.Warn("%s cannot be read: %v", key, err)
		}
		if !isDenied(err) {
			return nil
		}
	}
	// Single objects may have another owner or encryption key. A missing one has neither.
	if isDenied(s.tryReading(ctx, keyOf(s.directory, files.AttemptName("read-test")))) {
		return fmt.Errorf("read %s: %w", key, err)
	}
	return nil
}

func (s source) tryReading(ctx context.Context, key string) error {
	body, err := s.tree.Open(ctx, key, 0)
	if err == nil {
		_ = body.Close()
	}
	return ignoreMissing(err)
}

func (s source) writeTest(ctx context.Context, x *sdk.Examination) error {
	store, key := s.tree.store, keyOf(s.directory, files.AttemptName("write-test"))
	switch err := store.Put(ctx, Write{Key: key}, []byte("first\n")); {
	case errors.Is(err, fs.ErrPermission): // a location that deletes does not need to write
		x.Warn("cannot test whether the server enforces conditions: write %s: %v; repeat the test with credentials that may write", key, err)
		return nil
	case err != nil:
		return fmt.Errorf("write test: write %s: %w", key, err)
	}
	err := testDelete(ctx, store, key)
	if err := store.Delete(ctx, key, ""); ignoreMissing(err) != nil {
		x.Warn("cannot remove the write test object %s: %v", key, err)
	}
	if errors.Is(err, errUnconditionalDelete) {
		x.Warn("%v", err)
		return nil
	}
	if err != nil {
		return fmt.Errorf("write test: %w", err)
	}
	x.Step("write test", "wrote and deleted "+key+"; the server enforces conditions on deletes")
	return nil
}

// testDelete deletes an object, and checks that the same request spares its successor.
func testDelete(ctx context.Context, store Store, key string) error {
	old, err := store.Stat(ctx, key)
	if err != nil {
		return fmt.Errorf("check %s: %w", key, err)
	}
	if err := store.Delete(ctx, key, old.ETag); err != nil {
		return fmt.Errorf("delete %s: %w", key, err)
	}
	if err := store.Put(ctx, Write{Key: key}, []byte("second\n")); err != nil {
		return fmt.Errorf("write %s: %w", key, err)
	}
	switch err := store.Delete(ctx, key, old.ETag); {
	case err == nil:
		return errUnconditionalDelete
	case !errors.Is(err, ErrConflict):
		return fmt.Errorf("delete %s: %w", key, err)
	}
	return nil
}
