package jq

import (
	"reflect"
	"slices"

	"github.com/itchyny/gojq"
)

// walk visits a syntax tree bottom-up. gojq has no visitor of its own.
func walk(v reflect.Value, visit func(any)) {
	switch {
	case v.Kind() == reflect.Slice:
		for i := range v.Len() {
			walk(v.Index(i), visit)
		}
	case v.Kind() == reflect.Pointer && !v.IsNil():
		for i := range v.Elem().NumField() {
			walk(v.Elem().Field(i), visit)
		}
		visit(v.Interface())
	}
}

// find returns the nodes of one type in a syntax tree.
func find[T any](tree any) (nodes []T) {
	walk(reflect.ValueOf(tree), func(node any) {
		if n, ok := node.(T); ok {
			nodes = append(nodes, n)
		}
	})
	return nodes
}

// passThrough turns each query q into (q | name).
func passThrough(name string, queries ...*gojq.Query) {
	for _, q := range queries {
		*q = gojq.Query{Term: &gojq.Term{Type: gojq.TermTypeQuery, Query: pipe(new(*q), call(name))}}
	}
}

// isPipe reports whether a query is a | b, rather than a as $x | b.
func isPipe(q *gojq.Query) bool { return q.Op == gojq.OpPipe && len(q.Patterns) == 0 }

// calledName returns the function's name if a query is a call, or "".
func calledName(q *gojq.Query) string {
	if q == nil || q.Term == nil || q.Term.Func == nil {
		return ""
	}
	return q.Term.Func.Name
}

// repeatedKeys returns the keys that an object literal sets more than once.
func repeatedKeys(query *gojq.Query) (repeated []string) {
	for _, object := range find[*gojq.Object](query) {
		seen := map[string]bool{}
		for _, member := range object.KeyVals {
			key, ok := constantKey(member)
			if !ok {
				continue
			}
			if seen[key] && !slices.Contains(repeated, key) {
				repeated = append(repeated, key)
			}
			seen[key] = true
		}
	}
	return repeated
}
