// Package database is the part of the sql adapter that both sides share: connection properties,
// thin dialects, named parameters, values and their encodings, and error classes.
//
// Values are always bound, and never pass through a type that could round them. Every transaction has
// a lock timeout. Callers decide what to run and what an error means for a message.
package database

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// Driver is a database product.
type Driver string

// Values of the driver property.
const (
	Postgres  Driver = "postgres"
	MySQL     Driver = "mysql"
	SQLServer Driver = "sqlserver"
	SQLite    Driver = "sqlite"
)

// dialect holds everything that differs between products.
type dialect struct {
	connector func(context.Context, Connection) (driver.Connector, error)
	syntax    syntax
	// kinds maps the driver's type names to kinds. Other types follow their Go value.
	kinds map[string]Kind
	// classify recognizes the errors that the server reports.
	classify func(error) (Class, bool)
	version  string
}

var dialects = map[Driver]*dialect{Postgres: &postgres, MySQL: &mySQL, SQLServer: &sqlServer, SQLite: &sqlite}

// Quote quotes an identifier.
func (d Driver) Quote(name string) string {
	switch d {
	case MySQL, SQLite: // SQLite can take an unknown name in double quotes for a string
		return "`" + strings.ReplaceAll(name, "`", "``") + "`"
	case SQLServer:
		return "[" + strings.ReplaceAll(name, "]", "]]") + "]"
	}
	return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
}

// QuoteTable quotes a table name, which may include a schema.
func (d Driver) QuoteTable(name string) string {
	parts := strings.Split(name, ".")
	for i, part := range parts {
		parts[i] = d.Quote(part)
	}
	return strings.Join(parts, ".")
}

// DB is a connection pool. It connects on first use.
type DB struct {
	*sql.DB
	Connection Connection

	connector *markingConnector
	size      int
	// slots holds a token for each call of Transact that has its turn.
	slots chan struct{}
	gate  *deadlockGate
}

// Open returns a pool of at most size connections, and at most max_connections. It may have only
// one, so do not use the pool while holding a transaction. ctx only supplies the lease.
func Open(ctx context.Context, c Connection, size int) (*DB, error) {
	if err := errors.Join(c.Problems()...); err != nil {
		return nil, err
	}
	connector, err := c.connector(ctx)
	if err != nil {
		return nil, fmt.Errorf("configure the connection to %s: %w", c.Target(), err)
	}
	db := &DB{Connection: c, connector: &markingConnector{Connector: connector, to: c}}
	db.DB = sql.OpenDB(db.connector)
	if c.MaxConnections > 0 {
		size = min(size, c.MaxConnections)
	}
	if c.Driver == SQLite {
		size = 1 // it has one writer, and waits for locks by sleeping
	}
	db.size, db.slots = size, make(chan struct{}, size)
	db.gate = newDeadlockGate(size)
	db.SetMaxOpenConns(size)
	db.SetMaxIdleConns(size)
	db.SetConnMaxIdleTime(time.Minute)
	db.SetConnMaxLifetime(30 * time.Minute) // the address may lead to another server by then
	if c.Driver == MySQL {
		db.SetConnMaxIdleTime(c.IdleTransactionTimeout.D() / 2) // see wait_timeout
	}
	return db, nil
}

// ResetAfter closes the idle connections if err suggests a failover, because they may still lead to
// the former primary. It reports whether it did. Release the failed connection first.
func (db *DB) ResetAfter(err error) bool {
	if class := db.Classify(err); class != Unavailable && class != Invalid {
		return false
	}
	db.SetMaxIdleConns(0)
	db.SetMaxIdleConns(db.size)
	return true
}

// markingConnector tags the errors of connecting, whatever their type.
type markingConnector struct {
	driver.Connector
	to Connection
	// connected, if set, inspects each new connection.
	connected func(context.Context, driver.Conn)
}

// Connect implements [driver.Connector].
func (m *markingConnector) Connect(ctx context.Context) (driver.Conn, error) {
	conn, err := LogIn(ctx, m.to, m.Connector.Connect)
	if err != nil {
		return nil, &connectError{err}
	}
	if m.connected != nil {
		m.connected(ctx, conn)
	}
	return conn, nil
}

// Bound limits ctx to the timeout property.
func (db *DB) Bound(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, db.Connection.Timeout.D())
}

// Version connects and returns the server's version.
func (db *DB) Version(ctx context.Context) (string, error) {
	ctx, cancel := db.Bound(ctx)
	defer cancel()
	var version string
	err := db.QueryRowContext(ctx, dialects[db.Connection.Driver].version).Scan(&version)
	return version, err
}

// ErrInDoubt is wrapped by the error of a COMMIT that may have succeeded.
var ErrInDoubt = errors.New("the server did not confirm the commit")

// Commit commits tx. The error wraps [ErrInDoubt] unless the server reported a rollback.
func (db *DB) Commit(tx *sql.Tx) error {
	if err := tx.Commit(); err != nil {
		return db.commitError(err)
	}
	return nil
}

func (db *DB) commitError(err error) error {
	switch db.Classify(err) {
	case Deadlock, Locked, Duplicate, Rejected:
		return fmt.Errorf("commit: %w", err)
	}
	return fmt.Errorf("%w: %w", ErrInDoubt, err)
}

// deadlockAttempts is how often Transact runs a transaction that loses deadlocks.
const deadlockAttempts = 5

var errPoolBusy = errors.New("no connection became free within timeout; check for slow statements, or increase max_connections")

// Transact runs do in a transaction, within the timeout property, and commits unless do fails.
// After a deadlock it runs do again, alone if deadlocks recur.
// The wait for other transactions has a timeout of its own.
func (db *DB) Transact(ctx context.Context, do func(context.Context, *sql.Tx) error) error {
	return db.transactAt(ctx, sql.LevelDefault, db.gate.recordDeadlock, do)
}

func (db *DB) transactAt(ctx context.Context, level sql.IsolationLevel, onDeadlock func(), do func(context.Context, *sql.Tx) error) error {
	select {
	case db.slots <- struct{}{}:
		defer func() { <-db.slots }()
	case <-time.After(db.Connection.Timeout.D()):
		return errPoolBusy
	case <-ctx.Done():
		return ctx.Err()
	}
	for attempt := 1; ; attempt++ {
		err := db.attempt(ctx, level, do)
		if err == nil || db.Classify(err) != Deadlock {
			return err
		}
		onDeadlock()
		if attempt == deadlockAttempts {
			return err
		}
		select {
		case <-time.After(rand.N(time.Duration(attempt) * 20 * time.Millisecond)):
		case <-ctx.Done():
			return err
		}
	}
}

// attempt waits for the gate, and then runs the transaction within the timeout property.
func (db *DB) attempt(ctx context.Context, level sql.IsolationLevel, do func(context.Context, *sql.Tx) error) error {
	leave, err := db.gate.enter(ctx, db.Connection.Timeout.D())
	if err != nil {
		return err
	}
	defer leave()
	ctx, cancel := db.Bound(ctx)
	defer cancel()
	err = db.transactOnce(ctx, level, do)
	if err != nil && ctx.Err() != nil && !errors.Is(err, ctx.Err()) && db.Classify(err) == Unknown {
		return fmt.Errorf("%w: %w", err, ctx.Err()) // drivers have their own errors for a timeout
	}
	return err
}

func (db *DB) transactOnce(ctx context.Context, level sql.IsolationLevel, do func(context.Context, *sql.Tx) error) error {
	held := &pipeline{}
	ctx = context.WithValue(ctx, pipelineKey{}, held)
	tx, err := db.BeginTx(ctx, &sql.TxOptions{Isolation: level})
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback() }() // after a failure, the server rolls back when the connection closes
	err = do(ctx, tx)
	if earlier := held.flush(ctx, tx); earlier != nil {
		return earlier
	}
	if err != nil {
		return err
	}
	if err := sdk.CheckLease(ctx); err != nil { // SQLite has no connection to guard
		return err
	}
	return db.Commit(tx)
}

// ReadOnly runs do in a transaction that is always rolled back, within the timeout property.
// PostgreSQL and MySQL also reject writes in it.
func (db *DB) ReadOnly(ctx context.Context, do func(context.Context, *sql.Tx) error) error {
	ctx, cancel := db.Bound(ctx)
	defer cancel()
	tx, err := db.BeginTx(ctx, &sql.TxOptions{ReadOnly: db.Connection.Driver != SQLServer})
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback() }() // there is nothing to keep
	return do(ctx, tx)
}

// Change runs a statement and returns the number of rows that it matched, not counting triggers.
func (db *DB) Change(ctx context.Context, tx *sql.Tx, s *Statement, args []any) (int64, error) {
	count, _, err := db.Count(ctx, tx, s.SQL, args, 1<<20)
	return count, err
}

// Count is Change for the SQL from [Statement.Bind]. On SQL Server, it also returns up to limit
// bytes of the statement's results.
func (db *DB) Count(ctx context.Context, tx *sql.Tx, query string, args []any, limit int) (count int64, sets []Set, err error) {
	if db.Connection.Driver != SQLServer {
		result, err := tx.ExecContext(ctx, query, args...)
		if err == nil {
			count, err = result.RowsAffected()
		}
		return count, nil, err
	}
	// The driver adds up the counts of triggers, and sees none under SET NOCOUNT ON.
	sets, err = db.Read(ctx, tx, query+"\n;SELECT @@ROWCOUNT", args, limit)
	if last := len(sets) - 1; err == nil && last >= 0 && len(sets[last].Rows) == 1 {
		_, err = fmt.Sscan(sets[last].Rows[0][0].Text, &count)
		sets = sets[:last]
	}
	return count, sets, err
}
