package files

import (
	"fmt"
	"iter"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/sdk"
)

// maxRejections limits the number of rejected names that a filter remembers per listing.
const maxRejections = 10_000

// rejection is why a file is not picked up. The zero value accepts the file.
type rejection struct{ code, text string }

// ignored returns the rejection of an entry that is no message, or the zero value without a text.
func ignored(text string) rejection {
	if text == "" {
		return rejection{}
	}
	return rejection{reasons.Ignored, text}
}

// rejections holds the names rejected since the last call to Omitted, with the reasons.
type rejections struct {
	mu    sync.Mutex
	names map[string]rejection
}

func (l *rejections) add(name string, reason rejection) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.names == nil {
		l.names = map[string]rejection{}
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
			if !yield(f.omission(name, reason)) {
				return
			}
		}
	}
}

// excludes reports whether the exclude property matches a file. Such files are ignored on
// purpose and are not reported.
func (f *Filter) excludes(name string) bool {
	base := f.folded(name)
	return slices.ContainsFunc(f.selection.Exclude, func(pattern string) bool { return f.matches(pattern, base) })
}

// omission describes a rejection without the details of one file, so that files can be grouped by reason.
func (f *Filter) omission(name string, why rejection) sdk.Omission {
	o := sdk.Omission{Name: Text(name), Code: why.code, Reason: why.text}
	switch why.code {
	case reasons.Ignored, reasons.Unmatched:
		o.Unwanted = true
	case reasons.Incomplete:
		base := f.folded(name)
		o.Reason = "still being written, or abandoned by its writer (" + path.Ext(base) + ")"
		o.Unwanted = !f.matches(f.pattern, strings.TrimSuffix(base, path.Ext(base))) // a.edi.part is wanted if a.edi would be
	case reasons.NoDoneFile:
		o.Reason = fmt.Sprintf("waiting for the done file (done_file %q)", f.selection.DoneFile)
	case reasons.TooLarge:
		o.Reason = fmt.Sprintf("larger than max_size (%d bytes)", f.selection.MaxSize)
	case reasons.TooNew:
		o.Reason = fmt.Sprintf("newer than min_age (%v) according to the server, or modification time unknown", f.selection.MinAge.D())
	case reasons.Claimed:
		// A former owner stops within its lease, so if this persists, the ledger was rolled back.
		o.Reason = "claimed under a later epoch than the ledger's, which happens after a restore from backup; check the destination, then delete the file or restore its original name"
	}
	return o
}

var _ sdk.Omitter = (*source)(nil)

// Omitted implements [sdk.Omitter].
func (s *source) Omitted() iter.Seq[sdk.Omission] { return s.filter.Omitted() }
