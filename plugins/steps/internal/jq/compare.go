package jq

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/itchyny/gojq"
)

var comparisons = map[gojq.Operator]func(order int) bool{
	gojq.OpEq: func(order int) bool { return order == 0 },
	gojq.OpNe: func(order int) bool { return order != 0 },
	gojq.OpLt: func(order int) bool { return order < 0 },
	gojq.OpLe: func(order int) bool { return order <= 0 },
	gojq.OpGt: func(order int) bool { return order > 0 },
	gojq.OpGe: func(order int) bool { return order >= 0 },
}

// comparison orders values as jq does, but with all digits of their numbers. It keeps its first error.
type comparison struct {
	// bySize means that the order matters, and not only equality. A number then needs another number.
	bySize       bool
	findsExtreme bool
	// program is nil in a grouping, which has no checks.
	program *Program
	err     error
}

func (c *comparison) result(v any) any {
	if c.err != nil {
		return c.err
	}
	return v
}

func (c *comparison) compare(l, r any) int {
	switch l := l.(type) {
	case []any:
		if r, ok := r.([]any); ok {
			return slices.CompareFunc(l, r, c.compare)
		}
	case map[string]any:
		if r, ok := r.(map[string]any); ok {
			return c.compareObjects(l, r)
		}
	}
	order := gojq.Compare(l, r)
	if order == 0 && isNumber(l) && l != r { // floating point can only make different numbers look equal
		return compareDigits(l, r)
	}
	if order != 0 && c.program != nil && c.err == nil {
		if err := c.check(l, r); err != nil {
			c.err = c.program.refuse(err)
		}
	}
	return order
}

// check returns an error if two values differ for a reason that the program cannot have meant.
func (c *comparison) check(l, r any) error {
	left, isLeftText := l.(string)
	right, isRightText := r.(string)
	switch {
	case c.bySize && isLeftText && isRightText:
		return checkOrder(left, right)
	case c.bySize && isNumber(l) != isNumber(r):
		remedy := conversionFor(l, r)
		if c.findsExtreme && !isLeftText && !isRightText { // a default could become the result
			remedy = "check the field's name, or skip such items with map(values) or map(select(.amount != null))"
		}
		return fmt.Errorf("cannot compare the size of %s and %s; %s", gojq.Preview(l), gojq.Preview(r), remedy)
	case !c.bySize && isLeftText:
		return c.program.checkEquality(left, r)
	case !c.bySize && isRightText:
		return c.program.checkEquality(right, l)
	}
	return nil
}

func compareDigits(l, r any) int {
	a, leftErr := toDecimal(l)
	b, rightErr := toDecimal(r)
	if cmp.Or(leftErr, rightErr) != nil {
		return 0
	}
	return a.Compare(b)
}

func (c *comparison) compareObjects(l, r map[string]any) int {
	keys := slices.Sorted(maps.Keys(l))
	order := slices.Compare(keys, slices.Sorted(maps.Keys(r)))
	for i := 0; order == 0 && i < len(keys); i++ {
		order = c.compare(l[keys[i]], r[keys[i]])
	}
	return order
}

type keyed struct{ value, key any }

// withKeys pairs the items of an array with their keys.
func (c *comparison) withKeys(v, keys any) []keyed {
	values, ok := v.([]any)
	if !ok {
		c.err = fmt.Errorf("cannot order the items of %s, which is not an array", gojq.Preview(v))
	}
	items := make([]keyed, len(values))
	for i, value := range values {
		items[i] = keyed{value, keys.([]any)[i]}
	}
	return items
}

func (c *comparison) sort(v, keys any) []keyed {
	items := c.withKeys(v, keys)
	slices.SortStableFunc(items, func(a, b keyed) int { return c.compare(a.key, b.key) })
	return items
}

func valuesOf(items []keyed) []any {
	values := make([]any, len(items))
	for i, item := range items {
		values[i] = item.value
	}
	return values
}

func (p *Program) sorted(v any, args []any) any {
	p.reviewKeys(args[0])
	c := comparison{program: p, bySize: true}
	return c.result(valuesOf(c.sort(v, args[0])))
}

func (p *Program) grouped(v any, args []any) any {
	p.reviewKeys(args[0])
	var c comparison
	groups := []any{}
	for items := c.sort(v, args[0]); len(items) > 0; {
		n := 1
		for n < len(items) && c.compare(items[0].key, items[n].key) == 0 {
			n++
		}
		groups = append(groups, valuesOf(items[:n]))
		items = items[n:]
	}
	return c.result(groups)
}

// extreme returns the first smallest item, or the last largest one.
func (p *Program) extreme(v any, args []any) any {
	p.reviewKeys(args[0])
	c := comparison{program: p, bySize: true, findsExtreme: true}
	isBetter := comparisons[gojq.OpGe]
	if args[1] == "min" {
		isBetter = comparisons[gojq.OpLt]
	}
	var best keyed
	for i, item := range c.withKeys(v, args[0]) {
		if i == 0 || isBetter(c.compare(item.key, best.key)) {
			best = item
		}
	}
	return c.result(best.value)
}
