package jq

import (
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/itchyny/gojq"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/decimal"
)

// A review guesses from the values what the author meant, so it only adds notes.

// addReviews passes a program's conditions, and the pieces of its strings, through their reviews.
func addReviews(query *gojq.Query) {
	review := func(name string, queries ...*gojq.Query) {
		for _, q := range queries {
			if original := *q; !isTextLiteral(q) {
				*q = gojq.Query{Term: &gojq.Term{Type: gojq.TermTypeQuery, Query: pipe(&original, call(name))}}
			}
		}
	}
	walk(reflect.ValueOf(query), func(node any) {
		switch n := node.(type) {
		case *gojq.String:
			review("_review_piece", n.Queries...)
		case *gojq.If:
			review("_review_condition", n.Cond)
		case *gojq.IfElif:
			review("_review_condition", n.Cond)
		case *gojq.Func:
			if n.Name == "select" {
				review("_review_condition", n.Args...)
			}
		case *gojq.Query:
			if n.Op == gojq.OpAnd || n.Op == gojq.OpOr {
				review("_review_condition", n.Left, n.Right)
			} else if isPipe(n) && calledName(n.Right) == "not" {
				review("_review_condition", n.Left)
			}
		}
	})
}

func (p *Program) reviewCondition(v any, _ []any) any {
	if text, _ := v.(string); strings.EqualFold(text, "false") {
		p.notef(TextCondition, `the text %q counts as true in a condition; compare it, as in .paid != %[1]q`, text)
	}
	return v
}

func (p *Program) reviewPiece(v any, _ []any) any {
	if v == nil {
		p.notef(NullValue, `a string gets the word "null"; check the field's name, or give it a default, as in \(.name // "")`)
	}
	return v
}

// reviewKeys notes if the values that a program adds, sorts or groups by are all null.
func (p *Program) reviewKeys(keys any) {
	if !p.options.Review {
		return
	}
	all, _ := keys.([]any)
	hasValue := func(key any) bool { return key != nil && gojq.Compare(key, []any{nil}) != 0 }
	if len(all) > 1 && !slices.ContainsFunc(all, hasValue) {
		p.notef(NullValue, "all %d values of a sum, sort or grouping are null; check the field's name", len(all))
	}
}

var yearLast = regexp.MustCompile(`^\d\d?[./-]\d\d?[./-]\d{4}\b`)

func isYearLast(v any) bool {
	text, _ := v.(string)
	return yearLast.MatchString(text)
}

// numberIn returns the number that a string spells.
func numberIn(v any) (decimal.Number, bool) {
	text, _ := v.(string)
	if !strings.ContainsAny(text, "0123456789") {
		return decimal.Zero, false
	}
	n, ok := decimal.Parse(text)
	for _, format := range []decimal.Format{withPoint, withComma} {
		if !ok {
			n, ok = format.Parse(text)
		}
	}
	return n, ok
}

var (
	withPoint, _ = decimal.FormatLike("1,234.50")
	withComma, _ = decimal.FormatLike("1.234,50")
)

// reviewComparison notes if two values would compare differently as numbers.
func (p *Program) reviewComparison(l, r any, order int, bySize bool) {
	a, isLeftText := numberIn(l)
	b, isRightText := numberIn(r)
	switch {
	case isLeftText && isRightText:
		if numeric := a.Compare(b); numeric != order && (bySize || numeric == 0) {
			p.notef(TextOrder, "%s and %s are compared as text, and would compare differently as numbers; if they are numbers, convert them with tonumber or parse_amount",
				gojq.Preview(l), gojq.Preview(r))
		}
	case bySize && isYearLast(l) && isYearLast(r):
		p.notef(TextOrder, "the dates %s and %s are compared as text; convert them with strptime", gojq.Preview(l), gojq.Preview(r))
	case gojq.TypeOf(l) == "string" && gojq.TypeOf(r) == "boolean" && strings.EqualFold(l.(string), gojq.Preview(r)):
		p.notef(MixedEquality, "the text %s never equals %v; compare it with text", gojq.Preview(l), r)
	case isLeftText && isNumber(r), isRightText && isNumber(l):
		p.notef(MixedEquality, "%s is compared with %s, but text never equals a number; convert the text with tonumber", gojq.Preview(l), gojq.Preview(r))
	}
}

// reviewArithmetic notes if an operator joins or splits two strings that spell numbers.
func (p *Program) reviewArithmetic(op gojq.Operator, l, r any) {
	if !p.options.Review {
		return
	}
	_, isLeftText := numberIn(l)
	_, isRightText := numberIn(r)
	if isLeftText && isRightText {
		p.notef(TextArithmetic, `%s %s %s treats both as text; to calculate, convert them with tonumber, and to join them, write "\(A)\(B)"`,
			gojq.Preview(l), op, gojq.Preview(r))
	}
}

// reviewSum notes if add gets only strings, of which some spell numbers and the others are empty.
func (p *Program) reviewSum(terms []any) {
	if !p.options.Review {
		return
	}
	var example any
	for _, term := range terms {
		if _, ok := numberIn(term); ok {
			example = term
		} else if term != nil && term != "" {
			return
		}
	}
	if example != nil {
		p.notef(TextArithmetic, `add joins text such as %s; for a sum, convert it with tonumber or parse_amount, and to join text, use join("")`, gojq.Preview(example))
	}
}
