package database

import (
	"context"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/outline"
)

// tableColumns describes the columns of all tables that a statement names. Names are in upper case.
type tableColumns struct {
	byName map[string]target
	// names has the column at each [outline.Position].
	names map[string]string
}

// readColumns runs a query for the name, type, scale, table and schema of columns, in their tables' order.
func (db *DB) readColumns(ctx context.Context, query string, args []any) (tableColumns, error) {
	c := tableColumns{byName: map[string]target{}, names: map[string]string{}}
	sets, err := db.Read(ctx, db, query, args, 16<<20)
	if err != nil {
		return c, err
	}
	counts := map[[2]string]int{}
	for _, row := range sets[0].Rows {
		name, t := strings.ToUpper(row[0].Text), target{typeName: row[1].Text}
		t.scale, err = strconv.Atoi(row[2].Text)
		t.hasScale = err == nil
		if other, repeated := c.byName[name]; repeated {
			t = commonTarget(t, other)
		}
		c.byName[name] = t

		table := [2]string{row[3].Text, row[4].Text}
		position := outline.Position(strings.ToUpper(row[3].Text), counts[table])
		counts[table]++
		if other, repeated := c.names[position]; repeated && other != name {
			name = "" // the table exists in two schemas
		}
		c.names[position] = name
	}
	return c, nil
}

// destination returns the name of the column that receives a placeholder's value, or "".
func (c tableColumns) destination(p outline.Placeholder) string {
	if _, isName := c.byName[p.Destination]; isName {
		return p.Destination
	}
	return c.names[p.Destination]
}

// identifiers returns the words that may name a schema, table or procedure.
func (s *Statement) identifiers() (names []any) {
	seen := map[string]bool{}
	for _, l := range s.tokens(s.Source) {
		if name := outline.Unquote(s.Source[l.Start:l.End]); outline.IsName(l.Text) && !seen[name] {
			names, seen[name] = append(names, name), true
		}
	}
	return names
}

// textOrNumber is the type of a name that belongs to a text column and to a numeric one.
const textOrNumber = "text or number"

// commonTarget returns a target whose checks are valid for two columns of the same name.
func commonTarget(a, b target) target {
	switch {
	case a == b, a.isText() && b.isText(), integerTypes[a.typeName] && integerTypes[b.typeName]:
		return a
	case mySQLTimeTypes[a.typeName] && mySQLTimeTypes[b.typeName]:
		return a
	case a.isNumber() && b.isNumber():
		return target{typeName: "decimal", scale: max(a.scale, b.scale), hasScale: a.hasScale && b.hasScale}
	case (a.mayBeText() || a.isNumber()) && (b.mayBeText() || b.isNumber()):
		return target{typeName: textOrNumber}
	}
	return target{}
}

func (t target) mayBeText() bool { return t.isText() || t.typeName == textOrNumber }
