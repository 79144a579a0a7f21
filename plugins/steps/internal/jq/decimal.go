package jq

import (
	"encoding/json"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/itchyny/gojq"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/decimal"
)

func (p *Program) decimalFunctions() []gojq.CompilerOption {
	return []gojq.CompilerOption{
		p.decimalFunction("decimal", 0, 0, func(c *calculation, v any, _ []any) any { return c.number(v) }),
		p.decimalFunction("decimal_add", 2, 2, func(c *calculation, _ any, a []any) any { return c.number(a[0]).Add(c.number(a[1])) }),
		p.decimalFunction("decimal_sub", 2, 2, func(c *calculation, _ any, a []any) any { return c.number(a[0]).Sub(c.number(a[1])) }),
		p.decimalFunction("decimal_mul", 2, 2, func(c *calculation, _ any, a []any) any { return c.number(a[0]).Mul(c.number(a[1])) }),
		p.decimalFunction("decimal_cmp", 2, 2, func(c *calculation, _ any, a []any) any { return c.number(a[0]).Compare(c.number(a[1])) }),
		p.decimalFunction("decimal_div", 3, 4, func(c *calculation, _ any, a []any) any {
			return c.check(c.number(a[0]).Div(c.number(a[1]), c.places(a[2]), roundingMode(a[3:])))
		}),
		p.decimalFunction("decimal_round", 1, 2, func(c *calculation, v any, a []any) any {
			return c.check(c.number(v).Round(c.places(a[0]), roundingMode(a[1:])))
		}),
		p.decimalFunction("decimal_sum", 0, 0, (*calculation).sum),
		p.decimalFunction("parse_amount", 1, 1, (*calculation).amount),
	}
}

func (p *Program) decimalFunction(name string, minArgs, maxArgs int, f func(c *calculation, input any, args []any) any) gojq.CompilerOption {
	return gojq.WithFunction(name, minArgs, maxArgs, func(input any, args []any) any {
		c := calculation{allowsComma: p.decimalComma}
		result := f(&c, input, args)
		if c.err != nil {
			return fmt.Errorf("%s: %w", name, c.err)
		} else if n, ok := result.(decimal.Number); ok {
			return json.Number(n.String())
		}
		return result
	})
}

// hasDecimalComma reports whether a record is an EDIFACT message, or an array of them, whose numbers
// may have a decimal comma. Anywhere else, a comma could separate thousands.
func hasDecimalComma(record any) bool {
	if messages, ok := record.([]any); ok {
		return len(messages) > 0 && !slices.ContainsFunc(messages, func(m any) bool { return !hasDecimalComma(m) })
	}
	message, _ := record.(map[string]any)
	unb, isEDIFACT := message["UNB"].(map[string]any)
	separators, _ := message["separators"].(map[string]any)
	// Syntax version 4 allows both marks, whichever UNA declares.
	return isEDIFACT && (separators["decimal"] != "." || unb["UNB1_2"] == "4")
}

// calculation keeps the first error of one call.
type calculation struct {
	allowsComma bool
	err         error
}

func (c *calculation) check(n decimal.Number, err error) decimal.Number {
	if c.err == nil {
		c.err = err
	}
	return n
}

func (c *calculation) fail(v any, problem string) decimal.Number {
	return c.check(decimal.Zero, fmt.Errorf("%s %s", gojq.Preview(v), problem))
}

func (c *calculation) number(v any) decimal.Number {
	var text string
	switch v := v.(type) {
	case json.Number, string, int, *big.Int:
		text = fmt.Sprint(v)
	case float64: // from a function such as sqrt, which has no exact result
		return c.check(toDecimal(v))
	}
	n, ok := parseNumber(text, c.allowsComma)
	if !ok {
		return c.fail(v, fmt.Sprintf("is not a number like -1234.50 with at most %d digits", decimal.MaxDigits))
	}
	return n
}

func parseNumber(text string, allowsComma bool) (decimal.Number, bool) {
	if allowsComma {
		text = strings.Replace(text, ",", ".", 1)
	}
	return decimal.Parse(strings.TrimSpace(text))
}

// amount passes numbers on, because a workbook's column can have both numbers and text.
func (c *calculation) amount(v any, args []any) any {
	example, _ := args[0].(string)
	format, ok := decimal.FormatLike(example)
	if !ok {
		return c.fail(args[0], `is not a format; give an example with two decimal places, such as "1.234,50" or "1,234.50"`)
	}
	if isNumber(v) {
		return v
	}
	text, _ := v.(string)
	n, ok := format.Parse(text)
	if !ok {
		return c.fail(v, fmt.Sprintf("is not an amount like %s; check the format, and remove a currency first", example))
	}
	return n
}

func (c *calculation) places(v any) int {
	places, err := strconv.Atoi(c.number(v).String())
	if err != nil || places < 0 || places > decimal.MaxDigits {
		c.fail(v, fmt.Sprintf("is not a number of decimal places from 0 to %d", decimal.MaxDigits))
		return 0
	}
	return places
}

func (c *calculation) sum(v any, _ []any) any {
	items, ok := v.([]any)
	if !ok {
		return c.fail(v, "is not an array")
	}
	total := decimal.Zero
	for _, item := range items {
		total = total.Add(c.number(item))
	}
	return total
}

func roundingMode(optional []any) string {
	if len(optional) == 0 {
		return "half_up"
	}
	mode, _ := optional[0].(string)
	return mode
}
