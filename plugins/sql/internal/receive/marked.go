package receive

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/semaphore"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

// marked is the source for a query with an after statement. The table itself records which rows
// are pending.
type marked struct {
	*table
	statement *database.Statement
	after     *database.RowChange
	// turnMu is held while a group is settled. waiting is held by a transaction that may wait for a lock.
	turnMu  sync.Mutex
	waiting *semaphore.Weighted
	// deletes means that after is an outbox's default, which cannot leave a row in the query.
	deletes bool

	mu        sync.Mutex
	filling   *group
	lastGroup int // the size of the latest group

	inspectView sync.Once // completes volatile before the first read
	edits       editLog
	// lostCommits maps the key of a row that is being settled to its lostCommit, if any.
	lostCommits sync.Map

	// settled means that a row was settled since the last listing.
	settled atomic.Bool
	// from is the key after which the last listing began, or nil. next is its last key if more rows
	// followed.
	from, next key
}

// List implements [sdk.PolledSource]. It lists all pending rows if they fit in max_rows. Otherwise
// it stays on a page while that makes progress, and then moves on, so that suspended rows cannot
// starve the rest. An ordered location always lists from the start.
func (m *marked) List(ctx context.Context) ([]sdk.Item, error) {
	m.notifications.start(ctx)
	if progress := m.settled.Swap(false); !m.env.Ordered && (!progress || m.next == nil) {
		m.from = m.next
	}
	items, more, err := m.selection().behind(m.from).list(ctx, m.p.MaxRows)
	if err == nil && len(items) == 0 && m.from != nil {
		m.from = nil
		items, more, err = m.selection().list(ctx, m.p.MaxRows)
	}
	if err = cmp.Or(err, m.checkKeyOrder(items)); err != nil {
		return nil, err
	}
	m.inspectView.Do(func() { m.volatile = append(m.volatile, m.db.ClockColumns(ctx, m.query.Table)...) })
	if m.next = nil; more {
		m.next = items[len(items)-1].Handle.(key)
	}
	items = slices.CompactFunc(items, func(a, b sdk.Item) bool { return a.Key == b.Key }) // Open reports them
	m.listed(items, m.from)
	complete := !more && m.from == nil
	if err := m.edits.listed(ctx, items, complete, m.p.sendsEdits()); err != nil {
		return nil, err
	}
	if !complete {
		return items, fmt.Errorf("%w: more than %d rows are pending, so they are delivered over several polls; check for suspended messages, or increase max_rows",
			sdk.ErrTruncatedInOrder, m.p.MaxRows)
	}
	return items, nil
}

// Open implements [sdk.PolledSource].
func (m *marked) Open(ctx context.Context, it sdk.Item) (*sdk.Content, error) {
	if !m.edits.reset(it.Key, maxEdits) { // the reset lets an operator resume it
		return m.table.Open(ctx, it)
	}
	reason := "changed during delivery, and either after would destroy the change or the changed columns are unknown"
	if m.p.sendsEdits() {
		reason = fmt.Sprintf("changed during every delivery (%d so far)", maxEdits)
	} else if m.p.OnChange == "suspend" {
		reason = "changed during delivery"
	}
	return nil, sdk.Permanent(fmt.Errorf("row %s %s; resume this message to send the current version to every port, even one that already has it, or discard it to run after; "+
		"to prevent this, set version to columns that only an edit changes", it.Key, reason))
}

// Examine implements [sdk.Examiner].
func (m *marked) Examine(ctx context.Context, x *sdk.Examination) error {
	if err := m.selection().examine(ctx, x); err != nil {
		return err
	}
	if err := m.db.CheckOrWarn(ctx, m.statement, x.Warn); err != nil {
		return m.db.Mark("prepare after", err)
	}
	x.Step("prepare after", "no errors found; not run")
	return m.examineVersion(ctx, x)
}
