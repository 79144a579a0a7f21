package receive

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

// table reads rows through the user's query. A listing selects only keys and properties, and Open
// selects one row by its key, so a backlog costs little memory.
type table struct {
	p             Properties
	env           sdk.Env
	db            *database.DB
	query         *database.Statement
	notifications *notifications
}

// selection is a query around the user's query.
type selection struct {
	*table
	conditions []string
	args       []any
	descending bool
}

func (t *table) selection() *selection { return &selection{table: t} }

func (s *selection) column(name string) string { return "q." + s.p.Driver.Quote(name) }

func (s *selection) bind(v database.Value) string {
	s.args = append(s.args, v.KeyArg(s.p.Driver))
	switch s.p.Driver {
	case database.Postgres:
		return "$" + strconv.Itoa(len(s.args))
	case database.SQLServer:
		return "@p" + strconv.Itoa(len(s.args))
	}
	return "?"
}

func (s *selection) where(condition string) *selection {
	s.conditions = append(s.conditions, "("+condition+")")
	return s
}

// equal returns the condition that the first key columns have these values.
func (s *selection) equal(k key) []string {
	var terms []string
	for i, v := range k {
		terms = append(terms, s.column(s.p.Key[i])+" = "+s.bind(v))
	}
	return terms
}

// oneOf selects the rows with these keys.
func (s *selection) oneOf(keys ...key) *selection {
	var terms []string
	for _, k := range keys {
		terms = append(terms, strings.Join(s.equal(k), " AND "))
	}
	return s.where(strings.Join(terms, " OR "))
}

// behind selects the rows that sort after k, or all rows if k is nil. Each product gets the form
// for which it uses an index.
func (s *selection) behind(k key) *selection {
	if k == nil {
		return s
	}
	var columns, terms []string
	if s.p.Driver == database.Postgres || s.p.Driver == database.SQLite {
		for i, v := range k {
			columns, terms = append(columns, s.column(s.p.Key[i])), append(terms, s.bind(v))
		}
		return s.where("(" + strings.Join(columns, ", ") + ") > (" + strings.Join(terms, ", ") + ")")
	}
	for i, v := range k {
		terms = append(terms, strings.Join(append(s.equal(k[:i]), s.column(s.p.Key[i])+" > "+s.bind(v)), " AND "))
	}
	return s.where(strings.Join(terms, " OR "))
}

// text returns the SQL that selects up to limit rows in key order.
func (s *selection) text(columns string, limit int) string {
	top, tail := "", " LIMIT "+strconv.Itoa(limit)
	if s.p.Driver == database.SQLServer {
		top, tail = "TOP "+strconv.Itoa(limit)+" ", ""
	}
	text := "SELECT " + top + columns + " FROM (" + s.query.Source + ") q"
	if len(s.conditions) > 0 {
		text += " WHERE " + strings.Join(s.conditions, " AND ")
	}
	var order []string
	for _, name := range s.p.Key {
		if order = append(order, s.column(name)); s.descending {
			order[len(order)-1] += " DESC"
		}
	}
	return text + " ORDER BY " + strings.Join(order, ", ") + tail
}

// list returns up to limit rows as items, and whether more rows follow.
func (s *selection) list(ctx context.Context, limit int) (items []sdk.Item, more bool, err error) {
	columns := s.p.listedColumns()
	quoted := make([]string, len(columns))
	for i, name := range columns {
		quoted[i] = s.column(name)
	}
	var sets []database.Set
	err = s.db.ReadOnly(ctx, func(ctx context.Context, tx *sql.Tx) (err error) {
		sets, err = s.db.Read(ctx, tx, s.text(strings.Join(quoted, ", "), limit+1), s.args, maxResult)
		return err
	})
	if more = errors.Is(err, database.ErrTooLarge); err != nil && !more {
		s.db.ResetAfter(err)
		// Any other tag would hide a lock timeout from operators.
		return nil, false, sdk.Disconnected(s.db.Mark("run query", err))
	}
	rows := rowsOf(sets)
	if len(rows) > limit {
		rows, more = rows[:limit], true
	}
	for _, row := range rows {
		items = append(items, s.p.item(s.query.Table, columns, row))
	}
	return items, more, nil
}

func rowsOf(sets []database.Set) [][]database.Value {
	if len(sets) == 0 {
		return nil
	}
	return sets[0].Rows
}

// Open implements [sdk.PolledSource].
func (t *table) Open(ctx context.Context, it sdk.Item) (*sdk.Content, error) {
	b, err := t.read(ctx, it)
	if err != nil {
		return nil, err
	}
	return b.content(), nil
}

func (t *table) read(ctx context.Context, it sdk.Item) (body, error) {
	k := it.Handle.(key)
	if k.hasNull() {
		return body{}, sdk.Permanent(fmt.Errorf("row %s has NULL in a key column; correct the row, or exclude it in the query", it.Key))
	}
	ctx, cancel := t.db.Bound(ctx)
	defer cancel()
	s := t.selection().oneOf(k)
	sets, err := t.db.Read(ctx, t.db, s.text("q.*", 2), s.args, maxResult)
	switch rows := rowsOf(sets); {
	case errors.Is(err, database.ErrTooLarge):
		return body{}, sdk.Permanent(fmt.Errorf("read row %s: %w", it.Key, err))
	case err != nil:
		return body{}, t.db.Mark("read row "+it.Key, err)
	case len(rows) == 0:
		return body{}, missing(it)
	case len(rows) > 1:
		return body{}, sdk.Permanent(fmt.Errorf("several rows have the key %s; add a unique column to the key", it.Key))
	}
	return t.p.encodeRow(sets[0], sets[0].Rows[0])
}

// missing returns the error for a listed row that its key does not select. A row with a
// floating-point key may not compare equal to itself, and would otherwise be skipped silently.
func missing(it sdk.Item) error {
	if slices.ContainsFunc(it.Handle.(key), func(v database.Value) bool { return v.Kind == database.Float }) {
		return sdk.Permanent(fmt.Errorf("row %s was not found by its floating-point key; use key columns with an exact type", it.Key))
	}
	return sdk.Gone(fmt.Errorf("the query no longer returns row %s", it.Key))
}

// Close implements [sdk.PolledSource].
func (t *table) Close() error {
	t.notifications.stop()
	return t.db.Close()
}

// Examine reads the content of examinedRows rows, and shows previewBytes of the first previewRows.
const (
	examinedRows = 20
	previewRows  = 3
	previewBytes = 200
)

// preview returns the start of a message as one line.
func preview(data []byte) string {
	if !utf8.Valid(data) {
		return fmt.Sprintf("%d bytes of binary data", len(data))
	}
	text := strings.Join(strings.Fields(strings.ToValidUTF8(string(data[:min(len(data), previewBytes)]), "")), " ")
	if len(data) > previewBytes {
		text += "..."
	}
	return text
}

// examine connects, and shows the rows that the selection would pick up.
func (s *selection) examine(ctx context.Context, x *sdk.Examination) error {
	if err := examineConnection(ctx, s.db, x); err != nil {
		return err
	}
	items, more, err := s.list(ctx, s.p.MaxRows)
	if err != nil {
		return err
	}
	x.Step("query", fmt.Sprintf("%d rows", len(items)))
	if more {
		x.Warn("the query returns more rows than one poll lists")
	}
	for i, it := range items {
		size := int64(-1)
		if i < examinedRows {
			b, err := s.read(ctx, it)
			if sdk.IsDisconnected(err) {
				return err
			} else if err != nil {
				x.Warn("%v", err)
			}
			if size = int64(len(b.data)); err == nil && i < previewRows {
				x.Step("row "+it.Key, preview(b.data))
			}
		}
		x.Take(it.Key, size, time.Time{})
	}
	return nil
}

func examineConnection(ctx context.Context, db *database.DB, x *sdk.Examination) error {
	version, err := db.Version(ctx)
	if err != nil {
		return db.Mark("log in", err)
	}
	x.Step("connect", version)
	return nil
}
