package files

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// Examine records in x, in order, the items from list that a source would pick up, and why the
// filter rejects the other files. prefix is the prefix of the items' context properties, such as
// "ftp". It returns the items.
//
// Call it only from [sdk.Examiner], because the filter remembers every rejection from then on.
func (f *Filter) Examine(ctx context.Context, x *sdk.Examination, prefix string, list func(context.Context) ([]sdk.Item, error)) ([]sdk.Item, error) {
	seen := map[string]bool{} // a directory may be listed twice
	f.onReject = func(name, reason string) {
		if !seen[name] {
			seen[name] = true
			x.Reject(name, reason)
		}
	}
	items, err := list(ctx)
	if err != nil {
		return nil, err
	}
	x.Step("list", fmt.Sprintf("%d of %d files would be picked up", len(items), len(items)+len(seen)))
	held := time.Duration(0)
	for _, item := range items {
		modified, _ := time.Parse(time.RFC3339Nano, item.Context[prefix+".modified"])
		x.Take(item.Context[prefix+".path"], item.Size, modified)
		held = max(held, item.StableFor)
	}
	if held > 0 {
		x.Warn("each file is picked up only after it has been unchanged for up to %v (stable_for, max_write_pause)", held)
	}
	return items, nil
}

// Skip reports an entry that is never picked up, such as one that is not a regular file.
func (f *Filter) Skip(name, reason string) { f.reject(name, ignored(reason)) }

// reject records a rejection, unless it is the zero value, and returns its text.
func (f *Filter) reject(name string, why rejection) string {
	if why.code == "" {
		return ""
	}
	f.rejected.add(name, why)
	if f.onReject != nil {
		f.onReject(name, why.text)
	}
	return why.text
}

// Fixed returns the part of a directory path that precedes the first element with a placeholder.
// That part is the same for every message.
//
// Deprecated: For Fairlead's own use.
func Fixed(directory sdk.Template) string {
	fixed, _, varies := strings.Cut(directory.String(), "{{")
	if varies {
		fixed = fixed[:strings.LastIndex(fixed, "/")+1]
	}
	return path.Clean(fixed)
}

// WriteTest writes a small file to the uploads directory, renames it into the final directory
// and removes it, if the operator requested a write test. The callbacks receive full paths. Both
// names are temporary names, which receive locations ignore.
//
// Deprecated: For Fairlead's own use.
func WriteTest(x *sdk.Examination, uploads, final string, write func(path string) error, rename func(from, to string) error, remove func(path string) error) error {
	if !x.WriteTest() {
		return nil
	}
	from, to := path.Join(uploads, AttemptName("write-test")), path.Join(final, AttemptName("write-test"))
	if err := write(from); err != nil {
		return fmt.Errorf("write test: write %s: %w", from, err)
	}
	if err := rename(from, to); err != nil {
		return errors.Join(fmt.Errorf("write test: rename %s to %s: %w", from, to, err), remove(from))
	}
	if err := remove(to); err != nil {
		x.Warn("cannot remove the write test file %s: %v", to, err)
	}
	x.Step("write test", fmt.Sprintf("wrote %s, renamed it to %s, removed it", from, to))
	return nil
}
