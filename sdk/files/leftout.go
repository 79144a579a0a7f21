package files

import (
	"fmt"
	"iter"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/fairlead-io/fairlead/sdk"
)

// leftOutMax bounds the names that a filter remembers of one listing.
const leftOutMax = 10_000

// leftOut are the names that the filter has rejected since they were asked for, with why.
type leftOut struct {
	mu    sync.Mutex
	names map[string]string
}

func (l *leftOut) add(name, reason string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.names == nil {
		l.names = map[string]string{}
	}
	if len(l.names) < leftOutMax {
		l.names[name] = reason
	}
}

// Omitted is the method of [sdk.Omitter] for sources that ask the filter about each name:
// what it has rejected since the last call.
func (f *Filter) Omitted() iter.Seq[sdk.Omission] {
	f.left.mu.Lock()
	names := f.left.names
	f.left.names = nil
	f.left.mu.Unlock()
	return func(yield func(sdk.Omission) bool) {
		for name, reason := range maps.All(names) {
			if f.excludes(name) {
				continue
			}
			reason, unwanted := f.kind(name, reason)
			if !yield(sdk.Omission{Name: Text(name), Reason: reason, Unwanted: unwanted}) {
				return
			}
		}
	}
}

// excludes reports whether the settings name a file as one that is not meant: there is
// nothing to be told of it.
func (f *Filter) excludes(name string) bool {
	base := f.folded(name)
	return slices.ContainsFunc(f.exclude, func(pattern string) bool { return matches(pattern, base) })
}

func (f *Filter) folded(name string) string {
	if base := path.Base(name); !f.selection.IgnoreCase {
		return base
	}
	return strings.ToLower(path.Base(name))
}

// kind says why a file is left out in words that are the same for all files with that
// reason, and whether the settings do not want it at all.
func (f *Filter) kind(name, reason string) (same string, unwanted bool) {
	base := f.folded(name)
	for _, suffix := range underWay {
		if whole, ok := strings.CutSuffix(base, suffix); ok && strings.Contains(reason, "being written") {
			// Who writes a.edi.part means a.edi.
			return "still being written, or given up by its writer (" + suffix + ")", !matches(f.pattern, whole)
		}
	}
	switch {
	case strings.HasPrefix(reason, "done_file") && strings.HasSuffix(reason, "is not there"):
		return fmt.Sprintf("the done file (done_file %q) is not there", f.selection.DoneFile), false
	case strings.Contains(reason, "max_size is"):
		return fmt.Sprintf("larger than max_size, %d bytes", f.selection.MaxSize), false
	case strings.Contains(reason, "min_age is"):
		return fmt.Sprintf("written less than min_age (%v) ago by the server's time, or at an unknown time", f.selection.MinAge.D()), false
	case strings.HasPrefix(reason, "it is claimed under epoch"):
		// A former owner stops within its lease. If this lasts, the ledger has gone back in time.
		return "claimed under a later epoch than the ledger knows, which happens after restoring older data: " +
			"check the destination, then delete the file or give it its original name", false
	case strings.Contains(reason, "cannot be read"), strings.HasPrefix(reason, "claimed under earlier settings"):
		return reason, false
	}
	return reason, true
}

var _ sdk.Omitter = (*source)(nil)

// Omitted implements [sdk.Omitter].
func (s *source) Omitted() iter.Seq[sdk.Omission] { return s.filter.Omitted() }
