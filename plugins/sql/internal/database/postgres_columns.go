package database

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	_ "time/tzdata" // the machine need not have a database of time zones
)

// postgresColumns is a query for [DB.readColumns]. It reports a domain as its base type.
const postgresColumns = `SELECT column_name::text, replace(replace(replace(data_type, ' without time zone', ''), ' with time zone', 'tz'), 'integer', 'int'),
	CASE data_type WHEN 'money' THEN scale(0::money::numeric) ELSE numeric_scale END, table_name::text, table_schema::text
	FROM information_schema.columns, string_to_array(lower($1), E'\n') names
	WHERE lower(table_name) = ANY (names) AND (lower(table_schema) = ANY (names) OR table_schema = ANY (current_schemas(false)))
	ORDER BY ordinal_position`

// describePostgres adds what a parameter's type does not show: its column's scale, and a domain's base type.
func (db *DB) describePostgres(ctx context.Context, s *Statement, d *description) (err error) {
	if d.targets, err = db.postgresTargets(ctx, s); err != nil || len(s.Names) == 0 {
		return err
	}
	var names strings.Builder
	for _, name := range s.identifiers() {
		fmt.Fprintln(&names, name)
	}
	columns, err := db.readColumns(ctx, postgresColumns, []any{names.String()})
	if err != nil {
		return err
	}
	isDateStyle := func(option string) bool { return strings.EqualFold(option, "DateStyle") }
	statesOrder := slices.ContainsFunc(slices.Collect(maps.Keys(db.Connection.Options)), isDateStyle)
	for i, p := range s.placeholders {
		t, stored := &d.targets[i], columns.byName[columns.destination(p)]
		if isUnknown := t.typeName == "" && t.cast == ""; isUnknown && p.CastType != "" {
			t.typeName, t.castLater = p.CastType, !p.Converted
		} else if isUnknown && !p.Nested {
			t.typeName = stored.typeName
		}
		t.rounds = t.rounds || t.mayRound && (p.IsDirect() || integerTypes[stored.typeName])
		t.scale, t.hasScale = stored.scale, stored.hasScale
		t.guessesOrder = dateTypes[t.typeName] && !statesOrder
		t.dropsZone = (t.typeName == "timestamp" || t.typeName == "time") && !p.Converted
	}
	d.zone, err = db.postgresZone(ctx)
	return err
}

// postgresZone returns the session's time zone.
func (db *DB) postgresZone(ctx context.Context) (*time.Location, error) {
	var name string
	var offset int
	err := db.QueryRowContext(ctx, "SELECT current_setting('TimeZone'), extract(timezone FROM now())::int").Scan(&name, &offset)
	if zone, unknown := time.LoadLocation(name); unknown == nil {
		return zone, err
	}
	return time.FixedZone(name, offset), err // such as <+01>-01
}
