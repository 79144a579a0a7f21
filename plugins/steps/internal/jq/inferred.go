package jq

import (
	"maps"
	"reflect"
	"slices"

	"github.com/itchyny/gojq"
)

// maxShapes limits the different key lists of a record that a changed object is compared with.
const maxShapes = 256

// inference orders a new or changed object like the literals or input objects that have its keys.
// Receivers depend on its exact results, so its rules must not change.
type inference struct {
	literals [][]string // in the program's order
	assigned []string   // keys on the left of assignments, in the program's order
	shapes   [][]string // the key lists of the current record
}

// prepare records the order in which a program writes keys.
func (o *inference) prepare(query *gojq.Query) {
	walk(reflect.ValueOf(query), func(node any) {
		switch n := node.(type) {
		case *gojq.Query:
			if n.Op == gojq.OpAssign || n.Op == gojq.OpModify {
				walk(reflect.ValueOf(n.Left), o.addAssigned)
			}
		case *gojq.Term:
			if n.Object != nil {
				o.addLiteral(n)
			}
		}
	})
}

func (o *inference) addAssigned(node any) {
	switch n := node.(type) {
	case *gojq.Index:
		o.assigned = append(o.assigned, n.Name)
	case *gojq.String:
		o.assigned = append(o.assigned, n.Str)
	}
}

// addLiteral records an object literal. If an earlier one has the same keys in another order, it
// pipes this one through order_keys.
func (o *inference) addLiteral(t *gojq.Term) {
	var keys []string
	for _, member := range t.Object.KeyVals {
		if key, ok := constantKey(member); ok && key != "" && !slices.Contains(keys, key) {
			keys = append(keys, key)
		}
	}
	sorted := slices.Sorted(slices.Values(keys))
	i := slices.IndexFunc(o.literals, func(other []string) bool {
		return slices.Equal(slices.Sorted(slices.Values(other)), sorted)
	})
	if i < 0 {
		o.literals = append(o.literals, keys)
		return
	}
	if slices.Equal(o.literals[i], keys) {
		return
	}
	list := stringQuery(keys[0])
	for _, key := range keys[1:] {
		list = &gojq.Query{Left: list, Op: gojq.OpComma, Right: stringQuery(key)}
	}
	object := &gojq.Query{Term: &gojq.Term{Type: gojq.TermTypeObject, Object: t.Object}}
	array := &gojq.Query{Term: &gojq.Term{Type: gojq.TermTypeArray, Array: &gojq.Array{Query: list}}}
	replace(t, pipe(object, call("order_keys", array)))
}

// addShape records the keys of an object whose order is known. It does not retain the slice.
func (o *inference) addShape(keys []string) {
	same := func(shape []string) bool { return slices.Equal(shape, keys) }
	if len(o.shapes) < maxShapes && !slices.ContainsFunc(o.shapes, same) {
		o.shapes = append(o.shapes, slices.Clone(keys))
	}
}

// keys returns an object's keys in order. The caller must not modify them.
func (o *inference) keys(object map[string]any) []string {
	exact := func(keys []string) bool { return len(keys) == len(object) && countIn(object, keys) == len(keys) }
	for _, known := range [][][]string{o.literals, o.shapes} {
		if i := slices.IndexFunc(known, exact); i >= 0 {
			return known[i]
		}
	}
	rest := maps.Clone(object)
	fromLiterals := o.takeLiterals(nil, rest)
	if len(rest) == 0 {
		return fromLiterals
	}
	rest = maps.Clone(object)
	keys := take(nil, rest, o.origin(object, fromLiterals))
	keys = o.takeLiterals(keys, rest)
	keys = take(keys, rest, o.assigned)
	return append(keys, slices.Sorted(maps.Keys(rest))...)
}

// origin returns the keys of the input object or literal that an object was probably derived from.
func (o *inference) origin(object map[string]any, fromLiterals []string) []string {
	var shape []string
	if i := closest(o.shapes, object); i >= 0 {
		shape = o.shapes[i]
	}
	onlyFromInput := func(key string) bool {
		_, has := object[key]
		return has && !slices.Contains(fromLiterals, key) && !slices.Contains(o.assigned, key)
	}
	if slices.ContainsFunc(shape, onlyFromInput) {
		return shape
	}
	if i := closest(o.literals, object); i >= 0 && countIn(object, o.literals[i]) == len(o.literals[i]) {
		return o.literals[i]
	}
	return shape
}

// takeLiterals moves to dst the keys of the literals that cover rest best, in the program's order.
func (o *inference) takeLiterals(dst []string, rest map[string]any) []string {
	groups := make([][]string, len(o.literals))
	for i := closest(o.literals, rest); i >= 0; i = closest(o.literals, rest) {
		groups[i] = take(nil, rest, o.literals[i])
	}
	return append(dst, slices.Concat(groups...)...)
}

// closest returns the index of the shortest list that has the most of an object's keys, or -1.
func closest(lists [][]string, object map[string]any) int {
	best, most := -1, 0
	for i, keys := range lists {
		if len(keys) > 1000+10*len(object) {
			continue // a dictionary, which would make the search quadratic
		}
		if n := countIn(object, keys); n > most || n == most && n > 0 && len(keys) < len(lists[best]) {
			best, most = i, n
		}
	}
	return best
}

func countIn(object map[string]any, keys []string) (n int) {
	for _, key := range keys {
		if _, ok := object[key]; ok {
			n++
		}
	}
	return n
}

// take moves the listed keys from rest to dst.
func take(dst []string, rest map[string]any, keys []string) []string {
	for _, key := range keys {
		if _, ok := rest[key]; ok {
			dst = append(dst, key)
			delete(rest, key)
		}
	}
	return dst
}
