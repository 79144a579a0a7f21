package database

import (
	"context"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// maxReaderWait limits the wait for a transaction that has not written, because most never will.
const maxReaderWait = 5 * time.Minute

// transactionQueries select the open transactions of other sessions that can write to this database:
// an ID, the session, and whether it writes. A standby returns a NULL ID.
var transactionQueries = map[Driver]string{
	// Any account can read these columns. Autovacuum has no user, and a prepared transaction no process.
	Postgres: `SELECT l.virtualtransaction, coalesce('process ' || l.pid, 'see pg_prepared_xacts'),
			bool_or(l.locktype = 'transactionid' OR l.mode = 'RowExclusiveLock')::int
		FROM pg_locks l LEFT JOIN pg_stat_activity a ON a.pid = l.pid
		JOIN pg_database d ON d.oid = coalesce(a.datid, l.database) AND d.datname = current_database()
		WHERE l.pid IS NULL OR l.pid <> pg_backend_pid() AND a.usesysid IS NOT NULL AND a.application_name <> 'pg_dump'
		GROUP BY 1, 2 HAVING bool_or(l.locktype <> 'advisory')
		UNION ALL SELECT NULL, NULL, 0 WHERE pg_is_in_recovery()`,
	// trx_id can change with the first write. A statement that waits for a lock has already read the clock.
	// A session can write to any database, whatever its default is.
	MySQL: `SELECT CONCAT(p.id, '@', t.trx_started), CONCAT('connection ', p.id), t.trx_rows_modified + t.trx_lock_structs > 0
		FROM information_schema.innodb_trx t JOIN information_schema.processlist p ON p.id = t.trx_mysql_thread_id
		WHERE p.id <> CONNECTION_ID()`,
}

// Horizon tracks the transactions that can still commit rows behind those of a listing. It is not safe
// for concurrent use.
type Horizon struct {
	// Hidden is why some transactions are not waited for, with the remedy. It is empty if all are.
	Hidden string

	db    *DB
	query *Statement
	// byTable means that only the writers of the query's tables hold rows back.
	byTable bool
	asked   bool
	open    map[string]openTransaction
}

type openTransaction struct {
	session string
	writes  bool
	// elsewhere means that it has written only to other tables so far.
	elsewhere bool
	// since is the time of the first listing that waits for it, or zero once that wait has expired.
	since time.Time
}

// NewHorizon returns a horizon for the rows of a query.
func (db *DB) NewHorizon(query *Statement) *Horizon {
	return &Horizon{db: db, query: query, open: map[string]openTransaction{}}
}

// RemoveEnded must precede each listing. Its first call sets Hidden.
func (h *Horizon) RemoveEnded(ctx context.Context) error {
	if h.asked && len(h.open) == 0 {
		return nil
	}
	now, err := h.ask(ctx)
	if err != nil {
		return err
	}
	for id, tx := range h.open {
		switch current, open := now[id]; {
		case !open:
			delete(h.open, id)
		case !current.writes && time.Since(tx.since) > maxReaderWait:
			h.open[id] = openTransaction{}
		default:
			tx.elsewhere = current.elsewhere
			h.open[id] = tx
		}
	}
	return nil
}

// AddOpen must follow each listing that has new rows. cursor is the kind of the column that orders them.
func (h *Horizon) AddOpen(ctx context.Context, listed time.Time, cursor Kind) error {
	// PostgreSQL's now() is the start of the transaction, which can be long before its first write.
	isTime := cursor == Instant || cursor == Timestamp
	readersCount := isTime && h.db.Connection.Driver == Postgres
	h.byTable = (cursor == Integer || cursor == Decimal) && h.db.Connection.Driver == Postgres
	now, err := h.ask(ctx)
	for id, tx := range now {
		before, known := h.open[id]
		newWriter := tx.writes && before.since.IsZero()
		newReader := readersCount && !known
		if newWriter || newReader {
			tx.since = listed
			h.open[id] = tx
		} else if known {
			before.elsewhere = tx.elsewhere
			h.open[id] = before
		}
	}
	return err
}

// Oldest returns the session of the transaction that has held rows back the longest, if any.
func (h *Horizon) Oldest() (session string, since time.Time) {
	for _, tx := range h.open {
		if tx.since.IsZero() || tx.elsewhere {
			continue
		}
		if session == "" || tx.since.Before(since) {
			session = tx.session
			since = tx.since
		}
	}
	return session, since
}

// Holds reports whether the rows that were new in a listing must still wait.
func (h *Horizon) Holds(listed time.Time) bool {
	session, since := h.Oldest()
	return session != "" && !since.After(listed)
}

func (h *Horizon) ask(ctx context.Context) (map[string]openTransaction, error) {
	d := h.db.Connection.Driver
	if d == SQLServer {
		h.Hidden = "only cursor_type: rowversion waits for open transactions on SQL Server"
		return nil, nil
	}
	if d == MySQL {
		defer awaitInnoDBRefresh(h.db.Connection.Address)()
	}
	rows, err := h.db.selectRows(ctx, transactionQueries[d])
	if err != nil && h.db.IsTransient(err) {
		h.db.ResetAfter(err)
		return nil, sdk.Disconnected(h.db.Mark("list open transactions", err))
	}
	h.asked = true
	switch {
	case err == nil:
		h.Hidden = ""
	case d == MySQL: // an open session keeps the global privileges that it started with
		h.Hidden = "the account cannot list open transactions; grant it the PROCESS privilege, then stop and start the location's host"
	default:
		h.Hidden = "the account cannot list open transactions; let it read pg_locks and pg_stat_activity"
	}
	open := map[string]openTransaction{}
	for _, row := range rows {
		if row[0].Kind == Null {
			h.Hidden = "a standby does not show the primary's open transactions; connect to the primary, or use cursor_type: xid8"
			return nil, nil
		}
		if tx, known := h.open[row[0].Text]; known && tx.since.IsZero() {
			h.Hidden = "the cursor has stopped waiting for " + row[1].Text + ", whose transaction has only read so far; end that transaction"
		}
		open[row[0].Text] = openTransaction{session: row[1].Text, writes: row[2].Text == "1"}
	}
	if h.byTable {
		h.markOtherWriters(ctx, open)
	}
	return open, nil
}

// innoDBReaders maps a server's address to the mutex of awaitInnoDBRefresh.
var innoDBReaders sync.Map

// awaitInnoDBRefresh spaces this process's reads of innodb_trx, which the server refreshes only if
// nobody has read it for 100 ms. Call done after the read.
func awaitInnoDBRefresh(address string) (done func()) {
	entry, _ := innoDBReaders.LoadOrStore(address, new(sync.Mutex))
	mu := entry.(*sync.Mutex)
	mu.Lock()
	return func() { time.AfterFunc(110*time.Millisecond, mu.Unlock) }
}
