package database

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/stdlib"
)

// postgresConnector opens connections that keep no state between transactions, because a pooler
// may run each one in another session, which it shares with other applications.
type postgresConnector struct {
	driver.Connector
	// settings follow each BEGIN, in the same round trip.
	settings []string
	// uncached means that options has not chosen another query mode; see withMode.
	uncached bool
}

func connectPostgres(ctx context.Context, c Connection) (driver.Connector, error) {
	cfg, err := PostgresConfig(ctx, c)
	if err != nil {
		return nil, err
	}
	settings := []string{
		fmt.Sprint("SET LOCAL lock_timeout = ", c.LockTimeout.D().Milliseconds()),
		fmt.Sprint("SET LOCAL idle_in_transaction_session_timeout = ", c.IdleTransactionTimeout.D().Milliseconds()),
	}
	if path, ok := c.Options["search_path"]; ok {
		settings = append(settings, "SELECT set_config('search_path', '"+strings.ReplaceAll(path, "'", "''")+"', true)")
	}
	return postgresConnector{stdlib.GetConnector(*cfg), settings, cfg.DefaultQueryExecMode == pgx.QueryExecModeCacheDescribe}, nil
}

// Connect implements [driver.Connector].
func (p postgresConnector) Connect(ctx context.Context) (driver.Conn, error) {
	conn, err := p.Connector.Connect(ctx)
	if err != nil {
		return nil, err
	}
	return &postgresConn{pgxConn: conn.(*stdlib.Conn), settings: p.settings, uncached: p.uncached}, nil
}

// pgxConn lets postgresConn embed the driver's connection without hiding its method Conn.
type pgxConn = stdlib.Conn

type postgresConn struct {
	*pgxConn
	settings []string
	uncached bool
	// held belongs to the open transaction, or is nil.
	held *pipeline
}

// withMode bypasses the driver's cache of column and parameter types. After a migration, a cached
// statement would fail, or convert values to a column's former type.
func (c *postgresConn) withMode(mode pgx.QueryExecMode, args []driver.NamedValue) []driver.NamedValue {
	if !c.uncached {
		return args
	}
	return append([]driver.NamedValue{{Value: mode}}, args...)
}

// ExecContext implements [driver.ExecerContext]. An empty query only sends the held statements.
func (c *postgresConn) ExecContext(ctx context.Context, query string, args []driver.NamedValue) (driver.Result, error) {
	if err := c.held.send(ctx, c.Conn().PgConn()); err != nil || query == "" {
		return driver.ResultNoRows, err
	}
	mode := pgx.QueryExecModeExec // one round trip, for values whose text does not depend on the column
	for _, arg := range args {
		switch arg.Value.(type) {
		case nil, string, int64:
		default:
			mode = pgx.QueryExecModeDescribeExec
		}
	}
	return c.pgxConn.ExecContext(ctx, query, c.withMode(mode, args))
}

// BeginTx implements [driver.ConnBeginTx].
func (c *postgresConn) BeginTx(ctx context.Context, opts driver.TxOptions) (driver.Tx, error) {
	begin := "BEGIN"
	if level := sql.IsolationLevel(opts.Isolation); level != sql.LevelDefault {
		begin += " ISOLATION LEVEL " + level.String()
	}
	if opts.ReadOnly {
		begin += " READ ONLY"
	}
	statements := append([]string{begin}, c.settings...)
	tx := postgresTx{ctx, c}
	if p := pipelineOf(ctx); p != nil && !p.active && c.uncached {
		c.held, p.active = p, true
		for _, query := range statements {
			p.hold(heldStatement{query: query})
		}
		return tx, nil
	}
	if _, err := c.Conn().Exec(ctx, strings.Join(statements, "; ")); err != nil {
		_ = c.Conn().Close(ctx) // the transaction may be open
		return nil, err
	}
	return tx, nil
}

// QueryContext implements [driver.QueryerContext]. A query outside a transaction gets its own, so
// that the settings apply to it.
func (c *postgresConn) QueryContext(ctx context.Context, query string, args []driver.NamedValue) (driver.Rows, error) {
	if err := c.held.send(ctx, c.Conn().PgConn()); err != nil {
		return nil, err
	}
	args = c.withMode(pgx.QueryExecModeDescribeExec, args)
	if c.Conn().PgConn().TxStatus() != 'I' {
		return c.pgxConn.QueryContext(ctx, query, args)
	}
	tx, err := c.BeginTx(ctx, driver.TxOptions{})
	if err != nil {
		return nil, err
	}
	rows, err := c.pgxConn.QueryContext(ctx, query, args)
	if err != nil {
		_ = tx.Rollback() // a failure closes the connection
		return nil, err
	}
	return committingRows{rows.(*stdlib.Rows), tx}, nil
}

type postgresTx struct {
	ctx  context.Context
	conn *postgresConn
}

// Commit implements [driver.Tx].
func (t postgresTx) Commit() error {
	tag, err := t.end("COMMIT")
	if err == nil && tag.String() == "ROLLBACK" {
		return pgx.ErrTxCommitRollback
	}
	return err
}

// Rollback implements [driver.Tx].
func (t postgresTx) Rollback() error {
	_, err := t.end("ROLLBACK")
	return err
}

func (t postgresTx) end(command string) (pgconn.CommandTag, error) {
	t.conn.held = nil
	conn := t.conn.Conn()
	tag, err := conn.Exec(t.ctx, command)
	if err != nil && conn.PgConn().TxStatus() != 'I' {
		_ = conn.Close(t.ctx) // the server then rolls back
	}
	return tag, err
}

type committingRows struct {
	*stdlib.Rows
	tx driver.Tx
}

// Close implements [driver.Rows].
func (r committingRows) Close() error {
	if err := r.Rows.Close(); err != nil {
		_ = r.tx.Rollback() // a failure closes the connection
		return err
	}
	return r.tx.Commit()
}

// parameterTypes compiles a PostgreSQL statement, and returns the type OID of each parameter.
func (db *DB) parameterTypes(ctx context.Context, query string, given []uint32) (types []uint32, err error) {
	conn, err := db.Conn(ctx)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	err = conn.Raw(func(raw any) error {
		c := raw.(*postgresConn)
		tx, err := c.BeginTx(ctx, driver.TxOptions{})
		if err != nil {
			return err
		}
		defer func() { _ = tx.Rollback() }() // there is nothing to keep
		described, err := c.Conn().PgConn().Prepare(ctx, "", query, given)
		if err == nil {
			types = described.ParamOIDs
		}
		return err
	})
	return types, err
}

// ErrSharedSession means that a connection's session changes between transactions.
var ErrSharedSession = errors.New("the address is a pooler in transaction mode, which does not support LISTEN; connect directly, or remove channel")

// CheckOwnSession returns [ErrSharedSession] if conn is seen to change its session, or to share it
// with a second connection.
func CheckOwnSession(ctx context.Context, conn *pgx.Conn) error {
	const query = "SELECT pg_backend_pid()"
	var first, next int64
	if err := conn.QueryRow(ctx, query).Scan(&first); err != nil || first == int64(conn.PgConn().PID()) {
		return err // a pooler makes up the process ID that it reports at login
	}
	// A full pool in session mode has no second session, so that connection's errors prove nothing.
	brief, cancel := context.WithTimeout(ctx, min(conn.Config().ConnectTimeout/2, 10*time.Second))
	defer cancel()
	second, err := pgx.ConnectConfig(brief, conn.Config())
	if err == nil {
		defer second.Close(brief)
	}
	for range 4 {
		if err := conn.QueryRow(ctx, query).Scan(&next); err != nil {
			return err
		}
		if next != first || second != nil && second.QueryRow(brief, query).Scan(&next) == nil && next == first {
			return ErrSharedSession
		}
	}
	return nil
}
