package main

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestValidateNotesASourceThatCannotNameItsRecords(t *testing.T) {
	adapters := builtAdapters(t, "sql", "file")
	app := filepath.Join(t.TempDir(), "app.yaml")
	for settings, want := range map[string]int{
		"cursor: [id]}":                       1,
		"cursor: [updated_at, id]}":           0,
		"cursor: [id]}, ordered: true":        0,
		"cursor: [id]}, record_order: ignore": 0,
	} {
		write(t, app, `
receive_locations:
  rows: {adapter: sql, to: [out], endpoint: {driver: sqlite, database: /db, query: SELECT * FROM t, consumer: c, `+settings+`}
send_ports:
  out: {adapter: file, endpoint: {directory: /out}}
`)
		r := fairlead(t, "validate", app, "--adapters", adapters)
		if r.code != exitOK || strings.Contains(r.out, "warning") || strings.Count(r.err, "note: location rows cannot name its records") != want {
			t.Errorf("%s: exit status %d, output %q, notes %q", settings, r.code, r.out, r.err)
		}
	}
}
