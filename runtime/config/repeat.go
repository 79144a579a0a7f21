package config

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// An entry with for_each becomes one ordinary entry for each row of a table. That happens when the file
// is read, so validation and the runtime see only the result.

const (
	forEachKey = "for_each"
	// entryKeyword holds a repeated list entry that is not a mapping.
	entryKeyword = "entry"
)

// namedSections are the sections whose entries can be repeated under the names NAME-KEY.
var namedSections = []string{"receive_locations", "send_ports", "counters"}

// Repetition describes a location, port or route that stands for one row of a table. It is empty for
// all others, and only affects how they are displayed.
type Repetition struct {
	ForEach string `json:"for_each,omitempty" jsonschema_description:"Table for each of whose rows this entry is repeated, with the row's key appended to its name. Its values can contain ${row} for that key, and ${row:COLUMN}."`
	// NamePattern is equal for the copies of one entry. It is their name with * in place of the row's key.
	NamePattern string `json:"name_pattern,omitempty" jsonschema:"-"`
}

// repetition marks the tree of an entry that was generated for a row.
type repetition struct {
	row *tableRow
	// name is the entry's name in the file.
	name string
	// citation is the row's path and position, for findings.
	citation string
}

// repeater expands the tables of one file.
type repeater struct {
	*document
	declared *tree
	tables   map[string]*table // the ones that are used
	// size is about the number of bytes that the rows have added.
	size int
}

// Expand returns a deployment file as YAML, with its variables and tables replaced by their results. It
// validates nothing else. If they have errors, the error is of type [Findings].
func Expand(name string, data []byte) ([]byte, error) {
	d := readExpanded(name, data)
	if _, err := d.result(); err != nil {
		return nil, err
	}
	return encodeWithLines(d.root.node())
}

// WrittenNames maps the section and name of each location and port to the name of its entry in a
// deployment file. The two differ for an entry with for_each. It is empty if the file cannot be expanded.
func WrittenNames(name string, data []byte) map[[2]string]string {
	names := map[[2]string]string{}
	root := readExpanded(name, data).root
	for _, section := range []string{"receive_locations", "send_ports"} {
		if root == nil || root.child(section) == nil {
			continue
		}
		for endpoint, entry := range root.child(section).fields {
			names[[2]string{section, endpoint}] = endpoint
			if entry.repetition != nil {
				names[[2]string{section, endpoint}] = entry.repetition.name
			}
		}
	}
	return names
}

// readExpanded parses a deployment file, and expands its variables and tables. The root may be nil.
func readExpanded(name string, data []byte) *document {
	d := &document{file: name, minimal: "at least hosts, receive_locations and send_ports; to run nothing, use hosts: {}"}
	if d.parse(data); d.root != nil {
		d.expandVariables()
		d.expandTables()
	}
	return d
}

// expandTables repeats the entries that have for_each, and removes the tables.
// After an error, entries are missing, so it leaves no tree: validating one would only add noise.
func (d *document) expandTables() {
	before := d.errors
	r := repeater{document: d, declared: newMap(position{}), tables: map[string]*table{}}
	d.value, _ = d.root.plain().(map[string]any) // for the paths in findings
	if t := d.root.child(tablesKey); t != nil && t.kind == mapKind {
		r.declared = t
	} else if t != nil && !isEmpty(t) {
		d.errorf(keyPath{tablesKey}, "write them as NAME: {rows: ...}", "must be a mapping")
	}
	// Findings refer to the tree as it is written, so it is replaced last.
	expanded := d.root.without(tablesKey)
	for _, key := range expanded.keys {
		switch section := expanded.fields[key]; {
		case slices.Contains(namedSections, key) && section.kind == mapKind:
			expanded.fields[key] = r.section(section, keyPath{key})
		case key != "application": // access is checked on the name as it is written
			expanded.fields[key] = r.copy(section, keyPath{key}, nil)
		}
	}
	if d.errors > before {
		d.root, d.value = nil, nil
		return
	}
	if !d.failed() {
		r.checkUnused()
	}
	d.rowsMayBeRouted = mayRouteRows(d.root.child("receive_locations"))
	d.root = expanded
	d.value, _ = d.root.plain().(map[string]any)
	d.tableNames = r.declared.keys
}

func (r *repeater) checkUnused() {
	for _, name := range r.declared.keys {
		if t := r.tables[name]; t != nil {
			r.checkUnusedColumns(t)
		} else {
			r.add(Warning, keyPath{tablesKey, name}, true, "is not used", "add for_each: "+name+" to an entry, or remove the table")
		}
	}
}

// section expands a mapping of named entries.
func (r *repeater) section(written *tree, p keyPath) *tree {
	out := written.only()
	for _, name := range written.keys {
		entry, at := written.fields[name], p.with(name)
		if entry.child(forEachKey) == nil {
			out.set(name, r.copy(entry, at, nil))
			continue
		}
		for _, repeated := range r.repeat(entry, at, name) {
			generated := name + "-" + repeated.repetition.row.key
			taken := out.child(generated) != nil
			if other := written.child(generated); taken || other != nil && other.child(forEachKey) == nil {
				r.refuse(at, repeated.repetition.row, "rename the entry or the row", "the name %s is already in use", generated)
				continue
			}
			out.set(generated, repeated)
		}
	}
	return out
}

// list expands a list. Its entries can be repeated, unless it is within an entry for a row.
func (r *repeater) list(written *tree, p keyPath, row *tableRow) *tree {
	out := *written
	out.items = nil
	for i, item := range written.items {
		at := p.with(strconv.Itoa(i))
		// Without tables, for_each may be a property of an adapter that is older than they are.
		isRepeated := item.child(forEachKey) != nil && (len(r.declared.keys) > 0 || isRoute(at))
		switch {
		case !isRepeated:
			if c := r.copy(item, at, row); c != nil {
				if len(out.items) != i {
					c.movedFrom = r.format(at)
				}
				out.items = append(out.items, c)
			}
		case row != nil:
			r.refuse(at.with(forEachKey), nil, "put the list into a column of the outer table", "cannot be used within an entry that has for_each")
		default:
			out.items = append(out.items, r.repeat(item, at, routeName(written, i))...)
		}
	}
	return &out
}

// repeat returns a copy of an entry for each row of its table.
func (r *repeater) repeat(written *tree, p keyPath, name string) (copies []*tree) {
	t := r.table(written.child(forEachKey), p.with(forEachKey))
	if t == nil {
		return nil
	}
	template := written.without(forEachKey)
	if slices.Equal(template.keys, []string{entryKeyword}) {
		template, p = template.child(entryKeyword), p.with(entryKeyword)
	}
	for _, row := range t.rows {
		if !r.grow(template.size(), p) {
			return nil
		}
		c := r.copy(template, p, row)
		if c == nil {
			continue
		}
		c.movedFrom = r.format(p)
		c.repetition = &repetition{row: row, name: name, citation: r.formatPosition(row.path())}
		if label := c.child("name"); isRoute(p) && label != nil && !mentions(template.child("name"), rowUse) {
			label.value = label.text() + "-" + row.key
		}
		copies = append(copies, c)
	}
	return copies
}

// routeName returns a name for an entry of a list that differs from that of the entry before it. Only routes use it.
func routeName(list *tree, i int) string {
	name := list.items[i].textAt("name")
	if name == "" || rowUse.MatchString(name) || i > 0 && list.items[i-1].textAt("name") == name {
		return fmt.Sprint("route-", i+1)
	}
	return name
}

// isRoute reports whether a path leads to a top-level route or a port's response route.
func isRoute(p keyPath) bool {
	return len(p) == 2 && p[0] == "routes" || len(p) == 4 && p[2] == "response_routes"
}

// table returns the table that a for_each names, or nil.
func (r *repeater) table(reference *tree, p keyPath) *table {
	name, _ := reference.value.(string)
	if reference.kind != scalarKind {
		r.refuse(p, nil, "declare the rows under tables, and write its name here", "must be the name of a table")
		return nil
	}
	if r.declared.child(name) == nil {
		r.refuse(p, nil, r.suggestion(name, r.declared.keys, "tables", "declare it under tables"), "there is no table %s", quoted(name))
		return nil
	}
	if r.tables[name] == nil {
		r.tables[name] = r.readTable(name, r.declared.child(name))
	}
	return r.tables[name]
}

// copy returns a value with its lists expanded and, if row is not nil, with that row's values. The
// result is nil if the whole value is an optional column that the row lacks.
func (r *repeater) copy(written *tree, p keyPath, row *tableRow) *tree {
	switch written.kind {
	case scalarKind:
		return r.scalar(written, p, row)
	case listKind:
		return r.list(written, p, row)
	}
	out := written.only()
	for _, key := range written.keys {
		if row != nil && rowUse.MatchString(key) {
			r.refuse(p.with(key), nil, "use it only in values", "a key cannot refer to a row")
		}
		if c := r.copy(written.fields[key], p.with(key), row); c != nil {
			out.set(key, c)
		}
	}
	return out
}

// grow counts the bytes that a row adds, and reports whether they are within the limit.
func (r *repeater) grow(size int, p keyPath) bool {
	wasWithin := r.size <= MaxStored
	r.size += size
	if wasWithin && r.size > MaxStored {
		r.refuse(p, nil, "divide the rows among several applications", "tables expand the deployment beyond %s", megabytes(MaxStored))
	}
	return r.size <= MaxStored
}

// refuse adds an error at a path in the file as it is written. If row is nil, it applies to all rows.
func (r *repeater) refuse(p keyPath, row *tableRow, remedy, problem string, args ...any) {
	if r.isHandled(p) {
		return
	}
	f := r.newFinding(Error, p, false, fmt.Sprintf(problem, args...), remedy)
	if row == nil {
		r.handle(p)
	} else {
		f.row = r.formatPosition(row.path())
	}
	r.found(f)
}

// markRepetitions records the tables and the repeated entries in the parsed deployment.
func (c *deploymentCheck) markRepetitions(d *Deployment) {
	for _, name := range c.tableNames {
		if d.Tables == nil {
			d.Tables = map[string]Table{}
		}
		d.Tables[name] = Table{}
	}
	for name, l := range d.ReceiveLocations {
		l.Repetition = c.root.child("receive_locations").child(name).repetition.describe(name)
		d.ReceiveLocations[name] = l
	}
	for name, p := range d.SendPorts {
		p.Repetition = c.root.child("send_ports").child(name).repetition.describe(name)
		d.SendPorts[name] = p
	}
	for i := range d.Routes {
		d.Routes[i].Repetition = c.root.child("routes").items[i].repetition.describe("")
	}
}

// describe returns the zero value if r is nil. An endpoint's name may have the suffix of a batch.
func (r *repetition) describe(endpoint string) Repetition {
	if r == nil {
		return Repetition{}
	}
	suffix := strings.TrimPrefix(endpoint, r.name+"-"+r.row.key)
	return Repetition{ForEach: r.row.table.name, NamePattern: r.name + "-*" + suffix}
}
