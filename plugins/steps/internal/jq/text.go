package jq

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/itchyny/gojq"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/decimal"
)

// Values from CSV, XML and EDI are text. The checks in this file fail a record if a result would
// change once such text is converted.

const (
	typeAsNumber  = "convert text with tonumber, as in (.amount | tonumber), or with parse_amount if it has other separators, or set type: number for the field in the convert step"
	typeAsBoolean = `compare it with text, as in .paid == "true", or set type: boolean for the field in the convert step`
	orJoin        = `; to join text, write "\(A)\(B)" or join("")`
	orOrderAsText = "; to order text by its characters, use explode, as in sort_by(.code | explode)"
)

var (
	withPoint, _ = decimal.FormatLike("1,234.50")
	withComma, _ = decimal.FormatLike("1.234,50")
	booleanTexts = map[bool][]string{true: {"true", "t", "yes", "y", "1"}, false: {"false", "f", "no", "n", "0"}}
	fullYear     = regexp.MustCompile(`^[\d./-]*\d{4}`)
	yearLast     = regexp.MustCompile(`^(\d\d?[./-]\d\d?[./-]\d{4}|\d\d[./]\d\d[./]\d\d)($|[ ,T])`)
)

// numberIn returns the number that a string spells. One with an exponent, such as 12E3, is taken for a code.
func numberIn(v any) (decimal.Number, bool) {
	text, _ := v.(string)
	text = strings.TrimFunc(text, func(r rune) bool { return unicode.Is(unicode.Sc, r) })
	if digits := strings.Trim(text, "+-() "); digits == "" || strings.Trim(digits, "0123456789., ") != "" {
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

func spellsNumber(v any) bool {
	_, ok := numberIn(v)
	return ok
}

// checkCondition refuses only the word false, because 0, F and NO are also codes.
func (p *Program) checkCondition(v any, _ []any) any {
	if text, _ := v.(string); strings.EqualFold(text, "false") {
		return p.refuse(fmt.Errorf("the text %q would count as true; %s", text, typeAsBoolean))
	}
	return v
}

// checkOrder returns an error if two texts have another order as numbers, or are dates that start with the day or month.
func checkOrder(l, r string) error {
	isWord := l == "" || l[0] > '9'
	isISODate := len(l) > 7 && l[4] == '-' && l[7] == '-'
	if isWord || isISODate || len(l) == len(r) && isDigits(l) && isDigits(r) {
		return nil // these are common, and need no parsing
	}
	a, isLeftNumber := numberIn(l)
	b, isRightNumber := numberIn(r)
	switch {
	case isLeftNumber && isRightNumber && a.Compare(b) != strings.Compare(l, r):
		return fmt.Errorf("%.40q and %.40q are text, and have another order as numbers; %s", l, r, typeAsNumber+orOrderAsText)
	case yearLast.MatchString(l) && yearLast.MatchString(r):
		year := "%Y"
		if !fullYear.MatchString(l) {
			year = "%y"
		}
		return fmt.Errorf(`the dates %.40q and %.40q are text; convert them, as in (.day | strptime("%%d.%%m.%s") | mktime)%s`, l, r, year, orOrderAsText)
	}
	return nil
}

func isDigits(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r < '0' || r > '9' })
}

// checkEquality returns an error if text spells the number or boolean that it is compared with, unless
// the program also tests for that text.
func (p *Program) checkEquality(text string, other any) error {
	if _, isText := other.(string); isText && !p.options.Review {
		return nil
	}
	remedy := typeAsNumber
	var isSpelled bool
	if _, isBoolean := other.(bool); isBoolean {
		remedy = typeAsBoolean
		isSpelled = slices.Contains(booleanTexts[other == true], strings.ToLower(text))
	} else if a, ok := numberIn(text); ok {
		b, err := toDecimal(other)
		isSpelled = err == nil && a.Compare(b) == 0
		p.reviewEquality(text, a, other)
	}
	if isSpelled && !slices.Contains(p.comparedTexts, text) {
		return fmt.Errorf("the text %.40q never equals %s; %s", text, gojq.Preview(other), remedy)
	}
	return nil
}

func comparedTexts(query *gojq.Query) (texts []string) {
	for _, q := range find[*gojq.Query](query) {
		if (q.Op == gojq.OpEq || q.Op == gojq.OpNe) && isTextLiteral(q.Right) {
			texts = append(texts, q.Right.Term.Str.Str)
		}
	}
	return texts
}

// checkSum returns an error if add would join several numbers that are text.
func checkSum(terms []any) error {
	terms = slices.DeleteFunc(slices.Clone(terms), func(term any) bool { return term == nil || term == "" })
	if len(terms) < 2 || slices.ContainsFunc(terms, func(term any) bool { return !spellsNumber(term) }) {
		return nil
	}
	return fmt.Errorf("add would join text such as %s; %s", gojq.Preview(terms[0]), typeAsNumber+orJoin)
}

// textBuilders has the names of the functions whose result is text that the program has built.
type textBuilders map[string]bool

// builds reports whether the program itself makes an operand of + text, so that it is no amount.
func (b textBuilders) builds(q *gojq.Query) bool {
	if q == nil {
		return false
	} else if q.Term == nil { // + and * have become calls, unless an operand is such text
		return q.Op == gojq.OpAdd || q.Op == gojq.OpMul || q.Op == gojq.OpPipe && b.builds(q.Right) || q.Op == gojq.OpAlt && b.builds(q.Left)
	}
	t := q.Term
	index := t.Index
	if n := len(t.SuffixList); n > 0 {
		index = t.SuffixList[n-1].Index
	}
	switch name := calledName(q); {
	case index != nil:
		return index.IsSlice
	case t.If != nil: // a literal is only a default for the other branch
		return b.builds(t.If.Then) && !isTextLiteral(t.If.Then) || b.builds(t.If.Else) && !isTextLiteral(t.If.Else)
	case t.Try != nil:
		return b.builds(t.Try.Body)
	case t.Array != nil:
		return b.builds(t.Array.Query)
	case name == "_exactly_one":
		return b.builds(t.Func.Args[0])
	default:
		return t.Str != nil || b[name] || b.builds(t.Query)
	}
}
