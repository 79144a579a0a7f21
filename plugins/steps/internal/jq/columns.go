package jq

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/itchyny/gojq"
)

// keys sorts an object's names, and .[] keeps the written order of its values. The check in this file
// fails a message that lists the same members in both orders, because a header would not match its rows.

var errColumnOrder = errors.New("keys sorts an object's names, but .[], map and join take its values in written order, so they do not line up; " +
	"list the names with keys_unsorted, or take the values with .[keys[]]")

var listValues = strings.Fields("flatten join map")

// Functions whose result does not show the order of their arguments, their input, or their input's items.
var (
	ignoreArguments = strings.Fields("IN all any contains del error inside isempty order_keys path select")
	ignoreInput     = strings.Fields("IN all any contains inside length")
	ignoreItemOrder = strings.Fields("add decimal_sum group_by max max_by min min_by sort sort_by unique unique_by")
)

// columns finds the terms of a program that can make a header or a row.
type columns struct {
	headers []*gojq.Term
	terms   []*gojq.Term
	ignored map[*gojq.Term]bool
}

// inspect must get inner queries first.
func (c *columns) inspect(q *gojq.Query) {
	if q.Term != nil {
		c.terms = append(c.terms, q.Term)
	}
	_, isUpdate := updates[q.Op]
	switch t := q.Term; {
	case calledName(q) == "keys":
		isOneName := len(t.SuffixList) > 0 && t.SuffixList[0].Index != nil && !t.SuffixList[0].Index.IsSlice
		c.ignored[t] = isOneName
		c.headers = append(c.headers, t)
	case q.Op == gojq.OpSub && calledName(q.Left) == "keys": // only the remaining names count
		c.ignore(q)
		*q = gojq.Query{Term: &gojq.Term{Type: gojq.TermTypeQuery, Query: new(*q)}}
		c.headers = append(c.headers, q.Term)
	case comparisons[q.Op] != nil, slices.Contains(ignoreArguments, calledName(q)):
		c.ignore(q)
	case q.Op == gojq.OpSub:
		c.ignore(q.Right)
	case isUpdate, q.Op == gojq.OpAssign, q.Op == gojq.OpModify, isPipe(q) && hasStage(q.Right, ignoreInput),
		len(q.Patterns) > 0 && c.selectsBy(q.Patterns[0], q.Right):
		c.ignore(q.Left)
	case isPipe(q) && hasStage(q.Right, ignoreItemOrder) && !c.has(q.Left, func(t *gojq.Term) bool { return t.Str != nil }): // add joins text
		c.ignored[outerLoop(q.Left)] = true
	case t != nil && t.Reduce != nil && !c.has(t.Reduce, func(t *gojq.Term) bool { return t.Str != nil || t.Array != nil }):
		c.ignore(t.Reduce.Query)
	case t != nil && t.If != nil:
		c.ignore(t.If.Cond)
		for _, elif := range t.If.Elif {
			c.ignore(elif.Cond)
		}
	case t != nil:
		c.ignore(t.Index)
	}
}

// guard makes headers and rows report their names. Without a header or CSV, only join makes a row.
func (c *columns) guard(writesCSV bool) {
	isIgnored := func(t *gojq.Term) bool { return c.ignored[t] }
	headers := slices.DeleteFunc(c.headers, isIgnored)
	row, each := "_row", "_each_column"
	onlyJoins := len(headers) == 0 && !writesCSV
	if len(headers) == 0 { // with one, only sorted rows pass
		row, each = "_csv_row", "_each_csv_column"
	}
	for _, t := range headers {
		replace(t, pipe(withoutSuffixes(t), call("_header")))
	}
	for _, t := range slices.DeleteFunc(c.terms, isIgnored) {
		if onlyJoins && (t.Func == nil || t.Func.Name != "join") {
			continue
		}
		if t.Func != nil && slices.Contains(listValues, t.Func.Name) {
			replace(t, pipe(call(row), withoutSuffixes(t)))
		}
		rewriteIteration(t, each)
	}
}

func withoutSuffixes(t *gojq.Term) *gojq.Query {
	head := *t
	head.SuffixList = nil
	return &gojq.Query{Term: &head}
}

func (c *columns) ignore(tree any) {
	for _, t := range find[*gojq.Term](tree) {
		c.ignored[t] = true
	}
}

func (c *columns) has(tree any, matches func(*gojq.Term) bool) bool {
	return slices.ContainsFunc(find[*gojq.Term](tree), func(t *gojq.Term) bool { return !c.ignored[t] && matches(t) })
}

// selectsBy reports whether a query takes values by a variable, as in .[$key].
func (c *columns) selectsBy(variable *gojq.Pattern, q *gojq.Query) bool {
	return c.has(q, func(t *gojq.Term) bool { return t.Index != nil && calledName(t.Index.Start) == variable.String() })
}

// hasStage reports whether a pipeline reduces its input with a comparison, or with one of the functions.
func hasStage(q *gojq.Query, names []string) bool {
	if q.Term != nil || q.Op == gojq.OpComma || len(q.Patterns) > 0 {
		return slices.Contains(names, calledName(q))
	}
	return comparisons[q.Op] != nil || hasStage(q.Left, names) || isPipe(q) && hasStage(q.Right, names)
}

// outerLoop returns the term that makes the items of map(f) or [.[] | f], or nil.
func outerLoop(q *gojq.Query) *gojq.Term {
	if calledName(q) == "map" {
		return q.Term
	} else if q.Term == nil || q.Term.Array == nil || q.Term.Array.Query == nil {
		return nil
	} else if q = q.Term.Array.Query; isPipe(q) {
		q = q.Left
	}
	return q.Term
}

// maxColumns limits the names that one record passes on to the next.
const maxColumns = 10_000

// columnNames has the names in a message's headers, and those in its rows that are not sorted.
type columnNames struct {
	headers, rows map[string]bool
	orders        map[string][]string // the first order of each set of names
	lastOrder     []string
	widths        map[string]int // by place in the program
}

func newColumnNames() columnNames {
	return columnNames{headers: map[string]bool{}, rows: map[string]bool{}, orders: map[string][]string{}, widths: map[string]int{}}
}

// checkRowOrder refuses an object that has the members of an earlier one in another order.
func (p *Program) checkRowOrder(v any, _ []any) any {
	object, _ := v.(map[string]any)
	if len(object) < 2 {
		return v
	}
	names := p.order.keys(object)
	if slices.Equal(names, p.columns.lastOrder) {
		return v
	}
	set := strings.Join(slices.Sorted(slices.Values(names)), "\x00")
	if first, seen := p.columns.orders[set]; seen && !slices.Equal(first, names) {
		return p.refuse(errors.New("objects have the same members in different orders, so their values would change columns; " +
			"name the values, as in [.net, .tax], or take them with .[$names[]]"))
	}
	p.columns.orders[set] = names
	p.columns.lastOrder = names
	return v
}

// checkWidth refuses a loop in the middle of a row that has another length than in an earlier row.
func (p *Program) checkWidth(v any, args []any) any {
	place, width := args[0].(string), len(v.([]any))
	if first, seen := p.columns.widths[place]; seen && first != width {
		return p.refuse(fmt.Errorf("a loop gives %d columns in this row and %d in an earlier one, which shifts the columns after it; "+
			`make it one value, as in (.notes | join(" ")), or allow that with [EXPRESSION][]`, width, first))
	}
	p.columns.widths[place] = width
	return v
}

func (p *Program) checkHeader(v any, _ []any) any {
	var names []string
	list, _ := v.([]any)
	for _, item := range list {
		if name, ok := item.(string); ok {
			names = append(names, name)
		}
	}
	return p.addColumns(v, names, p.columns.headers, p.columns.rows)
}

func (p *Program) checkRow(v any, _ []any) any {
	if object, ok := v.(map[string]any); ok && !slices.IsSorted(p.order.keys(object)) {
		return p.addColumns(v, p.order.keys(object), p.columns.rows, p.columns.headers)
	}
	return v
}

// addColumns returns v, unless the other side has several of the names. Unrelated objects often share one.
func (p *Program) addColumns(v any, names []string, own, other map[string]bool) any {
	shared := 0
	for _, name := range names {
		own[name] = true
		if other[name] {
			shared++
		}
	}
	if shared > 1 {
		return p.refuse(errColumnOrder)
	}
	return v
}

// guardFormulas prepares a row for @csv or @tsv.
func (p *Program) guardFormulas(v any, _ []any) any {
	row, ok := v.([]any)
	if !ok {
		return v
	}
	row = slices.Clone(row)
	for i, cell := range row {
		if text, ok := cell.(string); ok {
			var err error
			if row[i], err = p.options.Formulas.Apply(text); err != nil {
				return p.refuse(fmt.Errorf("column %d %w", i+1, err))
			}
		}
	}
	return row
}
