package jq

import (
	"maps"
	"reflect"
	"slices"
	"unsafe"
)

// maxShapes limits the different key lists of a record that a changed object is compared with.
const maxShapes = 256

// keyOrder restores the order of keys, which gojq's maps lose. An unchanged object is recognized by
// its address, because gojq copies what it modifies. Any other object follows the literals or input
// objects that have its keys. The result depends only on the program and the current record.
type keyOrder struct {
	literals [][]string // in the program's order
	assigned []string   // keys on the left of assignments, in the program's order
	tables   map[unsafe.Pointer][]string

	// The pointers keep their objects alive, so that no address is reused.
	objects map[unsafe.Pointer][]string
	shapes  [][]string
}

func address(object map[string]any) unsafe.Pointer { return reflect.ValueOf(object).UnsafePointer() }

func (o *keyOrder) startRecord() {
	if o.objects == nil || len(o.objects) > maxShapes {
		o.objects = map[unsafe.Pointer][]string{}
	}
	clear(o.objects)
	o.shapes = o.shapes[:0]
}

// pinRecordOrder keeps the current record's order for all later ones.
func (o *keyOrder) pinRecordOrder() {
	maps.Copy(o.objects, o.tables)
	o.tables, o.objects = o.objects, nil
}

// add records the order of all of an object's keys. It does not retain the slice.
func (o *keyOrder) add(object map[string]any, keys []string) {
	if i := slices.IndexFunc(o.shapes, func(shape []string) bool { return slices.Equal(shape, keys) }); i >= 0 {
		keys = o.shapes[i]
	} else if keys = slices.Clone(keys); len(o.shapes) < maxShapes {
		o.shapes = append(o.shapes, keys)
	}
	o.objects[address(object)] = keys
}

// keys returns an object's keys in order. The caller must not modify them.
func (o *keyOrder) keys(object map[string]any) []string {
	exact := func(keys []string) bool { return len(keys) == len(object) && countIn(object, keys) == len(keys) }
	at := address(object)
	for _, known := range [][][]string{{o.objects[at], o.tables[at]}, o.literals, o.shapes} {
		if i := slices.IndexFunc(known, exact); i >= 0 {
			return known[i]
		}
	}
	rest := maps.Clone(object)
	keys := o.takeLiterals(nil, rest)
	if len(rest) == 0 {
		return keys
	}
	rest = maps.Clone(object)
	var base []string
	if i := closest(o.shapes, rest); i >= 0 {
		base = o.shapes[i]
	}
	// A literal that only gained keys by assignment owes nothing to the input.
	if i := closest(o.literals, rest); i >= 0 && countIn(rest, o.literals[i]) == len(o.literals[i]) &&
		!slices.ContainsFunc(base, func(key string) bool {
			_, has := rest[key]
			return has && !slices.Contains(keys, key) && !slices.Contains(o.assigned, key)
		}) {
		base = o.literals[i]
	}
	keys = take(o.takeLiterals(take(nil, rest, base), rest), rest, o.assigned)
	return append(keys, slices.Sorted(maps.Keys(rest))...)
}

// takeLiterals moves to dst the keys of the literals that cover rest best, in the program's order.
func (o *keyOrder) takeLiterals(dst []string, rest map[string]any) []string {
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
