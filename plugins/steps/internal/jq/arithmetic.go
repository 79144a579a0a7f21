package jq

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"

	"github.com/itchyny/gojq"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/decimal"
)

// operation is an arithmetic operator.
type operation struct {
	exact func(a, b decimal.Number) (decimal.Number, error)
	// other is gojq's own operator, for everything but finite numbers.
	other snippet
}

var arithmetic = map[gojq.Operator]operation{
	gojq.OpAdd: {infallible(decimal.Number.Add), compileSnippet("$a + $b")},
	gojq.OpSub: {infallible(decimal.Number.Sub), compileSnippet("$a - $b")},
	gojq.OpMul: {infallible(decimal.Number.Mul), compileSnippet("$a * $b")},
	gojq.OpDiv: {decimal.Number.Quotient, compileSnippet("$a / $b")},
	gojq.OpMod: {decimal.Number.Remainder, compileSnippet("$a % $b")},
}

func infallible(f func(a, b decimal.Number) decimal.Number) func(a, b decimal.Number) (decimal.Number, error) {
	return func(a, b decimal.Number) (decimal.Number, error) { return f(a, b), nil }
}

var (
	errNotDecimal    = errors.New("not a finite number")
	errTooManyDigits = fmt.Errorf("a number exceeds the limit of %d digits; check the input, or round intermediate results with decimal_round", decimal.MaxDigits)
)

func isNumber(v any) bool { return gojq.TypeOf(v) == "number" }

// toDecimal reads a floating-point number as the digits that it would be written with.
func toDecimal(v any) (decimal.Number, error) {
	var text string
	switch v := v.(type) {
	case int:
		return decimal.FromInt(int64(v)), nil
	case json.Number:
		text = string(v)
	case *big.Int:
		text = v.String()
	case float64:
		if math.IsNaN(v) || math.IsInf(v, 0) {
			return decimal.Zero, errNotDecimal
		}
		text = strconv.FormatFloat(v, 'g', -1, 64)
	default:
		return decimal.Zero, errNotDecimal
	}
	n, ok := decimal.Parse(text)
	if !ok {
		return n, errTooManyDigits
	}
	return n, nil
}

// fromDecimal returns a value for gojq, which takes an error for a failure.
func fromDecimal(n decimal.Number, err error) any {
	if err != nil {
		return err
	}
	if whole, ok := n.Int(); ok {
		return whole
	}
	text := n.String()
	if len(text) > decimal.MaxDigits {
		return errTooManyDigits
	}
	return json.Number(text)
}

func (p *Program) calculate(op gojq.Operator, o operation, l, r any) any {
	a, leftErr := toDecimal(l)
	b, rightErr := toDecimal(r)
	switch err := cmp.Or(leftErr, rightErr); {
	case err == nil:
		return fromDecimal(o.exact(a, b))
	case errors.Is(err, errTooManyDigits):
		return err
	}
	left, isLeftText := l.(string)
	right, isRightText := r.(string)
	switch {
	case op == gojq.OpAdd && l == nil: // gojq would turn a number into floating point
		return r
	case op == gojq.OpAdd && r == nil:
		return l
	case (op == gojq.OpAdd || op == gojq.OpDiv) && spellsNumber(l) && spellsNumber(r): // jq would join or split the text
		return p.refuse(errCannotCalculate(op, l, r, typeAsNumber+orJoin))
	case op == gojq.OpAdd && isLeftText && isRightText:
		return p.texts.join(nil, []any{l, r})
	case op == gojq.OpMul && (isLeftText && isNumber(r) || isRightText && isNumber(l)): // jq would repeat the text
		remedy := `to repeat text, as in padding, write ([range(COUNT) as $_ | TEXT] | join(""))`
		if spellsNumber(left + right) {
			remedy = "for a number, " + typeAsNumber + "; " + remedy
		}
		return p.refuse(errCannotCalculate(op, l, r, remedy))
	}
	result, err := o.other(nil, l, r)
	if err != nil {
		return errCannotCalculate(op, l, r, conversionFor(l, r))
	}
	p.order.setMerged(result, l, r)
	return result
}

func errCannotCalculate(op gojq.Operator, l, r any, remedy string) error {
	return fmt.Errorf("cannot calculate %s %s %s; %s", gojq.Preview(l), op, gojq.Preview(r), remedy)
}

// conversionFor returns the advice for values that are not all numbers.
func conversionFor(values ...any) string {
	for _, v := range values {
		switch v.(type) {
		case nil:
			return "check the field's name, skip such items with select(.amount != null), or give a default, as in (.amount // 0)"
		case string:
			return typeAsNumber
		}
	}
	return "check which fields the program selects"
}

func (p *Program) toNumber(v any, _ []any) any {
	if isNumber(v) {
		return v
	}
	text, isText := v.(string)
	if !isText {
		return fmt.Errorf("tonumber: %s is not a number; %s", gojq.Preview(v), conversionFor(v))
	}
	if strings.TrimSpace(text) == "" {
		return errors.New(`tonumber: the text is empty; handle that case, as in (if (tostring | trim) == "" then null else tonumber end)`)
	}
	n, ok := parseNumber(text, p.decimalComma)
	if !ok {
		return fmt.Errorf(`tonumber: %s is not a number like -1234.50; for another format, use parse_amount("1.234,50")`, gojq.Preview(v))
	}
	return fromDecimal(n, nil)
}

// total adds numbers. It returns null if there are none, or if gojq must add values of another kind.
func (p *Program) total(v any, _ []any) any {
	terms, _ := v.([]any)
	sum := decimal.Zero
	found := false
	for _, term := range terms {
		if term == nil {
			continue
		}
		n, err := toDecimal(term)
		if errors.Is(err, errNotDecimal) {
			if err := checkSum(terms); err != nil {
				return p.refuse(err)
			}
			return nil
		} else if err != nil {
			return err
		}
		sum = sum.Add(n)
		found = true
	}
	if !found {
		p.reviewKeys(terms)
		return nil
	}
	return fromDecimal(sum, nil)
}

func roundToWhole(v any, args []any) any {
	n, err := toDecimal(v)
	switch {
	case !isNumber(v):
		return fmt.Errorf("cannot round %s; %s", gojq.Preview(v), conversionFor(v))
	case errors.Is(err, errNotDecimal):
		return v
	case err != nil:
		return err
	}
	return fromDecimal(n.Round(0, roundingMode(args)))
}

// power uses floating point only if the exponent has a fraction, or the exact result is too long.
func power(_ any, args []any) any {
	base, isBase := gojq.ToFloat64(args[0])
	exponent, isExponent := gojq.ToFloat64(args[1])
	if !isBase || !isExponent {
		return fmt.Errorf("cannot calculate pow(%s; %s); %s", gojq.Preview(args[0]), gojq.Preview(args[1]), conversionFor(args...))
	}
	n, err := toDecimal(args[0])
	digits := math.Abs(exponent) * float64(len(n.String()))
	if err != nil || exponent != math.Trunc(exponent) || digits > decimal.MaxDigits/2 {
		return math.Pow(base, exponent)
	}
	return fromDecimal(n.Power(int(exponent)))
}
