package jq

import (
	"fmt"
	"slices"
	"strings"

	"github.com/itchyny/gojq"
)

// yield describes how many results an expression has, as far as its syntax shows. Zero means exactly one.
type yield uint8

const (
	unknown   yield = 1 << iota // only running it can tell
	searched                    // select looks for one item
	filtered                    // select has an inequality, which identifies no item
	omitted                     // empty or values leaves results out
	matching                    // a result for each match in a text
	iterating                   // a result for each item

	looping = matching | iterating
)

// generators are the built-in functions that loop.
var generators = strings.Fields("JOIN combinations fromstream limit path paths range recurse repeat skip splits tostream truncate_stream while")

// yields analyzes the expressions of one program.
type yields struct {
	// bodies has the code of each function, and the arguments for each parameter, by signature.
	bodies map[string][]*gojq.Query
	known  map[string]yield
}

func signature(name string, arity int) string { return fmt.Sprintf("%s/%d", name, arity) }

func newYields(query *gojq.Query) yields {
	y := yields{map[string][]*gojq.Query{}, map[string]yield{}}
	calls := find[*gojq.Func](query)
	for _, def := range find[*gojq.FuncDef](query) {
		name := signature(def.Name, len(def.Args))
		y.bodies[name] = append(y.bodies[name], def.Body)
		for _, f := range calls {
			if f.Name != def.Name || len(f.Args) != len(def.Args) {
				continue
			}
			for i, argument := range f.Args {
				parameter := signature(def.Args[i], 0)
				y.bodies[parameter] = append(y.bodies[parameter], argument)
			}
		}
	}
	return y
}

// of combines the yields of queries, which may be nil.
func (y yields) of(queries ...*gojq.Query) (all yield) {
	for _, q := range queries {
		if q != nil {
			all |= y.ofQuery(q)
		}
	}
	return all
}

func (y yields) ofQuery(q *gojq.Query) yield {
	if q.Term != nil {
		return y.ofTerm(q.Term)
	}
	left, right := y.of(q.Left), y.of(q.Right)
	_, isArithmetic := arithmetic[q.Op]
	_, isUpdate := updates[q.Op]
	switch {
	case q.Op == gojq.OpComma:
		return iterating
	case q.Op == gojq.OpPipe && right&searched != 0:
		return left&^looping | right
	case q.Op == gojq.OpAlt:
		return left&looping | min(left, unknown) | right
	case q.Op == gojq.OpModify:
		return 0
	case q.Op == gojq.OpAssign || isUpdate:
		return right & looping
	case isArithmetic: // its operands have their own guards
		return (left | right) &^ (unknown | searched)
	}
	return left | right
}

func (y yields) ofTerm(t *gojq.Term) (all yield) {
	switch {
	case t.Func != nil:
		all = y.ofCall(t.Func)
	case t.Object != nil:
		for _, member := range t.Object.KeyVals {
			all |= (y.of(member.KeyQuery, member.Val) | y.ofString(member.KeyString)) & looping
		}
	case t.If != nil:
		all = y.of(t.If.Cond)&looping | y.of(t.If.Then, t.If.Else)
		for _, elif := range t.If.Elif {
			all |= y.of(elif.Cond)&looping | y.of(elif.Then)
		}
	case t.Try != nil:
		all = unknown | y.of(t.Try.Body, t.Try.Catch)
	case t.Unary != nil:
		all = y.ofTerm(t.Unary.Term)
	case t.Foreach != nil, t.Label != nil, t.Type == gojq.TermTypeRecurse:
		all = iterating
	case t.Reduce != nil:
		all = unknown
	default:
		all = y.of(t.Query) | y.ofString(t.Str) | y.ofIndex(t.Index)
	}
	for _, suffix := range t.SuffixList {
		all |= y.ofIndex(suffix.Index)
		if suffix.Iter {
			all |= iterating
		} else if suffix.Optional {
			all |= unknown
		}
	}
	return all
}

func (y yields) ofString(s *gojq.String) yield {
	if s == nil {
		return 0
	}
	return y.of(s.Queries...) &^ (unknown | searched)
}

func (y yields) ofIndex(index *gojq.Index) yield {
	if index == nil {
		return 0
	}
	return y.of(index.Start, index.End) | y.ofString(index.Str)
}

func (y yields) ofCall(f *gojq.Func) yield {
	name := signature(f.Name, len(f.Args))
	if strings.HasPrefix(name, "$") {
		return 0
	}
	if bodies, isDefined := y.bodies[name]; isDefined {
		if _, seen := y.known[name]; !seen {
			y.known[name] = unknown // ends a recursion
			y.known[name] = y.of(bodies...)
		}
		return y.known[name]
	}
	switch name {
	case "_exactly_one/3":
		return 0
	case "select/1":
		if op := f.Args[0].Op; op != gojq.OpEq && comparisons[op] != nil {
			return filtered
		}
		return searched
	case "empty/0", "values/0":
		return omitted
	case "required/1", "_same_width/2", "_at_least_one/2", "_at_most_one/2":
		return y.of(f.Args[0])
	case "lookup/2", "lookup/3":
		return y.of(f.Args[1:]...)
	case "scan/1", "scan/2":
		return matching
	case "match/2", "capture/2":
		if strings.Contains(f.Args[1].String(), "g") {
			return matching
		}
	}
	if slices.Contains(generators, f.Name) {
		return iterating
	}
	return unknown
}
