package database

import (
	"context"
	"crypto/rand"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/go-sql-driver/mysql"
)

// mySQLWrongXAState is the error for a statement that would end an XA transaction.
const mySQLWrongXAState = 1399

// mySQLNoXA lists the errors of a server or session that cannot use XA: a syntax error, an
// unsupported feature, and a transaction that has already begun.
var mySQLNoXA = []uint16{1064, 1235, 1400}

// ErrTriedToEnd is wrapped by the error of a statement that a [ProtectedTx] stopped.
var ErrTriedToEnd = errors.New("it tried to start, commit or roll back a transaction")

// ProtectedTx is a transaction that a procedure cannot commit, if the server can enforce that.
// PostgreSQL always does. MySQL does in an XA transaction, which is committed in one phase and
// therefore never outlives its connection.
type ProtectedTx struct {
	db   *DB
	conn *sql.Conn
	// tx is nil in an XA transaction, and xid is empty in any other.
	tx  *sql.Tx
	xid string
}

// BeginProtected starts a transaction. The caller must close it.
func (db *DB) BeginProtected(ctx context.Context) (*ProtectedTx, error) {
	conn, err := db.Conn(ctx)
	if err != nil {
		return nil, err
	}
	t := &ProtectedTx{db: db, conn: conn}
	if db.Connection.Driver == MySQL {
		err = t.startXA(ctx)
	}
	if err == nil && t.xid == "" {
		t.tx, err = conn.BeginTx(ctx, nil)
	}
	if err != nil {
		t.Close()
		return nil, err
	}
	return t, nil
}

// startXA leaves xid empty if the server does not support XA, as in a Galera cluster.
func (t *ProtectedTx) startXA(ctx context.Context) error {
	t.xid = "'fairlead-" + rand.Text() + "'"
	// Only temporary tables need this setting, and it takes a privilege that few accounts have.
	// MariaDB ignores the comment.
	_, _ = t.conn.ExecContext(ctx, "/*!80029 SET xa_detach_on_prepare = OFF */")
	_, err := t.conn.ExecContext(ctx, "XA START "+t.xid)
	if e, ok := errors.AsType[*mysql.MySQLError](err); ok && slices.Contains(mySQLNoXA, e.Number) {
		t.xid, err = "", nil
	}
	return err
}

// Read is [DB.Read]. It also reports whether the statement ended the transaction after all.
func (t *ProtectedTx) Read(ctx context.Context, statement string, limit int) (sets []Set, ended bool, err error) {
	if t.db.Connection.Driver == SQLServer {
		return t.readSQLServer(ctx, statement, limit)
	}
	if t.tx != nil {
		ended, err = t.db.DetectEnd(ctx, t.tx, func(ctx context.Context) (err error) {
			sets, err = t.db.Read(ctx, t.tx, statement, nil, limit)
			return err
		})
		return sets, ended, err
	}
	sets, err = t.db.Read(ctx, t.conn, statement, nil, limit)
	if e, ok := errors.AsType[*mysql.MySQLError](err); ok && e.Number == mySQLWrongXAState {
		err = ErrTriedToEnd
	} else if ok && strings.Contains(e.Message, "xa_detach_on_prepare") {
		err = fmt.Errorf("%w; grant SESSION_VARIABLES_ADMIN to the account, or turn that setting off on the server", err)
	}
	return sets, false, err
}

// Ping keeps the transaction from being idle.
func (t *ProtectedTx) Ping(ctx context.Context) error { return t.exec(ctx, "SELECT 1") }

func (t *ProtectedTx) exec(ctx context.Context, statement string) (err error) {
	if t.tx != nil {
		_, err = t.tx.ExecContext(ctx, statement)
	} else {
		_, err = t.conn.ExecContext(ctx, statement)
	}
	return err
}

// Commit is [DB.Commit].
func (t *ProtectedTx) Commit(ctx context.Context) error {
	if t.tx != nil {
		return t.db.Commit(t.tx)
	}
	if _, err := t.conn.ExecContext(ctx, "XA END "+t.xid); err != nil {
		return fmt.Errorf("commit: %w", err)
	}
	if _, err := t.conn.ExecContext(ctx, "XA COMMIT "+t.xid+" ONE PHASE"); err != nil {
		return t.db.commitError(err)
	}
	t.xid = ""
	return nil
}

// Rollback ends the transaction and, unlike Close, keeps the connection open.
func (t *ProtectedTx) Rollback(ctx context.Context) error {
	if t.tx != nil {
		return t.tx.Rollback()
	}
	for _, command := range []string{"XA END ", "XA ROLLBACK "} {
		if err := t.exec(ctx, command+t.xid); err != nil {
			return err
		}
	}
	t.xid = ""
	return nil
}

// Close rolls the transaction back unless it was committed.
func (t *ProtectedTx) Close() {
	if t.tx != nil {
		_ = t.tx.Rollback() // if it fails, the server rolls back when the connection closes
	}
	if t.xid != "" {
		// Closing the connection rolls back an XA transaction in any state.
		_ = t.conn.Raw(func(any) error { return driver.ErrBadConn })
	}
	_ = t.conn.Close() // fails only if it is already closed
}
