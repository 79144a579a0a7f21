package jq

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/itchyny/gojq"
)

// In jq, an expression without a result silently removes the object or row that needs it. The
// rewriting in this file reports that instead.

// Remedies for a missing value. Null is no default in a key, a string or a calculation, and the operator //
// takes false for a missing value.
const (
	orNull      = "to keep that data, give a default, as in ((EXPRESSION) // null), or [EXPRESSION][0] if the value can be false" + orFilter
	orEmptyText = `to keep that data, give a default, as in ((EXPRESSION) // "")` + orFilter
	orDefault   = "to keep that data, give a default, as in ((EXPRESSION) // DEFAULT)" + orFilter
	orFilter    = "; to drop it, filter with select beforehand"

	iterateFirst = "to keep that data, collect the values with [EXPRESSION], or give a default, as in ((EXPRESSION) // null) if no value is false; " +
		"for one object per value, iterate first, as in .tags[]? as $tag | {id, $tag}"
)

// guardValues wraps each expression that must have a result in a call of _needed.
func guardValues(query *gojq.Query) {
	exempt := nodesWithDefault(query)
	walk(reflect.ValueOf(query), func(node any) {
		if exempt[node] {
			return
		}
		switch n := node.(type) {
		case *gojq.ObjectKeyVal:
			guardMember(n)
		case *gojq.Query:
			guardOperands(n)
		case *gojq.If:
			guardSelections(orNull, n.Cond)
		case *gojq.IfElif:
			guardSelections(orNull, n.Cond)
		case *gojq.String:
			guardSelections(orEmptyText, n.Queries...)
		case *gojq.Array:
			if columns := commaItems(n.Query); len(columns) > 1 {
				guardSelections(orNull, columns...)
			}
		}
	})
}

// nodesWithDefault returns the parts of each A in A // B. It skips an A that repeats, because B does
// not replace one missing result of several.
func nodesWithDefault(query *gojq.Query) map[any]bool {
	nodes := map[any]bool{}
	for _, q := range find[*gojq.Query](query) {
		if q.Op == gojq.OpAlt && !repeats(q.Left) {
			walk(reflect.ValueOf(q.Left), func(node any) { nodes[node] = true })
		}
	}
	return nodes
}

func guardMember(member *gojq.ObjectKeyVal) {
	subject := "a member"
	if key, ok := constantKey(member); ok {
		subject = fmt.Sprintf("the member %q", key)
	}
	remedy := orNull
	if iterates(member.Val) {
		remedy = iterateFirst
	}
	guard(member.Val, subject, remedy)
	keyParts := []*gojq.Query{member.KeyQuery}
	if member.KeyString != nil {
		keyParts = member.KeyString.Queries
	}
	for _, part := range keyParts {
		guard(part, "a member's key", orDefault)
	}
}

func guardOperands(q *gojq.Query) {
	_, isUpdate := updates[q.Op]
	_, isArithmetic := arithmetic[q.Op]
	switch {
	case q.Op == gojq.OpAssign:
		guard(q.Right, "the right side of =", orNull)
	case isUpdate:
		guard(q.Right, "the right side of "+q.Op.String(), orDefault)
	case q.Op == gojq.OpModify: // |= empty and |= select(…) are jq's ways to delete
		guardSelections(orNull, q.Right)
	case isArithmetic:
		guardSelections(orDefault, q.Left, q.Right)
	case len(q.Patterns) > 0:
		guardSelections(orNull, q.Left)
	}
}

// guardSelections guards the expressions that select one match or item. Others are left alone, because
// these places may also filter or iterate.
func guardSelections(remedy string, queries ...*gojq.Query) {
	for _, q := range queries {
		var selector string
		isFilter := false
		for _, node := range outerNodes(q) {
			f, ok := node.(*gojq.Func)
			if ok && (isMatch(f) || takesOne(f)) {
				selector = f.Name
			}
			isFilter = isFilter || ok && slices.Contains(filters, f.Name)
		}
		if selector != "" && !isFilter && !repeats(q) {
			guard(q, "an expression with "+selector, remedy)
		}
	}
}

func isMatch(f *gojq.Func) bool { return f.Name == "capture" || f.Name == "match" }

func takesOne(f *gojq.Func) bool {
	return len(f.Args) == 1 && (f.Name == "first" || f.Name == "last") || len(f.Args) == 2 && f.Name == "nth"
}

// outerNodes returns the parts of a query, without the arguments from which it takes one result.
func outerNodes(q *gojq.Query) []any {
	inner := map[any]bool{}
	for _, f := range find[*gojq.Func](q) {
		if takesOne(f) {
			walk(reflect.ValueOf(f.Args), func(node any) { inner[node] = true })
		}
	}
	return slices.DeleteFunc(find[any](q), func(node any) bool { return inner[node] })
}

// refuseRepeatedMatches keeps a text with two matches from duplicating its object. A member that
// iterates by other means, as in {id, sku: .lines[].sku}, asks for several objects.
func refuseRepeatedMatches(query *gojq.Query) {
	findsAll := func(f *gojq.Func) bool { return f.Name == "scan" || isGlobalMatch(f) }
	for _, member := range find[*gojq.ObjectKeyVal](query) {
		if hasCall(member.Val, findsAll) && !iterates(member.Val) {
			member.Val = call("_single", member.Val)
		}
	}
}

func iterates(q *gojq.Query) bool {
	return slices.ContainsFunc(find[*gojq.Suffix](q), func(s *gojq.Suffix) bool { return s.Iter })
}

func guard(q *gojq.Query, subject, remedy string) {
	if mayBeEmpty(q) {
		original := *q
		*q = *call("_needed", &original, stringQuery(subject+" has no value, which drops the data around it; "+remedy))
	}
}

func commaItems(q *gojq.Query) []*gojq.Query {
	if q == nil || q.Op != gojq.OpComma {
		return []*gojq.Query{q}
	}
	return append(commaItems(q.Left), q.Right)
}

var (
	filters   = []string{"select", "empty", "values", "strings"}
	iterators = []string{"map", "map_values", "with_entries", "walk", "recurse", "paths", "range", "scan", "splits", "while"}
	// totalFunctions have a result whenever their arguments do. Listing one only saves its guard.
	totalFunctions = []string{"_number", "_needed", "add", "decimal", "decimal_round", "join", "length", "map", "required", "tonumber", "tostring"}
)

// repeats reports whether some part of a query may run several times for one input.
func repeats(q *gojq.Query) (found bool) {
	for _, node := range outerNodes(q) {
		switch n := node.(type) {
		case *gojq.Suffix:
			found = found || n.Iter
		case *gojq.Query:
			found = found || n.Op == gojq.OpComma
		case *gojq.Term:
			found = found || n.Type == gojq.TermTypeRecurse
		case *gojq.Func:
			found = found || slices.Contains(iterators, n.Name) || isGlobalMatch(n)
		}
	}
	return found
}

func isGlobalMatch(f *gojq.Func) bool {
	return isMatch(f) && len(f.Args) == 2 && strings.Contains(f.Args[1].String(), "g")
}

// mayBeEmpty is false only for a query that certainly has a result or an error.
func mayBeEmpty(q *gojq.Query) bool {
	switch {
	case q == nil:
		return false
	case q.Op == gojq.OpAlt:
		return mayBeEmpty(q.Right)
	case q.Term == nil:
		return mayBeEmpty(q.Left) || mayBeEmpty(q.Right)
	}
	t := q.Term
	for _, suffix := range t.SuffixList {
		if suffix.Optional || !isConstantIndex(suffix.Index) {
			return true
		}
	}
	switch t.Type {
	case gojq.TermTypeIdentity, gojq.TermTypeNull, gojq.TermTypeTrue, gojq.TermTypeFalse, gojq.TermTypeNumber, gojq.TermTypeArray:
		return false
	case gojq.TermTypeObject: // its members have their own guards
		return false
	case gojq.TermTypeIndex:
		return !isConstantIndex(t.Index)
	case gojq.TermTypeString:
		return slices.ContainsFunc(t.Str.Queries, mayBeEmpty)
	case gojq.TermTypeQuery:
		return mayBeEmpty(t.Query)
	case gojq.TermTypeFunc:
		isTotal := strings.HasPrefix(t.Func.Name, "$") || slices.Contains(totalFunctions, t.Func.Name)
		return !isTotal || slices.ContainsFunc(t.Func.Args, mayBeEmpty)
	default:
		return true
	}
}

func isConstantIndex(index *gojq.Index) bool {
	if index == nil || index.Str != nil && index.Str.Queries != nil {
		return false
	}
	return !mayBeEmpty(index.Start) && !mayBeEmpty(index.End)
}

// boxed carries null or false past the operator //, which would take them for missing.
type boxed struct{ value any }

func box(v any, _ []any) any {
	if v == nil || v == false {
		return boxed{v}
	}
	return v
}

func unbox(v any, _ []any) any {
	if b, ok := v.(boxed); ok {
		return b.value
	}
	return v
}

func (p *Program) reportMissing(_ any, args []any) any {
	return p.refuse(fmt.Errorf("%s", args[0]))
}

func (p *Program) reportRepeated(any, []any) any {
	return p.refuse(errors.New("a member has several matches, which duplicates its object; collect them with [...], or take one with first(...)"))
}
