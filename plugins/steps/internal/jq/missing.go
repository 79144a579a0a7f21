package jq

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/itchyny/gojq"
)

// In jq, an expression without a result silently drops the object or row that needs it, and a second
// result duplicates it. The guards in this file fail the record instead, unless the expression is a loop.

// Remedies for a missing value. Null is no default in a key, a string or a calculation.
const (
	orNull      = "to keep that data, write optional(EXPRESSION), which gives null" + orFilter
	orEmptyText = `to keep that data, give a default, as in ((EXPRESSION) // "")` + orFilter
	orDefault   = "to keep that data, give a default, as in ((EXPRESSION) // DEFAULT)" + orFilter
	orFilter    = "; to drop it, filter with select beforehand"
	orLoop      = "to keep that data, write optional(EXPRESSION), which gives null; to use any number of values, write [EXPRESSION][]"

	iterateFirst = "to keep that data, collect the values with [EXPRESSION], or write ([EXPRESSION] | if . == [] then null else .[] end); " +
		"to drop it, iterate first, as in .tags[]? as $tag | {id, $tag}"
)

type guards struct {
	yields

	mayBeEmpty map[any]bool // by syntax node
	writesRows bool
}

// guardValues wraps each expression that is used as one value in a check of its results.
func guardValues(query *gojq.Query) {
	g := guards{newYields(query), map[any]bool{}, writesRows(query)}
	c := columns{ignored: map[*gojq.Term]bool{}}
	for _, q := range find[*gojq.Query](query) {
		c.inspect(q)
		if q.Op == gojq.OpAlt {
			g.markDefault(q.Left)
		}
	}
	walk(reflect.ValueOf(query), func(node any) {
		switch n := node.(type) {
		case *gojq.ObjectKeyVal:
			g.member(n)
		case *gojq.Query:
			g.operands(n)
		case *gojq.If:
			g.condition(n.Cond)
		case *gojq.IfElif:
			g.condition(n.Cond)
		case *gojq.Func:
			if n.Name == "select" && len(n.Args) == 1 && g.of(n.Args[0])&(looping|searched) != 0 {
				wrap(n.Args[0], "_true_once")
			}
		case *gojq.String:
			g.parts(n.Queries)
		case *gojq.Array:
			if items := commaItems(n.Query); len(items) > 1 {
				g.items(items)
			}
		}
	})
	c.guard(g.writesRows)
}

// markDefault marks the parts of A in A // B that run only once, because B does not replace one
// missing result of several.
func (g guards) markDefault(a *gojq.Query) {
	repeated := map[any]bool{}
	nodes := find[any](a)
	for _, node := range nodes {
		for _, part := range find[any](g.repeatedPart(node)) {
			repeated[part] = true
		}
	}
	for _, node := range nodes {
		g.mayBeEmpty[node] = g.mayBeEmpty[node] || !repeated[node]
	}
}

func (g guards) repeatedPart(node any) any {
	switch n := node.(type) {
	case *gojq.Array, *gojq.Func, *gojq.Reduce, *gojq.Foreach:
		return n
	case *gojq.Query:
		if n.Op == gojq.OpComma || n.Op == gojq.OpModify {
			return n
		} else if n.Op == gojq.OpPipe && g.of(n.Left)&looping != 0 {
			return n.Right
		}
	}
	return nil
}

func (g guards) member(member *gojq.ObjectKeyVal) {
	subject := "a member"
	if key, ok := constantKey(member); ok {
		subject = fmt.Sprintf("the member %q", key)
	}
	g.need(subject, orNull, member.Val)
	keyParts := []*gojq.Query{member.KeyQuery}
	if member.KeyString != nil {
		keyParts = member.KeyString.Queries
	}
	for _, part := range keyParts {
		g.need("a member's key", orDefault, part)
	}
}

// condition does not take .tags[] == "rush" for a loop, because it is meant as any.
func (g guards) condition(q *gojq.Query) {
	if g.loopsOverData(q) && !g.mayBeEmpty[q] {
		exactlyOnce("a condition", `to test all items, write any(.tags[]; . == "rush")`, q)
	} else {
		g.pick("a condition", orNull, q)
	}
}

// loopsOverData reports whether a query iterates, other than in the explicit form [EXPRESSION][].
func (g guards) loopsOverData(q *gojq.Query) bool {
	iterates := func(t *gojq.Term) bool {
		return slices.ContainsFunc(t.SuffixList, func(s *gojq.Suffix) bool { return s.Iter })
	}
	loops := slices.DeleteFunc(find[*gojq.Term](q), func(t *gojq.Term) bool { return !iterates(t) })
	isExplicit := func(t *gojq.Term) bool { return t.Array != nil }
	return g.of(q)&iterating != 0 && len(loops) > 0 && !slices.ContainsFunc(loops, isExplicit)
}

func (g guards) isField(q *gojq.Query) bool {
	return g.of(q)&^unknown == 0 && find[*gojq.Index](q) != nil
}

// parts guards a string. Beside a field, a loop is like a member that loops.
func (g guards) parts(parts []*gojq.Query) {
	hasField := slices.ContainsFunc(parts, g.isField)
	for _, part := range parts {
		if hasField && g.loopsOverData(part) {
			g.need("a part of a string", orEmptyText, part)
		} else {
			g.pick("a part of a string", orEmptyText, part)
		}
	}
}

func (g guards) operands(q *gojq.Query) {
	_, isUpdate := updates[q.Op]
	_, isArithmetic := arithmetic[q.Op]
	switch {
	case q.Op == gojq.OpAssign:
		g.need("the right side of =", orNull, q.Right)
	case isUpdate:
		g.need("the right side of "+q.Op.String(), orDefault, q.Right)
	case q.Op == gojq.OpModify: // |= select(…) and |= f? are jq's ways to delete
		catches := slices.ContainsFunc(find[*gojq.Suffix](q.Right), func(s *gojq.Suffix) bool { return s.Optional })
		g.mayBeEmpty[q.Right] = catches || g.of(q.Right)&searched != 0
		g.pick("the right side of |=", orNull, q.Right)
	case isArithmetic:
		g.mayBeEmpty[q.Left] = g.mayBeEmpty[q.Left] || calledName(q.Left) == "select" // it filters the record itself
		g.pick("an operand of "+q.Op.String(), orDefault, q.Left, q.Right)
	case len(q.Patterns) > 0 && calledName(q.Left) != "select":
		g.pick("the variable "+q.Patterns[0].String(), orLoop, q.Left)
	}
}

// items guards an array. In a row, positions matter. Other arrays are lists, whose items select may leave out.
func (g guards) items(items []*gojq.Query) {
	isRow := g.writesRows || slices.ContainsFunc(items, g.isField)
	for i, item := range items {
		isSingle := func(q *gojq.Query) bool { return g.of(q)&looping == 0 }
		if g.writesRows && g.loopsOverData(item) && slices.ContainsFunc(items[i+1:], isSingle) {
			wrap(item, "_same_width", fmt.Sprintf("%p", item))
			continue
		}
		if y := g.of(item); y&looping == 0 && (isRow || y == unknown) {
			g.mayBeEmpty[item] = y&omitted != 0
			g.need("an array item", orLoop, item)
		}
	}
}

// pick requires exactly one result of each query, unless the author asks for another number.
func (g guards) pick(subject, remedy string, queries ...*gojq.Query) {
	for _, q := range queries {
		if y := g.of(q); y&looping == 0 {
			g.mayBeEmpty[q] = g.mayBeEmpty[q] || y&(filtered|omitted) != 0
			g.need(subject, remedy, q)
		}
	}
}

// need is like pick, for places where even a loop must have a result, and two matches ask for no second record.
func (g guards) need(subject, remedy string, q *gojq.Query) {
	switch y := g.of(q); {
	case y == 0 || y&iterating != 0 && g.mayBeEmpty[q]:
	case y&iterating != 0:
		wrap(q, "_at_least_one", missingValue(subject, iterateFirst))
	case g.mayBeEmpty[q]:
		wrap(q, "_at_most_one", subject)
	default:
		exactlyOnce(subject, remedy, q)
	}
}

func exactlyOnce(subject, remedy string, q *gojq.Query) {
	*q = gojq.Query{Term: &gojq.Term{Type: gojq.TermTypeArray, Array: &gojq.Array{Query: new(*q)}}}
	wrap(q, "_exactly_one", subject, missingValue(subject, remedy))
}

func missingValue(subject, remedy string) string {
	return subject + " has no value, which drops or shifts the data around it; " + remedy
}

// wrap makes a query the first argument of a function.
func wrap(q *gojq.Query, name string, texts ...string) {
	arguments := []*gojq.Query{new(*q)}
	for _, text := range texts {
		arguments = append(arguments, stringQuery(text))
	}
	*q = *call(name, arguments...)
}

func commaItems(q *gojq.Query) []*gojq.Query {
	if q == nil || q.Op != gojq.OpComma {
		return []*gojq.Query{q}
	}
	return append(commaItems(q.Left), q.Right)
}

// exactlyOne takes an expression's results, its description, and the error for no result.
func (p *Program) exactlyOne(_ any, args []any) any {
	results := args[0].([]any)
	switch len(results) {
	case 0:
		return p.refuseWith(nil, args[2:])
	case 1:
		return results[0]
	}
	if args[1] == "a condition" {
		return p.refuse(fmt.Errorf(`a condition has %d values, which duplicates its data; to test all items, write any(.tags[]; . == "rush")`, len(results)))
	}
	return p.refuse(fmt.Errorf("%s has %d values, which duplicates or shifts the data around it; narrow the search, "+
		"take one with first(EXPRESSION), collect them with [EXPRESSION], or loop over them with [EXPRESSION][]", args[1], len(results)))
}

func (p *Program) refuseWith(_ any, args []any) any { return p.refuse(fmt.Errorf("%s", args[0])) }
