package jq

import (
	"fmt"
	"slices"

	"github.com/itchyny/gojq"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/decimal"
)

// A review guesses from the values what the author meant, so it only adds notes.

// Note describes the first doubtful operation in the last call to Run, or is empty.
func (p *Program) Note() string { return p.note }

func (p *Program) notef(format string, args ...any) {
	if p.options.Review && p.note == "" {
		p.note = fmt.Sprintf(format, args...)
	}
}

// addReviews passes the pieces of a program's strings through their review.
func addReviews(query *gojq.Query) {
	for _, s := range find[*gojq.String](query) {
		passThrough("_review_piece", slices.DeleteFunc(slices.Clone(s.Queries), isTextLiteral)...)
	}
}

func (p *Program) reviewPiece(v any, _ []any) any {
	if v == nil {
		p.notef(`a string gets the word "null"; check the field's name, or give it a default, as in \(.name // "")`)
	}
	return v
}

// reviewEquality notes if text that spells the number n is compared with a number, or with another spelling of n.
func (p *Program) reviewEquality(text string, n decimal.Number, other any) {
	if m, isText := numberIn(other); isNumber(other) || isText && n.Compare(m) == 0 {
		p.notef("the text %.40q never equals %s; %s", text, gojq.Preview(other), typeAsNumber)
	}
}

// reviewKeys notes if the values that a program adds, sorts or groups by are all null.
func (p *Program) reviewKeys(keys any) {
	all, _ := keys.([]any)
	hasValue := func(key any) bool { return key != nil && gojq.Compare(key, []any{nil}) != 0 }
	if len(all) > 1 && !slices.ContainsFunc(all, hasValue) {
		p.notef("all %d values of a sum, sort or grouping are null; check the field's name", len(all))
	}
}
