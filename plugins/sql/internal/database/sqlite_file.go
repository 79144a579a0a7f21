package database

import (
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"

	"github.com/ncruces/go-sqlite3"
	sqlitedriver "github.com/ncruces/go-sqlite3/driver"
)

// sqliteMemory lets a connection load SQLite's largest value, which has 1 GB. The library panics if it
// runs out of memory, and its default of 256 MiB is too little to refuse an oversized row.
const sqliteMemory = 2 << 30

var errReplaced = errors.New("the database file was replaced or deleted while in use")

// fileConnector opens SQLite connections that notice when their path names another file. SQLite
// itself would continue to read and write the old one.
type fileConnector struct {
	driver.Connector
	path  string
	stale atomic.Pointer[staleLog]
}

// staleLog is the write-ahead log of a replaced file, which SQLite would apply to the new one.
type staleLog struct{ of, log os.FileInfo }

// Connect implements [driver.Connector].
func (f *fileConnector) Connect(ctx context.Context) (driver.Conn, error) {
	file, err := os.Stat(f.path)
	if err != nil {
		return nil, err
	}
	c := &fileConn{connector: f, file: file, logPath: f.path + "-wal"}
	if target, err := filepath.EvalSymlinks(f.path); err == nil {
		c.logPath = target + "-wal"
	}
	if stale := f.stale.Load(); stale != nil && !os.SameFile(file, stale.of) {
		if log, same := statSame(c.logPath, stale.log); same && log.ModTime().Equal(stale.log.ModTime()) {
			return nil, fmt.Errorf("the database file was replaced, but %s belongs to the previous file and would corrupt it; move the -wal and -shm files away", c.logPath)
		}
	}
	conn, err := f.Connector.Connect(sqlite3.WithMaxMemory(ctx, sqliteMemory))
	if err != nil {
		return nil, err
	}
	if c.sqliteConn = conn.(sqliteConn); !c.IsValid() {
		return nil, errors.Join(errReplaced, conn.Close())
	}
	return c, nil
}

// statSame reports whether path still names the file was, which may be nil.
func statSame(path string, was os.FileInfo) (os.FileInfo, bool) {
	now, err := os.Stat(path)
	return now, err == nil && os.SameFile(now, was)
}

type sqliteConn interface {
	sqlitedriver.Conn
	driver.ExecerContext
	driver.NamedValueChecker
}

type fileConn struct {
	sqliteConn
	connector *fileConnector
	logPath   string
	// The connection keeps both files open, so their inode numbers cannot be reused.
	file, log os.FileInfo
}

// IsValid implements [driver.Validator].
func (c *fileConn) IsValid() bool {
	log, _ := os.Stat(c.logPath) // exists only in WAL mode
	_, same := statSame(c.connector.path, c.file)
	if same {
		c.log = log
	}
	return same
}

// ResetSession implements [driver.SessionResetter]. The pool calls it before each use.
func (c *fileConn) ResetSession(context.Context) error {
	if !c.IsValid() || !c.Raw().GetAutocommit() {
		return driver.ErrBadConn
	}
	return nil
}

// PrepareContext implements [driver.ConnPrepareContext]. SQLite expands * from its cached schema, and
// checks that only at the first row, when the driver has already returned the column names.
func (c *fileConn) PrepareContext(ctx context.Context, query string) (driver.Stmt, error) {
	if strings.Contains(query, "*") {
		if _, err := c.ExecContext(ctx, "SELECT 1 FROM sqlite_master LIMIT 1", nil); err != nil {
			return nil, err
		}
	}
	return c.sqliteConn.PrepareContext(ctx, query)
}

// BeginTx implements [driver.ConnBeginTx].
func (c *fileConn) BeginTx(ctx context.Context, opts driver.TxOptions) (driver.Tx, error) {
	tx, err := c.sqliteConn.BeginTx(ctx, opts)
	if err != nil {
		return nil, err
	}
	return fileTx{tx, c}, nil
}

// Close implements [driver.Conn].
func (c *fileConn) Close() error {
	if log, same := statSame(c.logPath, c.log); same && log.Size() > 0 && !c.IsValid() {
		c.connector.stale.Store(&staleLog{of: c.file, log: log})
	}
	return c.sqliteConn.Close()
}

type fileTx struct {
	driver.Tx
	conn *fileConn
}

// Commit implements [driver.Tx]. A commit counts only if the file is still in place afterward.
func (t fileTx) Commit() error {
	if !t.conn.IsValid() {
		return errors.Join(errReplaced, t.Rollback())
	}
	err := t.Tx.Commit()
	if err == nil && !t.conn.IsValid() {
		return errReplaced
	}
	return err
}

// Rollback implements [driver.Tx]. After a failure, the connection may have stayed read-only.
func (t fileTx) Rollback() error {
	if err := t.Tx.Rollback(); err != nil {
		return errors.Join(err, driver.ErrBadConn)
	}
	return nil
}
