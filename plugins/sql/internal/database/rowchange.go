package database

import (
	"context"
	"database/sql"
	"slices"
	"strings"
	"sync"

	"github.com/jackc/pgx/v5"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/outline"
)

// RowChange is an UPDATE or DELETE of one row, which must not change between a read and the statement.
// Each product ensures that in its own way:
//
//   - PostgreSQL uses REPEATABLE READ, where changing a row fails if another transaction has changed
//     it since the read. Unlike FOR UPDATE, that works with any query and needs no UPDATE privilege.
//   - MySQL and SQL Server first lock the rows that the statement's WHERE clause selects. If the
//     statement has another form, the isolation level makes the read take locks.
//   - SQLite's transactions hold the write lock from the start.
type RowChange struct {
	db        *DB
	statement *Statement
	// table is empty unless the statement is "head WHERE condition", on one table.
	head, table, condition string
	// column and parameter are set if the condition is "column = :parameter".
	column, parameter string
	// combines means that one statement can change several rows.
	combines bool
	parsed   sync.Map // from text to *Statement, for each number of rows
}

// Row returns the value of each parameter of a [RowChange].
type Row func(name string) Value

// NewRowChange analyzes a statement.
func (db *DB) NewRowChange(s *Statement) *RowChange {
	c, all := &RowChange{db: db, statement: s}, s.tokens(s.Source)
	find := func(in []outline.Token, words ...string) int {
		return slices.IndexFunc(in, func(l outline.Token) bool { return l.Depth == 0 && slices.Contains(words, l.Text) })
	}
	where := find(all, "WHERE")
	if where < 3 {
		return c
	}
	from, to := 1, find(all[:where], "SET")
	if all[0].Text == "DELETE" && all[1].Text == "FROM" {
		from, to = 2, where
	} else if all[0].Text != "UPDATE" || to < 2 {
		return c
	}
	if find(all[from:], ";", "FROM", "USING", "JOIN", "WITH", "ORDER", "LIMIT", "RETURNING", "OUTPUT", "OPTION", "IGNORE", "LOW_PRIORITY") >= 0 ||
		find(all[from:to], "(", ",") >= 0 || find(all[where+1:], "WHERE", "INSERT", "SELECT", "UPDATE", "DELETE", "EXEC") >= 0 {
		return c
	}
	c.head, c.table, c.condition = s.Source[:all[where].Start], s.Source[all[from].Start:all[to-1].End], s.Source[all[where].End:]
	if rest := all[where+1:]; len(rest) == 3 && rest[1].Text == "=" && rest[0].Text[0] != ':' {
		c.column, c.parameter = s.Source[rest[0].Start:rest[0].End], s.Source[rest[2].Start:]
	}
	// SQL Server's triggers often assume one row, and a subquery would be evaluated only once.
	c.combines = s.driver == Postgres && !slices.Contains(s.Words, "SELECT") &&
		!slices.ContainsFunc(all[:where], func(l outline.Token) bool { return l.Text[0] == ':' && l.Text != "::" })
	return c
}

// CanSkipWaiting reports whether Transact supports wait = false.
func (c *RowChange) CanSkipWaiting() bool {
	return c.table != "" || c.statement.driver == Postgres || c.statement.driver == SQLite
}

// Transact is [DB.Transact] for a function that reads rows and then calls Apply for some of them.
// Unless wait is set, it fails if a row is locked, so that it cannot cause a deadlock. It returns the
// ID for [DB.Outcome], even with an error.
func (c *RowChange) Transact(ctx context.Context, rows []Row, wait bool, do func(context.Context, *sql.Tx) error) (id string, err error) {
	level, d := sql.LevelDefault, c.statement.driver
	switch {
	case d == Postgres, d == SQLServer && c.table == "":
		level = sql.LevelRepeatableRead
	case d == MySQL && c.table == "":
		level = sql.LevelSerializable
	}
	err = c.db.transactAt(ctx, level, func() {}, func(ctx context.Context, tx *sql.Tx) (err error) {
		if d == Postgres {
			id, err = preparePostgres(ctx, tx, wait)
		} else {
			err = c.lock(ctx, tx, rows, wait)
		}
		if err != nil {
			return err
		}
		return do(ctx, tx)
	})
	return id, err
}

// preparePostgres sets the lock timeout and returns the transaction's ID, in one round trip.
func preparePostgres(ctx context.Context, tx *sql.Tx, wait bool) (id string, err error) {
	query := "SELECT txid_current()::text || '@' || " + serverStart
	if !wait {
		query += " FROM set_config('lock_timeout', '50', true)" // far below deadlock_timeout
	}
	err = tx.QueryRowContext(ctx, query, pgx.QueryExecModeExec).Scan(&id)
	return id, err
}

func (c *RowChange) lock(ctx context.Context, tx *sql.Tx, rows []Row, wait bool) error {
	head, tail := "SELECT 1 FROM "+c.table, ""
	switch d := c.statement.driver; {
	case d == SQLite, c.table == "":
		return nil
	case d == MySQL && wait:
		tail = " FOR UPDATE"
	case d == MySQL:
		tail = " FOR UPDATE NOWAIT"
	case wait:
		head += " WITH (UPDLOCK, ROWLOCK)"
	default:
		head += " WITH (UPDLOCK, ROWLOCK, NOWAIT)"
	}
	s, err := c.forRows(head, len(rows), tail)
	if err == nil {
		_, err = c.db.Read(ctx, tx, s.SQL, keyArgs(s, rows), 16<<20)
	}
	return err
}

// forRows returns a statement that has the condition n times.
func (c *RowChange) forRows(head string, n int, tail string) (*Statement, error) {
	text := head + " WHERE (" + strings.Repeat(c.condition+") OR (", n-1) + c.condition + ")" + tail
	if c.column != "" && c.statement.driver != MySQL { // much faster to plan, but inexact for MariaDB's decimals
		text = head + " WHERE " + c.column + " IN (" + strings.Repeat(c.parameter+", ", n-1) + c.parameter + ")" + tail
	}
	if s, ok := c.parsed.Load(text); ok {
		return s.(*Statement), nil
	}
	s, err := Parse(c.statement.driver, text)
	if err == nil {
		c.parsed.Store(text, s)
	}
	return s, err
}

func keyArgs(s *Statement, rows []Row) []any {
	args := make([]any, len(s.Names))
	for i, name := range s.Names {
		args[i] = rows[i*len(rows)/len(args)](name).KeyArg(s.driver)
	}
	return args
}

// Apply runs the statement for each of the rows, and returns the total that it matched.
func (c *RowChange) Apply(ctx context.Context, tx *sql.Tx, rows []Row) (total int64, err error) {
	s, n := c.statement, 1
	if c.combines && len(rows) > 1 {
		n = len(rows)
		if s, err = c.forRows(c.head, n, ""); err != nil {
			return 0, err
		}
	}
	for some := range slices.Chunk(rows, n) {
		count, err := c.db.Change(ctx, tx, s, keyArgs(s, some))
		if total += count; err != nil {
			return 0, err
		}
	}
	return total, nil
}
