package database

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
	mssql "github.com/microsoft/go-mssqldb"
)

// Check asks the server to compile a statement without running it. A statement that the server
// cannot analyze passes.
func (db *DB) Check(ctx context.Context, s *Statement) error {
	return db.compile(ctx, s, func(string, ...any) {})
}

// CheckOrWarn is Check for an examination. It also checks the account's privileges, and warns about
// a statement that the server cannot analyze.
func (db *DB) CheckOrWarn(ctx context.Context, s *Statement, warnf func(string, ...any)) error {
	if err := db.compile(ctx, s, warnf); err != nil || db.Connection.Driver != Postgres {
		return err
	}
	err := db.ReadOnly(ctx, func(ctx context.Context, tx *sql.Tx) error {
		return checkPrivileges(ctx, tx, s, warnf)
	})
	const insufficientPrivilege = "42501"
	if e, ok := errors.AsType[*pgconn.PgError](err); ok && e.Code != insufficientPrivilege {
		// Not every statement has a plan, and a parameter may not accept NULL.
		warnf("the privileges for the statement were not checked, because PostgreSQL cannot plan it in advance")
		return nil
	}
	return err
}

func (db *DB) compile(ctx context.Context, s *Statement, warnf func(string, ...any)) error {
	ctx, cancel := db.Bound(ctx)
	defer cancel()
	switch db.Connection.Driver {
	case Postgres:
		_, err := db.parameterTypes(ctx, s.typedSQL(), nil)
		return err
	case SQLServer: // the driver's Prepare does not contact the server
		_, err := db.ExecContext(ctx, "EXEC sp_describe_undeclared_parameters @p1", s.SQL)
		if e, ok := errors.AsType[mssql.Error](err); ok && cannotAnalyze(e) {
			warnf("SQL Server cannot fully check the statement without running it: %s", allErrors(e)[0].Message)
			return nil
		}
		return explain(err)
	}
	prepared, err := db.PrepareContext(ctx, s.SQL)
	if err != nil {
		return err
	}
	return prepared.Close()
}

// IsBatch asks SQL Server whether s has several statements, which need no separator there. Only a single
// statement compiles between IF and ELSE, unless the last one is itself an IF. Nothing is run.
func (db *DB) IsBatch(ctx context.Context, s *Statement) (bool, error) {
	const syntaxErrorAtKeyword = 156
	_, err := db.ExecContext(ctx, "EXEC sp_describe_undeclared_parameters @p1", "IF 1 = 0 "+s.SQL+"\nELSE PRINT ''")
	e, fromServer := errors.AsType[mssql.Error](err)
	if !fromServer || db.IsTransient(err) {
		return false, err
	}
	first := allErrors(e)[0]
	return first.Number == syntaxErrorAtKeyword && strings.Contains(first.Message, "ELSE"), nil
}

// cannotAnalyze reports whether only the analysis failed, which cannot deduce every parameter's type
// and does not know the temporary tables that a batch creates.
func cannotAnalyze(e mssql.Error) bool {
	for _, one := range allErrors(e) {
		temporary := one.Number == 208 && strings.Contains(one.Message, "#")
		if !temporary && one.Number/100 != 115 {
			return false
		}
	}
	return true
}

// explain adds SQL Server's first error, because the driver's text has only the last, which is often
// a mere consequence.
func explain(err error) error {
	if e, ok := errors.AsType[mssql.Error](err); ok && len(e.All) > 1 && !strings.Contains(err.Error(), e.All[0].Message) {
		return fmt.Errorf("%w (first error: %s)", err, e.All[0].Message)
	}
	return err
}
