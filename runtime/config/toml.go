package config

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/knadh/koanf/parsers/toml/v2"
	gotoml "github.com/pelletier/go-toml/v2"
	"github.com/pelletier/go-toml/v2/unstable"
)

// parseTOML reads a TOML file: values with koanf's parser, and key positions from the syntax
// tree. Values have no positions, so findings point to their keys.
func (d *document) parseTOML(data []byte) *tree {
	// The library recurses at every bracket and has no depth limit.
	if deepest(data) > maxDepth {
		d.syntax(position{1, 1}, "is nested too deeply", "reduce the nesting")
		return nil
	}
	values, err := toml.Parser().Unmarshal(data)
	if err != nil {
		at := position{1, 1}
		var wrong *gotoml.DecodeError
		if errors.As(err, &wrong) {
			at.line, at.column = wrong.Position()
		}
		text := strings.TrimPrefix(err.Error(), "toml: ")
		d.syntax(at, "invalid TOML: "+text, "check for a missing quote, a missing bracket or a duplicate key")
		return nil
	}
	places, written := tomlPlaces(data)
	root := d.tomlTree(values, nil, places, position{1, 1})
	for path, text := range written {
		if t := root.descend(strings.Split(path, "\x00")); t != nil {
			t.written = text
		}
	}
	return root
}

// deepest returns the maximum bracket depth. It also counts brackets in strings and comments,
// which is accurate enough for a limit.
func deepest(data []byte) int {
	depth, most := 0, 0
	for _, c := range data {
		switch c {
		case '[', '{':
			depth++
			most = max(most, depth)
		case ']', '}':
			depth = max(0, depth-1)
		}
	}
	return most
}

func (d *document) tomlTree(v any, path []string, places map[string]position, parent position) *tree {
	at, ok := places[joined(path)]
	if !ok {
		at = parent
	}
	switch v := v.(type) {
	case map[string]any:
		t := newMap(at)
		for k, value := range v {
			t.set(k, d.tomlTree(value, append(slices.Clone(path), k), places, at))
		}
		slices.SortStableFunc(t.keys, func(a, b string) int {
			return t.fields[a].key.compare(t.fields[b].key)
		})
		t.key = at
		return t
	case []any:
		t := &tree{kind: listKind, key: at, at: at}
		for i, value := range v {
			t.items = append(t.items, d.tomlTree(value, append(slices.Clone(path), strconv.Itoa(i)), places, at))
		}
		return t
	case float64:
		if math.IsNaN(v) || math.IsInf(v, 0) {
			d.syntax(at, "is not a finite number", "use a number such as 1.5")
			return &tree{key: at, at: at}
		}
		return &tree{key: at, at: at, value: v}
	case string, bool, int64, uint64:
		return &tree{key: at, at: at, value: v}
	default: // dates and times
		return &tree{key: at, at: at, value: fmt.Sprint(v)}
	}
}

// tomlPlaces returns the position of each key and the spelling of each number, by joined path.
func tomlPlaces(data []byte) (places map[string]position, written map[string]string) {
	r := tomlReader{data: data, places: map[string]position{}, written: map[string]string{}, tables: map[string]int{}}
	p := unstable.Parser{}
	p.Reset(data)
	for p.NextExpression() {
		switch e := p.Expression(); e.Kind {
		case unstable.Table:
			r.prefix = r.note(nil, e.Key())
		case unstable.ArrayTable:
			r.prefix = r.note(nil, e.Key())
			n := r.tables[joined(r.prefix)]
			r.tables[joined(r.prefix)] = n + 1
			at := r.places[joined(r.prefix)]
			r.prefix = append(r.prefix, strconv.Itoa(n))
			r.places[joined(r.prefix)] = at
		case unstable.KeyValue:
			r.keyValue(r.prefix, e)
		}
	}
	return r.places, r.written
}

type tomlReader struct {
	data   []byte
	prefix []string
	places map[string]position
	// written are the texts of numbers.
	written map[string]string
	tables  map[string]int // entries so far of each array of tables
}

// note records the keys of a dotted key and returns the whole path.
func (r *tomlReader) note(prefix []string, keys unstable.Iterator) []string {
	path := slices.Clone(prefix)
	for keys.Next() {
		// A table under an array of tables belongs to the latest entry.
		if n := r.tables[joined(path)]; n > 0 {
			path = append(path, strconv.Itoa(n-1))
		}
		k := keys.Node()
		path = append(path, string(k.Data))
		if _, ok := r.places[joined(path)]; !ok {
			r.places[joined(path)] = positionOf(r.data, int(k.Raw.Offset))
		}
	}
	return path
}

func (r *tomlReader) keyValue(prefix []string, e *unstable.Node) {
	r.value(r.note(prefix, e.Key()), e.Value())
}

func (r *tomlReader) value(path []string, v *unstable.Node) {
	children := v.Children()
	switch v.Kind {
	case unstable.Integer, unstable.Float:
		r.written[joined(path)] = string(v.Data)
	case unstable.InlineTable:
		for children.Next() {
			r.keyValue(path, children.Node())
		}
	case unstable.Array:
		for i := 0; children.Next(); {
			if children.Node().Kind == unstable.Comment {
				continue
			}
			r.value(append(slices.Clone(path), strconv.Itoa(i)), children.Node())
			i++
		}
	}
}
