package receive

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/pastevent"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// maxEdits ends the loop in which each delivery of a row causes its next edit.
	maxEdits = 3
	// maxRepeatedRows is how many consecutive rows may need a second delivery before that raises an alert.
	maxRepeatedRows = 10
	// maxEditedRows and maxReportedRows keep an editLog within the size of a checkpoint and of an alert.
	maxEditedRows   = 10_000
	maxReportedRows = 20
)

// editLog is the checkpoint of a location with after. It is saved only when a row needs an operator, and
// before after commits, so that a crash cannot hide that. Safe for concurrent use.
type editLog struct {
	env      sdk.Env
	warnings *warnings

	mu sync.Mutex
	// Edits counts the consecutive deliveries that left a row pending, by its hashed name.
	Edits map[uint64]int `json:"edits,omitempty"`
	// Changed has the rows that differed after delivery, without a version to explain it. Unconfirmed has
	// those for which after was repeated although it may have committed.
	Changed     rowReport `json:"changed,omitzero"`
	Unconfirmed rowReport `json:"unconfirmed,omitzero"`

	loaded, unsaved bool
	repeatedRows    int // see maxRepeatedRows
}

// rowReport names the latest rows of an alert. The log has all of them.
type rowReport struct {
	Rows []string  `json:"rows"`
	At   time.Time `json:"at"`
}

// alert returns the alert's text, if there are rows.
func (r *rowReport) alert(text string) string {
	if len(r.Rows) == 0 {
		return ""
	}
	return text + "; latest rows (the log has all): " + strings.Join(r.Rows, ", ")
}

// report adds a row to one of the log's reports.
func (l *editLog) report(to *rowReport, row string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !slices.Contains(to.Rows, row) {
		to.Rows = slices.Insert(to.Rows[:min(len(to.Rows), maxReportedRows-1)], 0, row)
	}
	to.At = time.Now()
	l.unsaved = true
}

// count adds to a row's edits. At maxEdits, its next read suspends it.
func (l *editLog) count(name string, edits int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if id := hashName(name); len(l.Edits) < maxEditedRows || l.Edits[id] > 0 {
		l.Edits[id] += edits
		l.unsaved = l.unsaved || edits == maxEdits
	}
}

// reset forgets a row that has at least this many edits, and reports whether it did.
func (l *editLog) reset(name string, edits int) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.Edits) == 0 || l.Edits[hashName(name)] < edits {
		return false
	}
	delete(l.Edits, hashName(name))
	l.unsaved = true
	return true
}

// settled forgets a row, and reports version columns that deliveries themselves seem to change.
func (l *editLog) settled(name string) {
	repeated := l.reset(name, 1)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.repeatedRows++
	if !repeated {
		l.repeatedRows = 0
		l.warnings.set("repeats", "")
	} else if l.repeatedRows == maxRepeatedRows {
		l.warnings.set("repeats", "every recent row changed during its delivery, and was delivered again; if a receiver or trigger writes to the rows, set version to other columns")
	}
}

// listed loads the log, forgets the rows that are no longer pending, and updates the alerts.
func (l *editLog) listed(ctx context.Context, items []sdk.Item, complete, versioned bool) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.loaded {
		if _, err := loadCheckpoint(ctx, l.env, l); err != nil {
			return fmt.Errorf("load the list of changed rows: %w", err)
		}
		l.loaded = true
	}
	if complete && len(l.Edits) > 0 {
		pending := map[uint64]bool{}
		for _, it := range items {
			pending[hashName(it.Key)] = true
		}
		maps.DeleteFunc(l.Edits, func(id uint64, _ int) bool { return !pending[id] })
	}
	if time.Since(l.Unconfirmed.At) > alertFor {
		l.Unconfirmed = rowReport{}
	}
	if versioned { // the alert's remedy has been applied
		l.Changed = rowReport{}
	}
	return l.saveLocked(ctx)
}

func (l *editLog) save(ctx context.Context) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.saveLocked(ctx)
}

// saveLocked holds the lock during the call, so that an older state cannot overwrite a newer one.
func (l *editLog) saveLocked(ctx context.Context) error {
	l.warnings.set("changed", l.Changed.alert("rows changed during delivery, and the changes were not sent; to send one to every port, make its row pending again, or resume it if it is suspended; "+
		"then, while no messages are in flight, set version to the columns that show an edit, or to the key if rows are never edited"))
	const unconfirmed = "after ran again because its commit was not confirmed; if an application had requeued a row in between, requeue it again"
	l.warnings.set("unconfirmed", l.Unconfirmed.alert(pastevent.Warning(l.Unconfirmed.At, unconfirmed)))
	if !l.unsaved {
		return nil
	}
	if err := saveCheckpoint(ctx, l.env, l, ""); err != nil {
		return fmt.Errorf("save the list of changed rows: %w", err)
	}
	l.unsaved = false
	return nil
}
