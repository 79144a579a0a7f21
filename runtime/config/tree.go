package config

import (
	"bytes"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/internal/lib/bom"
)

const (
	// maxFileBytes limits the file size, because a deployment is a single ledger entry.
	maxFileBytes = 1 << 20
	// maxDepth and maxNodes limit how far a small file can expand.
	maxDepth = 64
	maxNodes = 200_000
)

type treeKind int

const (
	scalarKind treeKind = iota
	mapKind
	listKind
)

// position counts from 1; the zero position is none.
type position struct{ line, column int }

// tree is a parsed value with its position.
type tree struct {
	kind treeKind
	// key is the position of the value's key, if it has one; at is the position of the value.
	key, at position
	keys    []string // of a map, in the file's order
	fields  map[string]*tree
	items   []*tree
	value   any // of a scalar: string, bool, int64, uint64, float64, nil, or json.Number from a table
	// written is the original spelling of a value that is not a string, such as 0640 for 416.
	written string
	// movedFrom is the path in the file of a value that a table or batch has put elsewhere.
	movedFrom  string
	repetition *repetition
}

func newMap(at position) *tree {
	return &tree{kind: mapKind, at: at, fields: map[string]*tree{}}
}

func (t *tree) set(key string, v *tree) {
	if _, ok := t.fields[key]; !ok {
		t.keys = append(t.keys, key)
	}
	t.fields[key] = v
}

// child returns the value under a key or an index, nil if there is none.
func (t *tree) child(segment string) *tree {
	switch t.kind {
	case mapKind:
		return t.fields[segment]
	case listKind:
		if i, ok := index(segment); ok && i < len(t.items) {
			return t.items[i]
		}
	}
	return nil
}

// descend returns the value at the path, nil if there is none.
func (t *tree) descend(p []string) *tree {
	for _, segment := range p {
		if t = t.child(segment); t == nil {
			return nil
		}
	}
	return t
}

// where returns the place that a message about this value points to: a scalar's
// own, a container's key.
func (t *tree) where() position {
	if t.kind != scalarKind && t.key != (position{}) {
		return t.key
	}
	return t.at
}

// plain converts the tree to map[string]any, []any and scalars.
func (t *tree) plain() any {
	switch t.kind {
	case mapKind:
		m := make(map[string]any, len(t.fields))
		for k, v := range t.fields {
			m[k] = v.plain()
		}
		return m
	case listKind:
		l := make([]any, len(t.items))
		for i, v := range t.items {
			l[i] = v.plain()
		}
		return l
	default:
		return t.value
	}
}

// fill replaces a null with an empty mapping where the schema expects one, so that a section
// whose lines are all commented out counts as omitted.
func (t *tree) fill(schema map[string]any) {
	for _, item := range t.items {
		item.fill(object(schema, "items"))
	}
	for _, k := range t.keys {
		v, sub := t.fields[k], subschema(schema, k)
		if v.kind == scalarKind && v.value == nil && sub["type"] == "object" {
			empty := newMap(v.at)
			empty.key = v.key
			t.fields[k] = empty
			continue
		}
		v.fill(sub)
	}
}

// parse reads a file into a tree. Parts that a tree cannot represent become findings; a nil tree
// means that the file could not be parsed.
func (d *document) parse(data []byte) {
	if len(data) > maxFileBytes {
		d.syntax(position{1, 1}, "is larger than 1 MiB", "split it, or check that this is the right file")
		return
	}
	data = bom.Strip(data)
	d.lines = bytes.Split(data, []byte("\n"))
	if at, bad := firstUnreadable(data); bad {
		d.syntax(at, "contains invalid UTF-8 or a control character", "save the file as UTF-8 without control characters")
		return
	}
	if len(bytes.TrimSpace(data)) == 0 {
		d.syntax(position{1, 1}, "the file is empty", "add "+d.minimal)
		return
	}
	switch strings.ToLower(filepath.Ext(d.file)) {
	case ".json":
		d.root = d.parseJSON(data)
	case ".toml":
		d.root = d.parseTOML(data)
	default:
		d.root = d.parseYAML(data)
	}
	if d.root != nil && d.root.kind != mapKind {
		d.syntax(d.root.at, "contains "+describe(d.root.plain(), d.root.written)+", want keys and values", "add "+d.minimal)
		d.root = nil
	}
}

// firstUnreadable finds the first control character or invalid UTF-8 byte.
func firstUnreadable(data []byte) (position, bool) {
	for i := 0; i < len(data); {
		r, n := utf8.DecodeRune(data[i:])
		control := r < 0x20 && r != '\t' && r != '\n' && r != '\r' || r >= 0x7f && r < 0xa0
		if control || r == utf8.RuneError && n == 1 || r == 0xfeff {
			return positionOf(data, i), true
		}
		i += n
	}
	return position{}, false
}

// positionOf converts a byte offset to a position.
func positionOf(data []byte, offset int) position {
	offset = max(0, min(offset, len(data)))
	before := data[:offset]
	start := bytes.LastIndexByte(before, '\n') + 1
	return position{
		line:   bytes.Count(before, []byte("\n")) + 1,
		column: utf8.RuneCount(before[start:]) + 1,
	}
}

func (t *tree) remove(key string) {
	delete(t.fields, key)
	t.keys = slices.DeleteFunc(t.keys, func(k string) bool { return k == key })
}

// only returns a mapping with some of the keys. It is a copy, because YAML aliases share their trees.
func (t *tree) only(keys ...string) *tree {
	c := newMap(t.at)
	c.key, c.movedFrom, c.repetition = t.key, t.movedFrom, t.repetition
	for _, key := range t.keys {
		if slices.Contains(keys, key) {
			c.set(key, t.fields[key])
		}
	}
	return c
}

func (t *tree) without(keys ...string) *tree {
	return t.only(slices.DeleteFunc(slices.Clone(t.keys), func(key string) bool { return slices.Contains(keys, key) })...)
}

// copyTo returns a deep copy whose values all have the given position.
func (t *tree) copyTo(key, at position) *tree {
	c := &tree{kind: t.kind, key: key, at: at, value: t.value, written: t.written, fields: map[string]*tree{}}
	for _, k := range t.keys {
		c.set(k, t.fields[k].copyTo(key, at))
	}
	for _, item := range t.items {
		c.items = append(c.items, item.copyTo(key, at))
	}
	return c
}

// size estimates the length of the tree as text.
func (t *tree) size() int {
	const perValue = 16
	text, _ := t.value.(string)
	n := perValue + len(text) + len(t.written)
	for key, v := range t.fields {
		n += len(key) + v.size()
	}
	for _, item := range t.items {
		n += item.size()
	}
	return n
}
