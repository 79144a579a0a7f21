package send

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
)

// Values of the outcome column. A stored response has the name of its format instead.
const (
	outcomeDone = "done"
	// outcomeStarted is visible to others only if a procedure committed on its own.
	outcomeStarted = "started"
)

// errRecorded means that the table already has the message.
var errRecorded = errors.New("the message ID is already recorded")

// idTable records which port has written which message.
type idTable struct {
	db   *database.DB
	name string

	insert, update, read *database.Statement
}

// record is what the table has about a message.
type record struct {
	outcome  string
	response []byte
}

func newIDTable(db *database.DB, name string) (*idTable, error) {
	var errs []error
	parse := func(format string) *database.Statement {
		s, err := database.Parse(db.Connection.Driver, fmt.Sprintf(format, db.Connection.Driver.QuoteTable(name)))
		errs = append(errs, err)
		return s
	}
	// A plain INSERT, because INSERT IGNORE would also hide other errors.
	return &idTable{
		db: db, name: name,
		insert: parse("INSERT INTO %s (message_id, port, outcome) VALUES (:id, :port, :outcome)"),
		update: parse("UPDATE %s SET outcome = :outcome, response = :response WHERE message_id = " + idParameter(db) + " AND port = :port"),
		read:   parse("SELECT outcome, response FROM %s WHERE message_id = " + idParameter(db) + " AND port = :port"),
	}, errors.Join(errs...)
}

// idParameter returns the parameter for a lookup by ID. SQL Server gets strings as nvarchar, and
// would scan a varchar key to compare it with one.
func idParameter(db *database.DB) string {
	if db.Connection.Driver == database.SQLServer {
		return "CAST(:id AS varchar(64))"
	}
	return ":id"
}

// claim inserts the message ID under each port name. It waits for any open transaction that has
// inserted the same key, which a SELECT would not see. A repeat fails the transaction with errRecorded.
func (t *idTable) claim(ctx context.Context, tx *sql.Tx, id string, ports []string, outcome string) error {
	for _, port := range ports {
		if err := database.Execute(ctx, tx, t.insert.SQL, []any{id, port, outcome}, t.checkClaim); err != nil {
			return err
		}
	}
	return nil
}

func (t *idTable) checkClaim(_ int64, err error) error {
	switch {
	case err == nil:
		return nil
	case t.db.Classify(err) == database.Duplicate:
		return errRecorded
	}
	return tableError{fmt.Errorf("insert into %s: %w", t.name, err)}
}

// finish replaces outcomeStarted.
func (t *idTable) finish(ctx context.Context, tx *sql.Tx, id string, ports []string, r record) error {
	response := append([]byte{}, r.response...) // drivers differ in the type that they give to nil
	for _, port := range ports {
		n, err := t.db.Change(ctx, tx, t.update, []any{r.outcome, response, id, port})
		if err != nil {
			return tableError{fmt.Errorf("update %s: %w", t.name, err)}
		}
		if n != 1 {
			return database.ErrEnded // the rows of claim have disappeared
		}
	}
	return nil
}

// find returns the record that claim has run into.
func (t *idTable) find(ctx context.Context, id string, ports []string) (r record, err error) {
	ctx, cancel := t.db.Bound(ctx)
	defer cancel()
	for _, port := range ports {
		if err = t.db.QueryRowContext(ctx, t.read.SQL, id, port).Scan(&r.outcome, &r.response); !errors.Is(err, sql.ErrNoRows) {
			break
		}
	}
	if err != nil {
		// Not wrapped: a marked error would tell the runtime that the message has not arrived.
		return r, t.db.InDoubt(err, fmt.Errorf("message %s is already in %s, but its row cannot be read: %v", id, t.name, err))
	}
	return r, nil
}

// lacks reports whether the table certainly has no committed row for the message.
func (t *idTable) lacks(ctx context.Context, id, port string) bool {
	ctx, cancel := t.db.Bound(ctx)
	defer cancel()
	var r record
	return errors.Is(t.db.QueryRowContext(ctx, t.read.SQL, id, port).Scan(&r.outcome, &r.response), sql.ErrNoRows)
}

// tableError is a failure of the ID table, which is never the message's fault.
type tableError struct{ error }

func (e tableError) Unwrap() error { return e.error }

// keyQueries list the primary key columns of a table that supports transactions and reports
// duplicates immediately.
var keyQueries = map[database.Driver]string{
	database.Postgres: `SELECT a.attname FROM pg_index i JOIN pg_attribute a ON a.attrelid = i.indrelid AND a.attnum = ANY (i.indkey)
		WHERE i.indrelid = to_regclass(:quoted) AND i.indisprimary AND i.indimmediate`,
	database.MySQL: `SELECT k.column_name FROM information_schema.key_column_usage k
		JOIN information_schema.tables t ON t.table_schema = k.table_schema AND t.table_name = k.table_name
		JOIN information_schema.engines e ON e.engine = t.engine AND e.transactions = 'YES'
		WHERE k.table_schema = COALESCE(NULLIF(:schema, ''), DATABASE()) AND k.table_name = :table AND k.constraint_name = 'PRIMARY'`,
	database.SQLServer: `SELECT COL_NAME(c.object_id, c.column_id) FROM sys.indexes i
		JOIN sys.index_columns c ON c.object_id = i.object_id AND c.index_id = i.index_id AND c.key_ordinal > 0
		WHERE i.object_id = OBJECT_ID(:quoted) AND i.is_primary_key = 1 AND i.ignore_dup_key = 0`,
	database.SQLite: `SELECT name FROM pragma_table_info(:table) WHERE pk > 0`,
}

// check verifies, without writing, that the table can detect a repeat.
func (t *idTable) check(ctx context.Context) error {
	ctx, cancel := t.db.Bound(ctx)
	defer cancel()
	d := t.db.Connection.Driver
	query, err := database.Parse(d, keyQueries[d])
	if err != nil {
		return err
	}
	names := map[string]string{"quoted": d.QuoteTable(t.name), "table": t.name}
	if schema, table, ok := strings.Cut(t.name, "."); ok {
		names["schema"], names["table"] = schema, table
	}
	var args []any
	for _, name := range query.Names {
		args = append(args, names[name])
	}
	sets, err := t.db.Read(ctx, t.db, query.SQL, args, 1<<20)
	if err != nil {
		return err
	}
	var key []string
	for _, set := range sets {
		for _, row := range set.Rows {
			key = append(key, strings.ToLower(row[0].Text))
		}
	}
	if slices.Sort(key); !slices.Equal(key, []string{"message_id", "port"}) {
		return tableError{fmt.Errorf("table %s is missing, inaccessible, not transactional, or lacks the primary key (message_id, port); create it with: %s", t.name, DDL(d, t.name))}
	}
	for _, s := range []*database.Statement{t.insert, t.update, t.read} {
		if err := t.db.Check(ctx, s); err != nil {
			return tableError{fmt.Errorf("table %s: %w", t.name, err)}
		}
	}
	return nil
}

// columns holds the column definitions of the ID table. The README has the same.
var columns = map[database.Driver]string{
	database.Postgres:  "message_id text, port text, outcome text NOT NULL, response bytea, sent_at timestamptz NOT NULL DEFAULT now()",
	database.MySQL:     "message_id varbinary(64), port varbinary(255), outcome varchar(16) NOT NULL, response mediumblob, sent_at datetime NOT NULL DEFAULT CURRENT_TIMESTAMP",
	database.SQLServer: "message_id varchar(64), port nvarchar(255) COLLATE Latin1_General_BIN2, outcome varchar(16) NOT NULL, response varbinary(max), sent_at datetime2 NOT NULL DEFAULT SYSUTCDATETIME()",
	database.SQLite:    "message_id text, port text, outcome text NOT NULL, response blob, sent_at text NOT NULL DEFAULT CURRENT_TIMESTAMP",
}

// DDL returns the statement that creates an ID table.
func DDL(d database.Driver, name string) string {
	if name != strings.ToLower(name) {
		name = d.QuoteTable(name)
	}
	statement := fmt.Sprintf("CREATE TABLE %s (%s, PRIMARY KEY (message_id, port))", name, columns[d])
	if d == database.MySQL {
		statement += " ENGINE=InnoDB"
	}
	return statement
}
