//go:build linux

package regression

import (
	"database/sql"
	"fmt"
	"strings"
	"testing"

	_ "github.com/ncruces/go-sqlite3/driver"
)

// useSQLite points the endpoint at the run's database, which the case's sql fills.
func useSQLite(t *testing.T, r *run, e endpoint) {
	t.Helper()
	file := r.dir + ".db"
	e.properties["database"] = file
	if r.db == nil {
		db, err := sql.Open("sqlite3", "file:"+file+"?_pragma=busy_timeout(30000)&_pragma=journal_mode(wal)")
		must(t, err)
		t.Cleanup(func() { db.Close() })
		_, err = db.ExecContext(t.Context(), r.SQL)
		must(t, err)
		r.db = db
		r.probes = append(r.probes, func(o *outcome) error { return readTables(t, db, o) })
	}
	pending := text(e.properties, "query")
	if outbox := text(e.properties, "outbox"); outbox != "" {
		pending = "SELECT * FROM " + outbox
	}
	if pending != "" && e.properties["cursor"] == nil {
		r.backlogs = append(r.backlogs, func() (int, error) {
			rows, err := query(t, r.db, pending)
			return len(rows), err
		})
	}
}

func readTables(t *testing.T, db *sql.DB, o *outcome) error {
	tables, err := query(t, db, "SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite%'")
	if err != nil {
		return err
	}
	for _, table := range tables {
		rows, err := query(t, db, "SELECT * FROM "+table)
		if err != nil {
			return err
		}
		for _, row := range rows {
			o.add("table %s: %s", table, row)
		}
	}
	return nil
}

// query returns each row as its values, separated by commas.
func query(t *testing.T, db *sql.DB, statement string) (lines []string, err error) {
	rows, err := db.QueryContext(t.Context(), statement)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	columns, err := rows.Columns()
	if err != nil {
		return nil, err
	}
	for rows.Next() {
		targets := make([]any, len(columns))
		for i := range targets {
			targets[i] = new(any)
		}
		if err := rows.Scan(targets...); err != nil {
			return nil, err
		}
		var values []string
		for _, target := range targets {
			values = append(values, fmt.Sprint(*target.(*any)))
		}
		lines = append(lines, strings.Join(values, ", "))
	}
	return lines, rows.Err()
}
