package database

import (
	"context"
	"database/sql"
	"errors"
	"slices"

	"github.com/go-sql-driver/mysql"
	mssql "github.com/microsoft/go-mssqldb"
)

// Server errors that reveal the end of a transaction.
const (
	mySQLNoSavepoint       = 1305
	sqlServerCountMismatch = 266
)

// DetectEnd calls run, and reports whether its statements committed or rolled back tx. Only
// MySQL and SQL Server let a procedure do that. A rollback by the server does not count.
func (db *DB) DetectEnd(ctx context.Context, tx *sql.Tx, run func() error) (ended bool, err error) {
	switch db.Connection.Driver {
	case MySQL:
		return db.detectEndMySQL(ctx, tx, run)
	case SQLServer:
		return detectEndSQLServer(ctx, tx, run)
	}
	return false, run()
}

func (db *DB) detectEndMySQL(ctx context.Context, tx *sql.Tx, run func() error) (bool, error) {
	if _, err := tx.ExecContext(ctx, "SAVEPOINT fairlead"); err != nil {
		return false, err
	}
	runErr := run()
	if runErr != nil && db.Classify(runErr) == Deadlock {
		return false, runErr
	}
	_, err := tx.ExecContext(ctx, "RELEASE SAVEPOINT fairlead")
	if e, ok := errors.AsType[*mysql.MySQLError](err); ok && e.Number == mySQLNoSavepoint {
		return true, runErr
	}
	if runErr != nil {
		return false, runErr
	}
	return false, err
}

func detectEndSQLServer(ctx context.Context, tx *sql.Tx, run func() error) (bool, error) {
	const query = "SELECT CURRENT_TRANSACTION_ID()"
	var before, after int64
	if err := tx.QueryRowContext(ctx, query).Scan(&before); err != nil {
		return false, err
	}
	if err := run(); err != nil {
		// XACT_ABORT ends the transaction after most errors, so its ID proves nothing here.
		e, _ := errors.AsType[mssql.Error](err)
		mismatch := func(e mssql.Error) bool { return e.Number == sqlServerCountMismatch }
		return mismatch(e) || slices.ContainsFunc(e.All, mismatch), err
	}
	err := tx.QueryRowContext(ctx, query).Scan(&after)
	return err == nil && after != before, err
}
