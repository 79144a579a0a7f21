package files

import (
	"context"
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/pastevent"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// maxRewrites allows for a server that updates the time when an upload ends.
	maxRewrites = 1
	// idleListings is the number of further listings after which an unchanged file's upload has ended.
	idleListings = 2
	// rewriteAlertFor is how long the alert outlasts the latest rewrite.
	rewriteAlertFor = time.Hour
)

// rewrites raises an alert for a file that is replaced before its wait is over. Its earlier
// versions are never delivered. Only listings use it, and they do not overlap.
type rewrites struct {
	warn func(text string)
	// property is the setting that shortens the wait.
	property string
	waiting  map[string]waitingFile // by name, as of the previous listing
	alerted  time.Time
}

type waitingFile struct {
	size            int64
	modified, since time.Time
	rewrites        int
	unchanged       int // listings in a row
	ready           bool
	// inherited means that this version was in the first listing, so its wait has started again.
	inherited bool
	// filling means that the file changed at its full size while a writer had it open.
	filling bool
}

// isReplacedBy reports whether a changed file is a new version rather than the same upload.
func (w waitingFile) isReplacedBy(l listed, wait time.Duration) bool {
	switch {
	case l.size < w.size: // an upload that continues never shrinks
		return true
	case l.size == w.size && w.unchanged >= idleListings:
		return true
	}
	return w.inherited && l.modified.Sub(w.modified) > wait+shortWait // by the server's clock, its wait was over
}

// isOpen reports whether a writer is known to have a file open.
func (s *source) isOpen(ctx context.Context, l listed) bool {
	if !s.Near { // a server may count the attempt as a download
		return false
	}
	file, err := s.server.Open(ctx, s.path(l), 0)
	if err == nil {
		_ = file.Close()
	}
	return sdk.IsBusy(err)
}

func (r *rewrites) observe(items []sdk.Item, now time.Time, isOpen func(listed) bool) {
	waiting := map[string]waitingFile{}
	for _, item := range items {
		if item.StableFor <= shortWait || item.Pending {
			continue
		}
		l := item.Handle.(listed)
		was, known := r.waiting[l.name]
		is := waitingFile{size: l.size, modified: l.modified, since: now, rewrites: was.rewrites, inherited: r.waiting == nil}
		switch {
		case known && l.size == was.size && !l.modified.After(was.modified):
			is.since = was.since
			is.inherited = was.inherited
			is.filling = was.filling
			is.unchanged = was.unchanged + 1
			is.ready = now.Sub(was.since) >= item.StableFor
		case !known, was.ready:
			is.rewrites = 0
		case l.size == was.size && (was.filling || isOpen(l)): // copy programs set the size first
			is.filling = true
		case was.isReplacedBy(l, item.StableFor):
			is.rewrites += maxRewrites + 1
		case l.size == was.size:
			is.rewrites++
		}
		if is.rewrites > max(was.rewrites, maxRewrites) {
			r.alert(now, fmt.Sprintf("%s was rewritten before it had been unchanged for %v, so an earlier version may not have been delivered; "+
				"the wait starts again whenever the location restarts; "+
				"unless this was one upload, have the writer use unique names, or set %s to 2s if it never pauses", Text(l.name), item.StableFor, r.property))
		}
		waiting[l.name] = is
	}
	r.waiting = waiting
	if !r.alerted.IsZero() && now.Sub(r.alerted) > rewriteAlertFor {
		r.alerted = time.Time{}
		r.warn("")
	}
}

func (r *rewrites) alert(now time.Time, text string) {
	r.alerted = now
	r.warn(pastevent.Warning(now, text))
}
