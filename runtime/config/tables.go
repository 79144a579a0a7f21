package config

const (
	tablesKey         = "tables"
	rowsKey           = "rows"
	columnDefaultsKey = "defaults"
)

// Table holds the values that differ between repeated entries, such as the ports of trading partners.
// In a parsed deployment it is empty, because the entries have been expanded.
type Table struct {
	Defaults map[string]any `json:"defaults,omitempty" jsonschema_description:"Values by column, for the rows that lack that column. A column that is null here is optional: a setting whose whole value is that column is then left out."`
	Rows     map[string]any `json:"rows,omitempty" jsonschema:"required" jsonschema_description:"Rows by key, each with its values by column. A key has lowercase letters, digits and dashes."`
}

// table is a table in a file.
type table struct {
	name     string
	defaults *tree
	// rows are sorted by key, so that their order in the file changes nothing.
	rows []*tableRow
	// columns has the name of each column that a row or a default has.
	columns map[string]bool
	used    map[string]bool
}

type tableRow struct {
	table *table
	key   string
	cells *tree
}

func (r *tableRow) path() keyPath { return keyPath{tablesKey, r.table.name, rowsKey, r.key} }

// readTable returns a table without rows if it is malformed.
func (d *document) readTable(name string, written *tree) *table {
	at := keyPath{tablesKey, name}
	t := &table{name: name, defaults: newMap(written.at), columns: map[string]bool{}, used: map[string]bool{}}
	rows := written.child(rowsKey)
	if rows == nil || rows.kind != mapKind || len(rows.keys) == 0 {
		d.errorf(at.with(rowsKey), "write them under rows as KEY: {COLUMN: VALUE}, such as acme: {url: ...}", "must be a mapping with at least one row")
		return t
	}
	before := d.errors
	for _, key := range written.without(rowsKey, columnDefaultsKey).keys {
		d.keyErrorf(at.with(key), "a table has only rows and defaults", "unknown key")
	}
	if defaults := written.child(columnDefaultsKey); defaults != nil {
		t.defaults = defaults
		d.readColumns(t, at.with(columnDefaultsKey), defaults)
	}
	for _, key := range sortedKeys(rows.fields) {
		row := &tableRow{table: t, key: key, cells: rows.fields[key]}
		if !validName.MatchString(key) {
			d.keyErrorf(row.path(), nameRemedy(key), "%s is not a valid key, because it becomes part of names", quoted(key))
		}
		d.readColumns(t, row.path(), row.cells)
		t.rows = append(t.rows, row)
	}
	if d.errors > before {
		t.rows = nil
	}
	return t
}

func (d *document) readColumns(t *table, at keyPath, cells *tree) {
	if cells.kind != mapKind && !isEmpty(cells) {
		d.errorf(at, "write it as {COLUMN: VALUE}", "must be a mapping")
	}
	for _, column := range cells.keys {
		t.columns[column] = true
		if !variableName.MatchString(column) {
			d.keyErrorf(at.with(column), "use only letters, digits and underscores", "%s is not a valid column name", quoted(column))
		} else if mentions(cells.fields[column], rowUse) {
			d.errorf(at.with(column), "combine the values where they are used", "cannot refer to its row")
		}
	}
}

// checkUnusedColumns reports each column that no entry refers to. A misspelled column is an error,
// because its row would silently get the default.
func (d *document) checkUnusedColumns(t *table) {
	used := sortedKeys(t.used)
	reported := map[string]bool{}
	for _, row := range t.rows {
		for _, column := range row.cells.keys {
			if t.used[column] {
				continue
			}
			at := row.path().with(column)
			meant := d.didYouMean(column, used)
			if meant != "" && row.cells.child(meant) == nil {
				d.keyErrorf(at, "did you mean "+meant+"?", "is not used")
			} else if !reported[column] {
				reported[column] = true
				d.add(Warning, at, true, "is not used", "refer to it as ${row:"+column+"}, or make it a comment")
			}
		}
	}
}
