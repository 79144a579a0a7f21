package jq

import (
	"slices"

	"github.com/itchyny/gojq"
)

// reduceInPlace lets each reduce keep one draft for all of its items, instead of copying its result for each.
func reduceInPlace(query *gojq.Query) {
	r := reducer{ownSetpath: slices.ContainsFunc(find[*gojq.FuncDef](query), func(f *gojq.FuncDef) bool { return f.Name == "setpath" })}
	for _, t := range slices.Backward(find[*gojq.Term](query)) { // outer ones first, which may take over inner ones
		if t.Reduce == nil || t.Reduce.Start.String() == "0" || calledName(t.Reduce.Update) == "_item_in" {
			continue // a sum needs no draft
		}
		t.Reduce.Update = withDraft("_draft_item", r.change(t.Reduce.Update))
		bound := pipe(call("_draft"), withDraft("_draft_reduce", withoutSuffixes(t)))
		bound.Patterns = []*gojq.Pattern{{Name: draftVariable}}
		replace(t, bound)
	}
}

const draftVariable = "$ draft" // no program can use this name

func withDraft(name string, arguments ...*gojq.Query) *gojq.Query {
	return call(name, append([]*gojq.Query{call(draftVariable)}, arguments...)...)
}

type reducer struct{ ownSetpath bool }

// change rewrites an expression that turns the result so far into the next one. An expression that it
// does not know may keep or repeat its input, so the draft releases that first.
func (r reducer) change(q *gojq.Query) *gojq.Query {
	switch t := q.Term; {
	case len(q.FuncDefs) > 0 || t != nil && len(t.SuffixList) > 0:
	case isIdentity(q):
		return q
	case isPipe(q):
		return pipe(r.change(q.Left), r.change(q.Right))
	case bindsOnce(q.Patterns):
		return &gojq.Query{Left: withDraft("_draft_read", q.Left), Op: q.Op, Patterns: q.Patterns, Right: r.change(q.Right)}
	case q.Op == gojq.OpAssign:
		return withDraft("_set_in", q.Left, q.Right)
	case q.Op == gojq.OpModify:
		if sum := sumOf(q.Right); sum != nil && isIdentity(sum[0]) {
			return withDraft("_update_in", q.Left, withDraft("_add_first_in", sum...))
		}
		return withDraft("_update_in", q.Left, pipe(withDraft("_draft_release"), q.Right))
	case sumOf(q) != nil:
		sum := sumOf(q)
		return withDraft("_add_in", r.change(sum[0]), sum[1], sum[2])
	case calledName(q) == "setpath" && len(t.Func.Args) == 2 && !r.ownSetpath:
		return withDraft("_setpath_in", t.Func.Args...)
	case t != nil && t.Query != nil:
		return r.change(t.Query)
	case t != nil && t.Reduce != nil && bindsOnce(t.Reduce.Patterns) && isIdentity(t.Reduce.Start):
		t.Reduce.Query, t.Reduce.Update = withDraft("_items_in", t.Reduce.Query), withDraft("_item_in", r.change(t.Reduce.Update))
		return q
	case t != nil && t.If != nil:
		t.If.Cond, t.If.Then = withDraft("_draft_test", t.If.Cond), r.change(t.If.Then)
		for _, branch := range t.If.Elif {
			branch.Cond, branch.Then = withDraft("_draft_test", branch.Cond), r.change(branch.Then)
		}
		if t.If.Else != nil {
			t.If.Else = r.change(t.If.Else)
		}
		return q
	}
	return pipe(withDraft("_draft_release"), q)
}

func bindsOnce(patterns []*gojq.Pattern) bool {
	return len(patterns) == 1 && find[*gojq.Query](patterns) == nil
}

func isIdentity(q *gojq.Query) bool { return q.String() == "." }

// sumOf returns the operands of an addition, and whether makeStrict has rewritten it.
func sumOf(q *gojq.Query) []*gojq.Query {
	switch {
	case len(q.FuncDefs) > 0:
	case q.Op == gojq.OpAdd:
		return []*gojq.Query{q.Left, q.Right, {Term: &gojq.Term{Type: gojq.TermTypeFalse}}}
	case calledName(q) == functionOf(gojq.OpAdd):
		return []*gojq.Query{q.Term.Func.Args[0], q.Term.Func.Args[1], {Term: &gojq.Term{Type: gojq.TermTypeTrue}}}
	}
	return nil
}

// shareDraft takes the results of an expression that has read the draft's value, and releases the
// containers in them. With several results, the program returns to the same value, so it releases all.
func shareDraft(results any, args []any) any {
	d := args[0].(*draft)
	budget := 64 + d.largest // a longer search would cost more than a copy
	var search func(v any)
	search = func(v any) {
		if budget--; budget < 0 {
			d.owned = nil
		}
		d.release(v)
		object, _ := v.(map[string]any)
		for _, member := range object {
			if search(member); d.owned == nil {
				return
			}
		}
		for items, _ := v.([]any); len(items) > 0 && d.owned != nil; items = items[1:] {
			search(items[0])
		}
	}
	if len(results.([]any)) > 1 {
		d.owned = nil
	}
	search(results)
	return results
}

func (p *Program) addToDraft(v any, args []any) any {
	d := args[0].(*draft)
	switch left := v.(type) {
	case []any:
		if right, ok := args[1].([]any); ok {
			return d.append(left, right...)
		}
	case map[string]any:
		if right, ok := args[1].(map[string]any); ok {
			for _, key := range p.order.keys(right) {
				d.release(left[key])
				left = d.setMember(left, key, right[key])
			}
			return left
		}
	}
	return p.calculate(gojq.OpAdd, arithmetic[gojq.OpAdd], v, args[1])
}

func commitDraft(v any, args []any) any {
	args[0].(*draft).undo = []func(){}
	return v
}

// undoDraft reverts all but the given number of changes. After an item without a result, reduce
// continues with the earlier value.
func undoDraft(v any, args []any) any {
	d, keep := args[0].(*draft), args[1].(int)
	for _, undo := range slices.Backward(d.undo[keep:]) {
		undo()
		d.owned = nil
	}
	d.undo = d.undo[:keep]
	return v
}
