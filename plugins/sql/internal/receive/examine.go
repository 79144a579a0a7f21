package receive

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

// examineColumns warns about key columns that are unsafe according to the server's catalog.
func (t *table) examineColumns(ctx context.Context, x *sdk.Examination, sample []sdk.Item) {
	info, err := t.db.Inspect(ctx, t.query.Table)
	first, _ := info.Column(t.p.Key[0])
	if text := t.orderNotice(first.Type == "uuid" || first.Type == "uniqueidentifier", sample); text != "" {
		x.Warn("%s", text)
	}
	if containsFold(t.volatile, t.p.Column) && len(t.p.Cursor)+len(t.p.Version) == 0 {
		x.Warn("column %s changes on every read, so only the query's other columns reveal an edit; also select the columns that it is built from", t.p.Column)
	}
	what, effect := "key", "are suspended"
	if len(t.p.Cursor) > 0 {
		what, effect = "cursor", "cannot be delivered"
	}
	if err != nil {
		x.Warn("cannot inspect the %s columns of %s: %v", what, t.query.Table, err)
		return
	}
	unique := info.IsUnique(t.p.Key) || t.p.CursorType == cursorRowVersion
	for _, name := range t.p.Key {
		switch column, stored := info.Column(name); {
		case !stored:
			x.Warn("%s column %s is computed, or belongs to a view or another table, so it was not inspected; make sure that the %[1]s is unique and never NULL", what, name)
			unique = true
		case column.Nullable:
			x.Warn("%s column %s is nullable, and rows with NULL %s; declare it NOT NULL", what, name, effect)
		}
	}
	if !unique {
		x.Warn("no unique index covers the %s (%s), and rows with equal values %s; add the primary key to %[1]s", what, strings.Join(t.p.Key, ", "), effect)
	}
	if first.Zoneless && len(t.p.Cursor) > 0 {
		x.Warn("cursor column %s has no time zone, so local times fall behind the position when daylight saving time ends; store UTC, or use a type with a zone", t.p.Key[0])
	}
}

// versionName matches the usual names of version columns. It only makes a suggestion.
var versionName = regexp.MustCompile(`(?i)version|revision|(updated|modified|changed)_?(at|on|date|time)?$`)

// examineVersion checks the version columns, or suggests some.
func (t *table) examineVersion(ctx context.Context, x *sdk.Examination) error {
	ctx, cancel := t.db.Bound(ctx)
	defer cancel()
	sets, err := t.db.Read(ctx, t.db, t.selection().text("q.*", 0), nil, maxResult)
	if err != nil || len(sets) == 0 {
		return t.db.Mark("read the query's columns", err)
	}
	columns := sets[0].Columns
	if t.p.sendsEdits() {
		_, err := pick(sets[0], make([]database.Value, len(columns)), t.p.Version...)
		return err
	}
	if at := slices.IndexFunc(columns, versionName.MatchString); at >= 0 {
		columns = columns[at : at+1]
	}
	columns = slices.DeleteFunc(columns, func(name string) bool { return containsFold(t.volatile, name) })
	x.Warn("an edit during delivery raises an alert and is not sent; to send it, set version to columns that only an edit changes, such as [%s], or to the key if rows are never edited; "+
		"an unordered aggregate, or a column that a receiver or another location changes (even through a trigger), would cause duplicates",
		strings.Join(columns, ", "))
	return nil
}

// orderNotice explains why rows are not picked up in the order of their insertion, if that matters.
// A sample overrides uuidColumn, because some UUIDs increase.
func (t *table) orderNotice(uuidColumn bool, sample []sdk.Item) string {
	if len(sample) > 0 {
		id, err := uuid.Parse(sample[0].Handle.(key)[0].Text)
		uuidColumn = err == nil && id.Version() != 6 && id.Version() != 7
	}
	switch {
	case uuidColumn && len(t.p.Cursor) > 0:
		return fmt.Sprintf("cursor column %s is a UUID, and random ones fall behind the position; start cursor with an increasing column", t.p.Key[0])
	case uuidColumn && t.env.Ordered:
		return fmt.Sprintf("rows are delivered in the order of the UUID column %s, which is random unless the UUIDs are time-based; start key with an increasing column", t.p.Key[0])
	case t.p.CursorType == cursorXID8 && t.env.Ordered:
		return "an xid8 cursor delivers transactions in the order of their first write, not of their commit; if that matters, use key and after with an increasing ID"
	}
	return ""
}
