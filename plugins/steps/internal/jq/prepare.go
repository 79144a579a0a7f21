package jq

import (
	"encoding/json"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/itchyny/gojq"
)

// operators maps the operators that can create objects to their functions in core.jq.
var operators = map[gojq.Operator]string{gojq.OpAdd: "_sum", gojq.OpAssign: "_set", gojq.OpModify: "_update"}

// updates maps operators such as += to their operations.
var updates = map[gojq.Operator]gojq.Operator{
	gojq.OpUpdateAdd: gojq.OpAdd, gojq.OpUpdateSub: gojq.OpSub, gojq.OpUpdateMul: gojq.OpMul,
	gojq.OpUpdateDiv: gojq.OpDiv, gojq.OpUpdateMod: gojq.OpMod, gojq.OpUpdateAlt: gojq.OpAlt,
}

// keepDecimalsExact rewrites a program so that its decimal literals keep every digit.
func keepDecimalsExact(query *gojq.Query) {
	for _, t := range find[*gojq.Term](query) {
		if strings.Contains(t.Number, ".") && json.Valid([]byte(t.Number)) {
			replace(t, call("_number", stringQuery(t.Number)))
		}
	}
}

// prepare rewrites a program so that its objects keep the order in which they are written.
func (p *Program) prepare(query *gojq.Query) {
	walk(reflect.ValueOf(query), func(node any) {
		switch n := node.(type) {
		case *gojq.Query:
			if name, ok := operators[n.Op]; ok {
				*n = gojq.Query{Imports: n.Imports, FuncDefs: n.FuncDefs, Term: call(name, n.Left, n.Right).Term}
			}
		case *gojq.FuncDef:
			allowValuesAsFilters(n)
		case *gojq.String:
			useOwnFormat(n)
		case *gojq.Term:
			if n.Object != nil && len(n.Object.KeyVals) > 1 {
				replace(n, p.orderedLiteral(n.Object.KeyVals))
			}
			if own := ownFormat(n.Format); own != nil {
				replace(n, own)
			}
			rewriteIteration(n, "_each")
			rewriteSlice(n)
		}
	})
}

// allowValuesAsFilters lets the body of def f($a) call a, as jq does. It writes def f(a): a as $a | body.
func allowValuesAsFilters(def *gojq.FuncDef) {
	isValue := func(arg string) bool { return arg[0] == '$' }
	callsValue := func(f *gojq.Func) bool { return len(f.Args) == 0 && slices.Contains(def.Args, "$"+f.Name) }
	if !slices.ContainsFunc(def.Args, isValue) || !slices.ContainsFunc(find[*gojq.Func](def.Body), callsValue) {
		return
	}
	for i, arg := range slices.Backward(def.Args) {
		if isValue(arg) {
			def.Args[i] = arg[1:]
			def.Body = &gojq.Query{Left: call(arg[1:]), Op: gojq.OpPipe, Patterns: []*gojq.Pattern{{Name: arg}}, Right: def.Body}
		}
	}
}

// expandUpdate turns a += b into b as $operand | a |= . + $operand, and returns the addition. It
// returns any other query unchanged.
func expandUpdate(q *gojq.Query) (operation *gojq.Query) {
	op, ok := updates[q.Op]
	if !ok {
		return q
	}
	const operand = "$ operand" // no program can use this name
	operation = &gojq.Query{Left: &gojq.Query{Term: &gojq.Term{Type: gojq.TermTypeIdentity}}, Op: op, Right: call(operand)}
	update := &gojq.Query{Left: q.Left, Op: gojq.OpModify, Right: operation}
	q.Left = q.Right
	q.Patterns = []*gojq.Pattern{{Name: operand}}
	q.Op = gojq.OpPipe
	q.Right = update
	return operation
}

// rewriteIteration turns a[].b into (a | each).b.
func rewriteIteration(t *gojq.Term, each string) {
	i := slices.IndexFunc(t.SuffixList, func(s *gojq.Suffix) bool { return s.Iter })
	if i < 0 {
		return
	}
	head := *t
	head.SuffixList = t.SuffixList[:i]
	t.SuffixList = t.SuffixList[i+1:]
	iterate := call(each)
	if len(t.SuffixList) > 0 && t.SuffixList[0].Optional { // a[]? does not hide the errors of a
		iterate.Term.SuffixList = t.SuffixList[:1]
		t.SuffixList = t.SuffixList[1:]
	}
	replace(t, pipe(&gojq.Query{Term: &head}, iterate))
	rewriteIteration(t, each)
}

// orderedLiteral returns a query that creates an object and records its order.
func (p *Program) orderedLiteral(members []*gojq.ObjectKeyVal) *gojq.Query {
	object := &gojq.Query{Term: &gojq.Term{Type: gojq.TermTypeObject, Object: &gojq.Object{KeyVals: members}}}
	if len(members) == 1 {
		return object
	}
	var keys []string
	for _, member := range members {
		key, ok := constantKey(member)
		if !ok {
			half := len(members) / 2
			return call("_members", p.orderedLiteral(members[:half]), p.orderedLiteral(members[half:]))
		}
		if !slices.Contains(keys, key) {
			keys = append(keys, key)
		}
	}
	if slices.IsSorted(keys) {
		return object
	}
	index := &gojq.Term{Type: gojq.TermTypeNumber, Number: strconv.Itoa(len(p.literals))}
	p.literals = append(p.literals, keys)
	return pipe(object, call("_order_literal", &gojq.Query{Term: index}))
}

func constantKey(member *gojq.ObjectKeyVal) (key string, ok bool) {
	if member.KeyString != nil {
		return member.KeyString.Str, member.KeyString.Queries == nil
	}
	if name, isVariable := strings.CutPrefix(member.Key, "$"); isVariable {
		return name, member.Val == nil
	}
	return member.Key, member.KeyQuery == nil
}

// replace replaces a term, but keeps its suffixes.
func replace(t *gojq.Term, q *gojq.Query) {
	*t = gojq.Term{Type: gojq.TermTypeQuery, Query: q, SuffixList: t.SuffixList}
}

func pipe(left, right *gojq.Query) *gojq.Query {
	return &gojq.Query{Left: left, Op: gojq.OpPipe, Right: right}
}

func call(name string, arguments ...*gojq.Query) *gojq.Query {
	return &gojq.Query{Term: &gojq.Term{Type: gojq.TermTypeFunc, Func: &gojq.Func{Name: name, Args: arguments}}}
}

func stringQuery(s string) *gojq.Query {
	return &gojq.Query{Term: &gojq.Term{Type: gojq.TermTypeString, Str: &gojq.String{Str: s}}}
}
