package jq

import (
	"fmt"

	"github.com/itchyny/gojq"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/decimal"
)

// Topic is a kind of doubtful operation that does not fail the record.
type Topic int

// The first two topics are errors in a strict program. The others need [Options.Review].
const (
	MissingValue Topic = iota
	MisreadTime
	TextOrder
	TextArithmetic
	MixedEquality
	// Topics is the number of topics.
	Topics
)

// Notes describes the first doubtful operation of each topic.
type Notes [Topics]string

// Notes returns those of the last call to Run.
func (p *Program) Notes() Notes { return p.notes }

func (p *Program) notef(topic Topic, format string, args ...any) {
	if p.notes[topic] == "" {
		p.notes[topic] = fmt.Sprintf(format, args...)
	}
}

// refuseIfStrict returns the problem in a strict program. Any other keeps its result and gets a note.
func (p *Program) refuseIfStrict(topic Topic, problem error) error {
	if p.options.Strict {
		return problem
	}
	p.notef(topic, "%v", problem)
	return nil
}

// numberIn returns the number that a string spells.
func numberIn(v any) (decimal.Number, bool) {
	text, _ := v.(string)
	return decimal.Parse(text)
}

// reviewComparison notes if two values would compare differently as numbers.
func (p *Program) reviewComparison(l, r any, order int, bySize bool) {
	a, isLeftText := numberIn(l)
	b, isRightText := numberIn(r)
	switch {
	case isLeftText && isRightText:
		if numeric := a.Compare(b); numeric != order && (bySize || numeric == 0) {
			p.notef(TextOrder, "%s and %s are compared as text, and would compare differently as numbers; if they are numbers, convert them with tonumber",
				gojq.Preview(l), gojq.Preview(r))
		}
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
		p.notef(TextArithmetic, `add joins text such as %s; for a sum, use map(tonumber) | add, and to join text, use join("")`, gojq.Preview(example))
	}
}
