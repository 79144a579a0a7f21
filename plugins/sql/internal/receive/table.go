package receive

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"golang.org/x/sync/semaphore"

	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

// table reads rows through the user's query. A listing selects only keys and properties, and Open
// reads a page of rows by their keys, so a backlog costs little memory.
type table struct {
	p               Properties
	env             sdk.Env
	db              *database.DB
	query           *database.Statement
	notifications   *notifications
	warnings, notes *warnings

	pages     *pages
	relisting atomic.Pointer[relisting]
	// reading is held while a page is read.
	reading *semaphore.Weighted
	// measured means that a first row has shown how large pages can be. It belongs to reading.
	measured bool
	// volatile holds the columns that a digest ignores.
	volatile []string
}

// name returns a row's item key.
func (t *table) name(k key) string { return t.p.itemKey(t.query.Table, k) }

// listed prepares for the reads that follow a listing of the rows after from.
func (t *table) listed(items []sdk.Item, from key) {
	t.relisting.Store(&relisting{from: from})
	if t.pages.setListing(items); len(items) > 0 {
		t.notes.set("order", t.orderNotice(false, items))
	}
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

func (s *selection) columns(names []string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = s.column(name)
	}
	return strings.Join(quoted, ", ")
}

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
	// MariaDB's IN compares a decimal column with bound digits in floating point.
	if len(s.p.Key) == 1 && len(keys) > 1 && (s.p.Driver != database.MySQL || keys[0][0].Kind == database.Integer) {
		for _, k := range keys {
			terms = append(terms, s.bind(k[0]))
		}
		return s.where(s.column(s.p.Key[0]) + " IN (" + strings.Join(terms, ", ") + ")")
	}
	for _, k := range keys {
		terms = append(terms, strings.Join(s.equal(k), " AND "))
	}
	return s.where(strings.Join(terms, " OR "))
}

// notNull selects the rows that have a value in every key column.
func (s *selection) notNull() *selection {
	for _, name := range s.p.Key {
		s.where(s.column(name) + " IS NOT NULL")
	}
	return s
}

// behind selects the rows that sort after k, or all rows if k is nil.
func (s *selection) behind(k key) *selection {
	if k == nil {
		return s
	}
	return s.compare(k, ">")
}

// upTo selects the rows that do not sort after k.
func (s *selection) upTo(k key) *selection { return s.compare(k, "<=") }

// compare gives each product the form for which it uses an index.
func (s *selection) compare(k key, operator string) *selection {
	var columns, terms []string
	if s.p.Driver == database.Postgres || s.p.Driver == database.SQLite {
		for i, v := range k {
			columns, terms = append(columns, s.column(s.p.Key[i])), append(terms, s.bind(v))
		}
		return s.where("(" + strings.Join(columns, ", ") + ") " + operator + " (" + strings.Join(terms, ", ") + ")")
	}
	for i, v := range k {
		op := operator
		if i < len(k)-1 {
			op = op[:1]
		}
		terms = append(terms, strings.Join(append(s.equal(k[:i]), s.column(s.p.Key[i])+" "+op+" "+s.bind(v)), " AND "))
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
	var sets []database.Set
	err = s.db.ReadOnly(ctx, func(ctx context.Context, tx *sql.Tx) (err error) {
		sets, err = s.db.Read(ctx, tx, s.text(s.columns(columns), limit+1), s.args, maxResult)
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

// last is list in descending order.
func (s *selection) last(ctx context.Context, limit int) ([]sdk.Item, bool, error) {
	s.descending = true
	return s.list(ctx, limit)
}

// count returns the number of rows, up to limit.
func (s *selection) count(ctx context.Context, limit int) (n int, err error) {
	err = s.db.ReadOnly(ctx, func(ctx context.Context, tx *sql.Tx) error {
		return tx.QueryRowContext(ctx, "SELECT count(*) FROM ("+s.text("1 AS one", limit)+") counted", s.args...).Scan(&n)
	})
	return n, err
}

func rowsOf(sets []database.Set) [][]database.Value {
	if len(sets) == 0 {
		return nil
	}
	return sets[0].Rows
}

func (t *table) read(ctx context.Context, it sdk.Item) (body, error) {
	set, err := t.readRow(ctx, it)
	if err != nil {
		return body{}, err
	}
	return t.p.encodeRow(set, set.Rows[0])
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
	return strings.Join(strings.Fields(plaintext.Shorten(string(data), previewBytes)), " ")
}

// examine connects, and shows the rows that the selection would pick up.
func (s *selection) examine(ctx context.Context, x *sdk.Examination) error {
	if err := examineConnection(ctx, s.db, x); err != nil {
		return err
	}
	items, more, err := s.list(ctx, s.p.MaxRows)
	if err = cmp.Or(err, s.checkKeyOrder(items)); err != nil {
		return err
	}
	x.Step("query", fmt.Sprintf("%d rows", len(items)))
	s.examineColumns(ctx, x, items)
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
	return db.ExamineZone(ctx, x.Warn)
}
