package receive

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

// Values of the cursor_type property.
const (
	cursorSequence   = "sequence"
	cursorXID8       = "xid8"
	cursorRowVersion = "rowversion"
)

// Properties are the endpoint properties of a receive location.
type Properties struct {
	database.Connection
	Query     string   `json:"query,omitempty" jsonschema_description:"SELECT that returns the rows to deliver, without ORDER BY or a row limit. Requires key and after, or cursor."`
	Outbox    string   `json:"outbox,omitempty" jsonschema_description:"Outbox table with the columns id, aggregatetype, aggregateid, type and payload. Sets query, and the defaults of key, after, column and properties. Rows are delivered in the order of key, unless the location sets ordered: false."`
	Procedure string   `json:"procedure,omitempty" jsonschema_description:"Statement or procedure call that returns rows and may consume them. Its transaction commits only after every message is delivered or, with keep: cluster, stored."`
	Key       []string `json:"key,omitempty" jsonschema_description:"Columns that identify a row, in delivery order."`
	After     string   `json:"after,omitempty" jsonschema_description:"UPDATE or DELETE that removes one delivered row from the query's result. It must use each key column as a :parameter."`

	Cursor      []string     `json:"cursor,omitempty" jsonschema_description:"Instead of key and after: columns that are unique together and increase with each new row. The position is stored in the ledger, and the table is never modified."`
	CursorType  string       `json:"cursor_type" jsonschema:"enum=sequence,enum=xid8,enum=rowversion,default=sequence" jsonschema_description:"Type of the first cursor column. xid8 (postgres) and rowversion (sqlserver) wait for open transactions. sequence is any other number or time, and requires commit_delay except with sqlite."`
	CommitDelay sdk.Duration `json:"commit_delay" jsonschema:"default=0s" jsonschema_description:"With cursor_type: sequence, how long each row waits for transactions with earlier values to commit. Rows also wait for the open transactions that the server shows. If it shows none, rows of a longer transaction can be missed."`
	Consumer    string       `json:"consumer,omitempty" source:"true" jsonschema_description:"Name of the cursor's position, which follows a renamed location. Required with cursor. A new name starts again at start."`
	Start       string       `json:"start" jsonschema:"enum=first,enum=new,default=first" jsonschema_description:"Where a new cursor starts: at the first row, or after the existing rows."`

	Message    string          `json:"message" jsonschema:"enum=row,enum=result,default=row" jsonschema_description:"Whether a message is one row, or the whole result of procedure."`
	Format     database.Format `json:"format" jsonschema:"enum=json,enum=xml,enum=csv,enum=sets,default=json" jsonschema_description:"Encoding of the row or result."`
	Column     string          `json:"column,omitempty" jsonschema_description:"Use this column's value, unchanged, as the content instead of the encoded row."`
	Properties []string        `json:"properties,omitempty" jsonschema_description:"Columns that become the properties sql.column.NAME, in addition to the key columns. Routes and order_by can use them."`
	Version    []string        `json:"version,omitempty" jsonschema_description:"Selected columns that show an edit. A row that changes in one of them during delivery is delivered again, and other changes are ignored. List the key if rows are never edited."`
	Volatile   []string        `json:"volatile,omitempty" jsonschema_description:"Instead of version: columns whose changes are ignored. A change in any other column of the message is an edit."`
	OnChange   string          `json:"on_change" jsonschema:"enum=alert,enum=suspend,enum=send,default=suspend" jsonschema_description:"Without version or volatile, what happens to a row of query that changes during delivery. alert runs after unless that would destroy the change, suspend keeps the row pending for an operator, and send delivers it again."`

	Channel string `json:"channel,omitempty" jsonschema_description:"PostgreSQL channel to LISTEN on. Each NOTIFY triggers a poll."`
	Repeat  bool   `json:"repeat" jsonschema:"default=false" jsonschema_description:"Run procedure again immediately for as long as it returns rows."`

	MaxRows int `json:"max_rows" jsonschema:"minimum=1,maximum=1000000,default=100000" jsonschema_description:"Maximum number of pending rows that one poll of query lists. A larger backlog is delivered in several polls, and raises an alert."`
}

// Reads declares that locations overlap if they read the same outbox. Queries cannot be compared.
func (Properties) Reads() sdk.Reads {
	return sdk.Reads{
		Equal: []string{"outbox"}, Filters: []string{"query", "procedure"},
		Problem: "reads the same outbox as {{other}}, so rows may be delivered twice",
		Remedy:  "use a single location that lists all send ports in to",
	}
}

// UnnamedRecords implements the method that [sdk.Item].Record describes.
func (p Properties) UnnamedRecords() string {
	switch {
	case p.Outbox != "":
		return "each row of an outbox is a separate event"
	case p.Procedure != "":
		return "each row or result of procedure is a separate request"
	case len(p.Cursor) == 1:
		return "cursor has no second column that identifies a row"
	}
	return ""
}

// withDefaults expands outbox, and makes the cursor the key.
func (p Properties) withDefaults() Properties {
	if len(p.Cursor) > 0 {
		p.Key = p.Cursor
	}
	if p.Outbox == "" {
		return p
	}
	table := p.Driver.QuoteTable(p.Outbox)
	p.Query, p.Column = "SELECT * FROM "+table, cmp.Or(p.Column, "payload")
	if len(p.Key) == 0 {
		p.Key = []string{"id"}
	}
	if p.Properties == nil {
		p.Properties = []string{"aggregatetype", "aggregateid", "type"}
	}
	if p.After == "" && len(p.Cursor) == 0 {
		var equal []string
		for _, column := range p.Key {
			equal = append(equal, p.Driver.Quote(column)+" = :"+column)
		}
		p.After = "DELETE FROM " + table + " WHERE " + strings.Join(equal, " AND ")
	}
	return p
}

// problems collects validation errors.
type problems []error

func (errs *problems) check(bad bool, property, format string, args ...any) {
	if bad {
		*errs = append(*errs, sdk.PropertyErrorf(property, format, args...))
	}
}

// Validate returns the errors that the schema cannot express.
func (p Properties) Validate() error {
	errs := problems(p.Problems())
	modes := slices.DeleteFunc([]string{p.Query, p.Outbox, p.Procedure}, func(s string) bool { return s == "" })
	if errs.check(len(modes) != 1, "query", "set exactly one of query, outbox and procedure"); len(errs) > 0 {
		return errors.Join(errs...)
	}
	errs.check(len(p.Version) > 0 && len(p.Volatile) > 0, "version", "cannot be combined with volatile; remove volatile")
	errs.check(len(p.Version) > 0 && len(p.Cursor) > 0, "version", "cannot be combined with cursor, whose columns are the version")
	errs.check(p.Channel != "" && p.Driver != database.Postgres, "channel", "requires driver: postgres")
	errs.check(len(p.Cursor) > 0 && len(p.Key) > 0, "key", "cannot be combined with cursor, whose columns are the key")
	errs.check(len(p.Cursor) == 0 && (p.Consumer != "" || p.CommitDelay != 0 || p.CursorType != cursorSequence || p.Start != "first"),
		"cursor", "is required for consumer, cursor_type, commit_delay and start")
	if p = p.withDefaults(); p.Procedure != "" {
		p.checkProcedure(&errs)
		return errors.Join(errs...)
	}
	errs.check(p.Message != "row", "message", "result requires procedure, because a whole result has no stable key; procedure can also be a SELECT")
	errs.check(p.Repeat, "repeat", "requires procedure")
	errs.check(len(p.Key) == 0, "key", "is required; list the columns that identify a row, or set cursor")
	p.checkQuery(&errs)
	if len(p.Cursor) > 0 {
		p.checkCursor(&errs)
	} else {
		p.checkAfter(&errs)
	}
	return errors.Join(errs...)
}

// parse returns nil if the statement is invalid.
func (p Properties) parse(errs *problems, property, text string) *database.Statement {
	s, err := database.Parse(p.Driver, text)
	errs.check(err != nil, property, "%v", err)
	if s != nil && property != "after" && len(s.Names) > 0 {
		errs.check(true, property, "cannot have parameters, but has :%s", s.Names[0])
	}
	return s
}

func (p Properties) checkQuery(errs *problems) {
	s := p.parse(errs, "query", p.Query)
	if s == nil {
		return
	}
	const modifies = "must be a single SELECT that only reads; move the change into after, or use procedure"
	if len(s.Words) == 0 || s.Words[0] != "SELECT" && s.Words[0] != "WITH" {
		errs.check(true, "query", modifies)
		return
	}
	errs.check(s.Words[0] == "WITH" && p.Driver == database.SQLServer, "query", "cannot start with WITH on SQL Server; move it into a view")
	depth := 0
	for _, word := range s.Words {
		switch word {
		case "(":
			depth++
		case ")":
			depth--
		case ";", "UPDATE", "DELETE", "INTO":
			errs.check(true, "query", modifies)
			return
		case "ORDER", "LIMIT", "TOP", "FETCH":
			isColumn := word == "TOP" && p.Driver != database.SQLServer
			errs.check(depth == 0 && !isColumn, "query", "must not contain %s: rows are sorted by key, and a limit would let suspended rows block the rest", word)
		}
	}
}

func (p Properties) checkAfter(errs *problems) {
	if p.After == "" {
		errs.check(true, "after", "is required; give the UPDATE or DELETE that marks a delivered row, or use cursor if the table cannot be modified")
		return
	}
	s := p.parse(errs, "after", p.After)
	if s == nil {
		return
	}
	errs.check(slices.Contains(s.Words, ";") && p.Driver != database.SQLServer, "after", "must be a single statement")
	errs.check(len(s.Words) > 0 && slices.Contains([]string{"CALL", "EXEC", "EXECUTE", "SELECT"}, s.Words[0]), "after",
		"must be an UPDATE or DELETE, so that the changed rows can be counted")
	for _, name := range s.Names {
		errs.check(!slices.Contains(p.Key, name), "after", "uses :%s, which is not a key column; add it to key", name)
	}
	for _, column := range p.Key {
		errs.check(!slices.Contains(s.Names, column), "after", "does not use :%s, so it could change a row that was not delivered; compare every key column", column)
	}
}

func (p Properties) checkCursor(errs *problems) {
	errs.check(p.After != "", "after", "cannot be combined with cursor; use key instead of cursor")
	errs.check(p.Consumer == "", "consumer", "is required with cursor; choose a name for the position, such as the table's name")
	errs.check(p.CursorType == cursorXID8 && p.Driver != database.Postgres, "cursor_type", "xid8 requires driver: postgres")
	errs.check(p.CursorType == cursorXID8 && len(p.Cursor) < 2, "cursor", "needs a unique column after the xid8 column, because a transaction can write several rows")
	errs.check(p.CursorType == cursorRowVersion && p.Driver != database.SQLServer, "cursor_type", "rowversion requires driver: sqlserver")
	errs.check(p.CursorType != cursorSequence && p.CommitDelay != 0, "commit_delay", "is not needed with cursor_type: %s", p.CursorType)
	safer := map[database.Driver]string{database.Postgres: "cursor_type: xid8 or ", database.SQLServer: "cursor_type: rowversion or "}[p.Driver]
	errs.check(p.mayLoseRows() && p.CommitDelay.D() <= 0, "cursor",
		"can skip rows, because transactions commit out of order; use %skey and after, or accept the risk by setting commit_delay above the longest writing transaction", safer)
}

// mayLoseRows reports whether a row can commit behind the cursor. SQLite has one writer at a time.
func (p Properties) mayLoseRows() bool {
	return len(p.Cursor) > 0 && p.CursorType == cursorSequence && p.Driver != database.SQLite
}

func (p Properties) checkProcedure(errs *problems) {
	if s := p.parse(errs, "procedure", p.Procedure); s != nil {
		errs.check(slices.Contains(s.Words, "COMMIT"), "procedure", "must not commit, or a crash would lose its rows")
		errs.check(slices.Contains(s.Words, ";") && p.Driver != database.SQLServer, "procedure", "must be a single statement; move the statements into a stored procedure")
	}
	errs.check(p.After != "" || len(p.Cursor) > 0, "procedure", "cannot be combined with after or cursor")
	errs.check(p.Message == "row" && len(p.Key) == 0, "key", "is required, so that rows are not delivered twice after a rollback; list the columns that identify a row")
	errs.check(p.Message == "result" && len(p.Key)+len(p.Properties)+len(p.Version) > 0, "message", "result cannot be combined with key or properties, or with version")
}
