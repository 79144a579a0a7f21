//go:build linux

package tables

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"
)

// table is a table with its location, its application and its history.
type table struct {
	*database
	history
	name    string
	mode    mode
	ordered bool
	writers []*writer
	counter atomic.Int64
	// twin is the second location on this table, whose twinOf is this name.
	twin   *table
	twinOf string
	// changeAlerts has the alerts so far about changes that were not sent.
	changeAlerts []string
	// stayAlerts has those about delivered rows that are still pending.
	stayAlerts []string
}

// writer is one connection of the application. Writers do not share rows.
type writer struct {
	tb  *table
	rng *rand.Rand
	// slow: it keeps its transactions open while the other writer commits.
	slow bool
	// rows has the latest version of each row.
	rows []version
}

// work makes one round's changes. Its pauses are part of the workload: they spread the changes
// over several polls.
func (w *writer) work(ctx context.Context) error {
	changes := 12
	if w.slow {
		changes = 2
	}
	for range changes {
		time.Sleep(w.upTo(400 * time.Millisecond))
		if err := w.transact(ctx); err != nil && !isDeadlock(err) {
			return fmt.Errorf("change %s: %w", w.tb.name, err)
		}
	}
	return nil
}

func (w *writer) upTo(d time.Duration) time.Duration { return time.Duration(w.rng.Int64N(int64(d))) }

// choose returns the next change and the index of its row. It prefers rows that may be in flight.
func (w *writer) choose() (c change, row int) {
	c.op = []operation{insert, insert, insert, edit, edit, edit, reset, reset, remove}[w.rng.IntN(9)]
	if row = len(w.rows); c.op == insert || row == 0 {
		c.op, c.to = insert, version{id: 2*row + 1, edit: 1}
		if w.slow {
			c.to.id++
		}
		return c, row
	}
	row -= 1 + w.rng.IntN(min(row, 5))
	c.from, c.to = w.rows[row], w.rows[row]
	if c.op == reset && w.tb.mode.isCursor() {
		c.op = edit // the cursor column is part of the content
	}
	if c.op != reset {
		c.to.edit++
	}
	return c, row
}

func (w *writer) transact(ctx context.Context) error {
	c, row := w.choose()
	var skew time.Duration
	if w.tb.mode == timeCursor && w.rng.IntN(12) == 0 {
		skew = w.upTo(6*time.Second) - 3*time.Second
	}
	w.tb.failover.RLock()
	defer w.tb.failover.RUnlock()
	tx, err := w.tb.db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer tx.Rollback()
	stamped := time.Now()
	var twinPending int64
	if w.tb.twin != nil {
		result, err := tx.Exec(fmt.Sprintf("UPDATE %s SET status2 = 'new' WHERE id = %d AND status2 = 'new'", w.tb.name, c.to.id))
		if err != nil {
			return err
		}
		twinPending, _ = result.RowsAffected()
	}
	if c.wasPending, err = w.tb.apply(tx, c, w.tb.stamp(skew)); err != nil {
		return err
	}
	written := time.Now()
	if w.slow {
		time.Sleep(w.upTo(4 * commitDelay))
	}
	if w.tb.mode.isCursor() && c.op != remove && skew == 0 {
		c.began, c.written, c.committing = stamped, written, time.Now()
	}
	if err := tx.Commit(); err != nil {
		return err
	}
	c.at = time.Now()
	c.late = skew < 0 || (w.tb.mode == timeCursor || w.tb.mode == numberCursor) && written.Sub(stamped) >= commitDelay
	w.tb.committed(c)
	if w.tb.twin != nil {
		c.wasPending = twinPending > 0
		w.tb.twin.committed(c)
	}
	if row == len(w.rows) {
		w.rows = append(w.rows, c.to)
	}
	w.rows[row] = c.to
	return nil
}

// apply runs the statements of a change, and reports whether the row was still pending.
func (tb *table) apply(tx *sql.Tx, c change, stamp string) (wasPending bool, err error) {
	matches := func(statement string) bool {
		var result sql.Result
		var n int64
		if err == nil {
			result, err = tx.Exec(statement)
		}
		if err == nil {
			n, err = result.RowsAffected()
		}
		return n > 0
	}
	const ifPending = " AND status = 'new'"
	if c.op == remove {
		statement := fmt.Sprintf("DELETE FROM %s WHERE id = %d", tb.name, c.to.id)
		if wasPending = matches(statement + ifPending); !wasPending {
			matches(statement)
		}
		return wasPending, err
	}
	update := fmt.Sprintf("UPDATE %s SET aggregateid = '%v', payload = '%[2]v', status = 'new', status2 = 'new', changed = %s WHERE id = %d", tb.name, c.to, stamp, c.to.id)
	wasPending = c.op != insert && matches(update+ifPending)
	if c.op == insert || !wasPending && !matches(update) {
		matches(fmt.Sprintf("INSERT INTO %s (id, aggregateid, payload, status, changed) VALUES (%d, '%v', '%[3]v', 'new', %s)", tb.name, c.to.id, c.to, stamp))
	}
	return wasPending, err
}

// isDeadlock reports whether the server has rolled a transaction back to end a deadlock.
func isDeadlock(err error) bool {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code == "40P01"
	}
	e, ok := errors.AsType[*mysql.MySQLError](err)
	return ok && e.Number == 1213
}
