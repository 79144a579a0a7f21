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

// maxRejections limits the number of rejected names that a filter remembers per listing.
const maxRejections = 10_000

// rejections holds the names rejected since the last call to Omitted, with the reasons.
type rejections struct {
	mu    sync.Mutex
	names map[string]string
}

func (l *rejections) add(name, reason string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.names == nil {
		l.names = map[string]string{}
	}
	if len(l.names) < maxRejections {
		l.names[name] = reason
	}
}

// Omitted implements [sdk.Omitter] for sources that pass every name through the filter. It
// returns the files rejected since the last call.
func (f *Filter) Omitted() iter.Seq[sdk.Omission] {
	f.rejected.mu.Lock()
	names := f.rejected.names
	f.rejected.names = nil
	f.rejected.mu.Unlock()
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

// excludes reports whether the exclude property matches a file. Such files are ignored on
// purpose and are not reported.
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

// kind rewrites a rejection reason without per-file details, so that files can be grouped by
// reason. unwanted reports whether the settings reject the file permanently. It matches on the
// text of the reasons.
func (f *Filter) kind(name, reason string) (same string, unwanted bool) {
	base := f.folded(name)
	for _, suffix := range partialSuffixes {
		if whole, ok := strings.CutSuffix(base, suffix); ok && strings.Contains(reason, "being written") {
			// a.edi.part is wanted if a.edi would be.
			return "still being written, or abandoned by its writer (" + suffix + ")", !matches(f.pattern, whole)
		}
	}
	switch {
	case lacksDoneFile(reason):
		return fmt.Sprintf("waiting for the done file (done_file %q)", f.selection.DoneFile), false
	case strings.Contains(reason, "max_size is"):
		return fmt.Sprintf("larger than max_size (%d bytes)", f.selection.MaxSize), false
	case strings.Contains(reason, "min_age is"):
		return fmt.Sprintf("newer than min_age (%v) according to the server, or modification time unknown", f.selection.MinAge.D()), false
	case strings.HasPrefix(reason, "claimed under epoch"):
		// A former owner stops within its lease, so if this persists, the ledger was rolled back.
		return "claimed under a later epoch than the ledger's, which happens after a restore from backup; check the destination, then delete the file or restore its original name", false
	case reason == reasonStaleDone, reason == reasonRewriting:
		return reason, false
	case reason == reasonHidden:
		// The file may be a message that was hidden by accident, so it must not stay unnoticed.
		return reason, false
	case strings.Contains(reason, "cannot be read"), strings.HasPrefix(reason, "claimed under earlier settings"):
		return reason, false
	}
	return reason, true
}

var _ sdk.Omitter = (*source)(nil)

// Omitted implements [sdk.Omitter].
func (s *source) Omitted() iter.Seq[sdk.Omission] { return s.filter.Omitted() }
