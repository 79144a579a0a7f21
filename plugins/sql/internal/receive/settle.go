package receive

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// maxSettled limits the rows that one transaction locks.
	maxSettled = 64
	// maxWaiting limits the connections that wait for locked rows, so that others remain.
	maxWaiting = 2
	// gatherFor is how long a small group waits for the rest of its burst.
	gatherFor = 200 * time.Microsecond
)

// errAlone means that a row's group has failed, perhaps because of another row.
var errAlone = errors.New("settle the row alone")

var errEdited = errors.New("changed after it was read, so it stays pending")

// group is the rows that share a transaction. The caller that added the first one runs it, and closes doneCh.
type group struct {
	items   []sdk.Item
	results map[string]error
	err     error
	doneCh  chan struct{}
}

// Settle implements [sdk.PolledSource]. Concurrent calls share a transaction, which never waits for a
// locked row. If it fails, each row gets its own.
func (m *marked) Settle(ctx context.Context, it sdk.Item) error {
	if it.Handle.(key).hasNull() {
		return fmt.Errorf("after cannot match row %s, which has NULL in a key column; correct or delete the row", it.Key)
	}
	m.pages.exclude(it.Key)
	err := m.settle(ctx, it)
	switch {
	case errors.Is(err, errEdited):
		m.edits.count(it.Key, 1)
	case err == nil:
		m.edits.settled(it.Key)
		m.settled.Store(true)
	case !sdk.IsGone(err) && !errors.Is(err, sdk.ErrStillListed):
		// The SDK retries an untagged error and reports it. Busy would wait for the next poll silently.
		return fmt.Errorf("run after for row %s in %s: %w", it.Key, m.p.Target(), err)
	}
	m.lostCommits.Delete(it.Key)
	return err
}

// lostCommit is a transaction of after whose commit was not confirmed. A blind retry could mark a row
// that an application has requeued since.
type lostCommit struct {
	id string
	// result is the row's result if the transaction has committed.
	result error
	// unknown means that the server cannot tell.
	unknown bool
}

func (m *marked) settle(ctx context.Context, it sdk.Item) error {
	entry, _ := m.lostCommits.Load(it.Key)
	if lost, ok := entry.(lostCommit); ok && !lost.unknown {
		switch outcome, err := m.db.Outcome(ctx, lost.id); {
		case err != nil:
			return err
		case outcome == database.TxCommitted:
			return lost.result
		case outcome == database.TxInProgress:
			return database.ErrInDoubt
		case outcome != database.TxAborted:
			m.lostCommits.Store(it.Key, lostCommit{unknown: true})
			return sdk.Unanswered(database.ErrInDoubt)
		}
		m.lostCommits.Delete(it.Key)
	}
	if m.after.CanSkipWaiting() {
		if err := m.settleInGroup(ctx, it); !errors.Is(err, errAlone) {
			return err
		}
	}
	return m.settleAlone(ctx, it)
}

// settleInGroup adds a row to the group that is waiting for its turn, and returns the row's result.
func (m *marked) settleInGroup(ctx context.Context, it sdk.Item) error {
	m.mu.Lock()
	first := m.filling == nil || len(m.filling.items) >= min(maxSettled, maxLookupArgs/len(m.p.Key))
	if first {
		m.filling = &group{doneCh: make(chan struct{})}
	}
	g := m.filling
	g.items = append(g.items, it)
	m.mu.Unlock()
	if first {
		m.settleGroup(ctx, g)
	}
	<-g.doneCh // every transaction has a timeout
	if g.err != nil && !m.affectsAll(g.err) {
		return errAlone
	}
	return cmp.Or(g.err, g.results[it.Key])
}

func (m *marked) settleGroup(ctx context.Context, g *group) {
	defer close(g.doneCh)
	m.turnMu.Lock()
	defer m.turnMu.Unlock()
	m.mu.Lock()
	if len(g.items) < m.lastGroup/2 { // the runtime settles rows in bursts, so more are about to join
		m.mu.Unlock()
		time.Sleep(gatherFor)
		m.mu.Lock()
	}
	if m.filling == g {
		m.filling = nil
	}
	m.lastGroup = len(g.items)
	m.mu.Unlock()
	g.results, g.err = m.settleRows(ctx, g.items, false)
}

// affectsAll reports whether an error is independent of the rows.
func (m *marked) affectsAll(err error) bool {
	class := m.db.Classify(err)
	return class == database.Unavailable || class == database.Locked && m.p.Driver == database.SQLite || errors.Is(err, database.ErrInDoubt)
}

func (m *marked) settleAlone(ctx context.Context, it sdk.Item) error {
	if m.after.CanSkipWaiting() { // most rows of a failed group need not queue behind locked ones
		if results, err := m.settleRows(ctx, []sdk.Item{it}, false); err == nil {
			return results[it.Key]
		} else if m.affectsAll(err) {
			return err
		}
	}
	if err := m.waiting.Acquire(ctx, 1); err != nil {
		return fmt.Errorf("wait for other locked rows: %w", err)
	}
	defer m.waiting.Release(1)
	results, err := m.settleRows(ctx, []sdk.Item{it}, true)
	return cmp.Or(err, results[it.Key])
}

// settleRows runs after, in one transaction, for the rows that pass checkVersion. It
// returns the results that are not nil, by item key.
func (m *marked) settleRows(ctx context.Context, items []sdk.Item, wait bool) (results map[string]error, err error) {
	columns := "q.*"
	if !slices.ContainsFunc(items, func(it sdk.Item) bool { return it.Digest != 0 }) {
		columns = m.selection().columns(m.p.Key) // a discarded row may be unreadable
	}
	id, err := m.after.Transact(ctx, m.parameters(items), wait, func(ctx context.Context, tx *sql.Tx) error {
		rows, err := m.lookup(ctx, tx, items, columns, maxResult)
		if err != nil {
			return err
		}
		results = map[string]error{}
		var done []sdk.Item
		for _, it := range items {
			if err := m.checkVersion(it, rows[it.Key]); err != nil {
				results[it.Key] = sdk.Gone(fmt.Errorf("row %s %w", it.Key, err))
				continue
			}
			if _, repeated := m.lostCommits.Load(it.Key); repeated {
				m.env.Log.Warn("running after again, although it may have committed", "row", it.Key)
				m.edits.report(&m.edits.Unconfirmed, it.Key)
			}
			done = append(done, it)
		}
		if err := m.edits.save(ctx); err != nil {
			return err
		}
		return m.runAfter(ctx, tx, done, results)
	})
	if errors.Is(err, database.ErrInDoubt) {
		for _, it := range items {
			m.lostCommits.Store(it.Key, lostCommit{id: id, result: results[it.Key]})
		}
	}
	if err != nil {
		m.db.ResetAfter(err)
	}
	return results, err
}

// checkVersion returns nil if after may run for a row. Unless the settings say what an edit is, a
// difference may be a trigger's or a destination's write. It is then reported instead of sent, because
// an operator can still send a change, but cannot take back a duplicate.
func (m *marked) checkVersion(it sdk.Item, set database.Set) error {
	if len(set.Rows) == 0 {
		return errors.New("is no longer in the query's result")
	}
	changed := m.changedColumns(it, set)
	switch {
	case len(set.Rows) > 1 && it.Digest != 0: // the next read reports the repeated key
		return errEdited
	case len(changed) == 0:
		return nil
	case m.p.sendsEdits():
		return errEdited
	}
	m.env.Log.Warn("row changed during delivery, and the change was not sent", "row", it.Key, "columns", changed)
	m.edits.report(&m.edits.Changed, it.Key)
	if m.p.OnChange == "suspend" || slices.ContainsFunc(changed, m.statement.Destroys) {
		m.edits.count(it.Key, maxEdits)
		return errEdited
	}
	return nil
}

// runAfter also checks that the rows have left the query, because their keys then count as new.
func (m *marked) runAfter(ctx context.Context, tx *sql.Tx, items []sdk.Item, results map[string]error) error {
	if len(items) == 0 {
		return nil
	}
	matched, err := m.after.Apply(ctx, tx, m.parameters(items))
	switch {
	case err != nil:
		return err
	case matched > int64(len(items)):
		return fmt.Errorf("it matched %d rows and was rolled back; correct after or key so that it matches one", matched)
	case m.deletes && matched == int64(len(items)): // the count omits rows that a trigger or rule handles
		return nil
	}
	left, err := m.lookup(ctx, tx, items, m.selection().columns(m.p.Key), maxResult)
	switch {
	case len(left) == 0:
	case len(items) > 1:
		return errAmbiguous
	case matched == 0:
		return fmt.Errorf("it matched no row, but the query still returns row %s; correct the WHERE clause of after", items[0].Key)
	default:
		results[items[0].Key] = sdk.ErrStillListed
	}
	return err
}

func (m *marked) parameters(items []sdk.Item) []database.Row {
	rows := make([]database.Row, len(items))
	for i, k := range keysOf(items) {
		rows[i] = func(name string) database.Value { return k[slices.Index(m.p.Key, name)] }
	}
	return rows
}
