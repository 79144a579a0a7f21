package jq

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/itchyny/gojq"
)

// valueOrder is the order in which a program gets an object's values from .[]. It is the order in
// which the program lists names, so that a header and its rows agree.
type valueOrder int

const (
	sortedByKey valueOrder = iota // the default, on which deployed programs rely
	asWritten
	ambiguous
)

var errAmbiguousOrder = errors.New("the order of an object's values is ambiguous, because the program lists unsorted names and may also sort them with keys, sort, sort_by or unique; " +
	"select the values by name, as in .[keys[]] or .[keys_unsorted[]], instead of with .[], map or join")

func valueOrderOf(query *gojq.Query) valueOrder {
	calls := callsByName(query)
	fields := countFields(query)
	for name, n := range countFields(calls["with_entries"]) { // its entries are not those of to_entries
		fields[name] -= n
	}
	usesEntryValues := fields["value"] > 0 || calls["from_entries"] != nil
	listsEntryNames := calls["to_entries"] != nil && fields["key"] > 0 && !usesEntryValues
	switch {
	case calls["keys_unsorted"] == nil && !listsEntryNames:
		return sortedByKey
	case calls["keys"] != nil || maySortNames(query):
		return ambiguous
	}
	return asWritten
}

// nameSources are the built-in functions whose results have an object's names in any order.
var nameSources = []string{"keys_unsorted", "to_entries", "path", "paths", "tostream"}

// maySortNames reports whether names can reach a sort. It does not follow variables or the
// program's own functions, so it assumes that they pass on names.
func maySortNames(query *gojq.Query) (found bool) {
	defined := map[string]bool{}
	for _, def := range find[*gojq.FuncDef](query) {
		defined[def.Name] = true
	}
	mayListNames := func(f *gojq.Func) bool {
		return slices.Contains(nameSources, f.Name) || defined[f.Name] || strings.HasPrefix(f.Name, "$")
	}
	walk(reflect.ValueOf(query), func(node any) {
		var receiver any // the code that may get names
		switch n := node.(type) {
		case *gojq.FuncDef, *gojq.Foreach:
			receiver = n
		case *gojq.Func:
			if defined[n.Name] {
				receiver = n.Args
			}
		case *gojq.Query:
			if isPipe(n) && hasCall(n.Left, mayListNames) {
				receiver = n.Right
			}
		}
		found = found || hasCall(receiver, canSortNames)
	})
	return found
}

func canSortNames(f *gojq.Func) bool {
	if f.Name == "sort_by" || f.Name == "unique_by" { // with any other field, they sort records
		by := countFields(f)
		delete(by, "key")
		return len(by) == 0
	}
	return f.Name == "sort" || f.Name == "unique"
}

// keepOrderInRoundTrips makes tojson, tostring and tostream keep the order of keys where their
// result is read back. Elsewhere they sort, because deployed programs compare and deliver it.
func keepOrderInRoundTrips(query *gojq.Query) {
	if calls := callsByName(query); calls["fromstream"] != nil {
		for _, f := range calls["tostream"] {
			f.Name = "_tostream_as_written"
		}
	}
	for _, q := range find[*gojq.Query](query) {
		name := calledName(q.Left)
		writesJSON := name == "tojson" || name == "tostring"
		if writesJSON && hasStage(q, "fromjson") {
			q.Left.Term.Func.Name = "_" + name + "_as_written"
		}
	}
}

// iteratesAsWritten reports whether gojq's own .[], which sorts, is wrong for a value.
func (p *Program) iteratesAsWritten(v any, _ []any) any {
	_, isObject := v.(map[string]any)
	return isObject && p.valueOrder == asWritten
}

// checkValueOrder fails the record if the order of an object's values is ambiguous.
func (p *Program) checkValueOrder(v any, _ []any) any {
	if object, ok := v.(map[string]any); ok && p.valueOrder == ambiguous {
		if !slices.IsSorted(p.order.keys(object)) {
			return p.refuse(errAmbiguousOrder)
		}
	}
	return v
}

func (p *Program) keysUnsorted(v any, _ []any) any {
	keys := []any{}
	switch v := v.(type) {
	case map[string]any:
		for _, key := range p.order.keys(v) {
			keys = append(keys, key)
		}
	case []any:
		for i := range v {
			keys = append(keys, i)
		}
	default:
		return fmt.Errorf("%s has no keys", gojq.Preview(v))
	}
	return keys
}
