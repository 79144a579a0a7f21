package intake

import (
	"cmp"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// strayGrace allows for the done file of an upload that only looks old because its time was preserved.
	strayGrace = 15 * time.Second
	// staleDoneGrace allows for a writer that is about to write the done file again.
	staleDoneGrace = 45 * time.Second
)

// isLate reports whether an item is unlikely to move without an operator, and should therefore raise
// an alert before attention_after.
func (l *backlog) isLate(i *backlogItem) bool {
	waited := l.now().Sub(i.since)
	switch i.why.Code {
	case reasons.NoSpace, reasons.NotRedelivered:
		return true
	case reasons.BehindStray:
		return waited >= strayGrace
	case reasons.StaleDone: // a kept file is listed, but cannot be opened
		return waited >= staleDoneGrace
	}
	return i.isUnreadable()
}

// isGroupLate is isLate for entries that the adapter does not list.
func (l *backlog) isGroupLate(g *adapterpb.LeftOut_Group) bool {
	now := l.now()
	// The group's own time includes the upload.
	waited := min(now.Sub(time.UnixMilli(g.GetSinceMs())), now.Sub(l.staleDoneSince))
	return isStaleDone(g) && waited >= staleDoneGrace
}

func isStaleDone(g *adapterpb.LeftOut_Group) bool { return g.GetCode() == reasons.StaleDone }

func (l *backlog) noteStaleDone() {
	if slices.ContainsFunc(l.reported, isStaleDone) {
		l.staleDoneSince = cmp.Or(l.staleDoneSince, l.now())
	} else {
		l.staleDoneSince = time.Time{}
	}
}
