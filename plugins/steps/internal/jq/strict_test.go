package jq

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
)

func TestStrictResults(t *testing.T) {
	const input = `{"price":19.90,"qty":"12","id":123456789012345678,"zero":0.00}`
	for source, want := range map[string]string{
		`.price * 3, (.price * 100 | floor), 0.1 + 0.2 == 0.3, -.zero, -.price`:    `59.70 1990 true 0.00 -19.90`,
		`.price *= 3 | .price -= 0.7 | .n += 0.1 | [.price, .n]`:                   `[59.00,0.1]`,
		`(.id | floor), .id / 100, .id + 0.5 > .id, [.id + 0.1] == [.id + 0.2]`:    `123456789012345678 1234567890123456.78 true false`,
		`[.id + (0.2, 0.1, 0.20)] | min, (unique | length), sort[0]`:               `123456789012345678.1 2 123456789012345678.1`,
		`1 / 3, 5.00 / 2, 1999 / 100, 5.5 % 2, pow(1.1; 2), pow(10; -2)`:           `0.3333333333333333333333333333333333 2.50 19.99 1.5 1.21 0.01`,
		`null + .price, 1234567890123456.78 + null, ({} | .a += 0.10 | .a)`:        `19.90 1234567890123456.78 0.10`,
		`([0.10, null, 0.2], {a: 0.1, b: 0.2}, [], ["a", "b"] | add), add(.1, .2)`: `0.30 0.3 null "ab" 0.3`,
		`(" 019.90", "1e3" | tonumber), (1.005 * 100 | round), (-0.4 | ceil)`:      `19.90 1000 101 0`,
		`[range(0.1; 0.4; 0.1)], (2 | sqrt | decimal_round(2)), infinite > 1`:      `[0.1,0.2,0.3] 1.41 true`,
		`"0" * (4 - (.qty | length)) + .qty, .qty == 13, .missing == 0`:            `"0012" false false`,
		`[1, null, "a"] | group_by(.) | length`:                                    `3`,
		`[nan, 1.50] | tojson, (.[1] | tostring)`:                                  `"[null,1.50]" "1.50"`,
		`def round: "own"; 1 | round`:                                              `"own"`,

		`.qty > 1000`:                       `error: cannot compare the size of "12" and 1000; convert text with tonumber`,
		`0 >= .missing`:                     `error: (.amount // 0)`,
		`[{a: 1}, {}] | min_by(.a)`:         `error: cannot compare`,
		`[.price, .qty] | sort`:             `error: cannot compare`,
		`.qty * 2`:                          `error: cannot calculate "12" * 2; for a number, convert text with tonumber`,
		`.qty *= 2`:                         `error: tonumber`,
		`.qty - 2`:                          `error: tonumber`,
		`.qty | abs`:                        `error: tonumber`,
		`"1,5" | tonumber`:                  `error: parse_amount`,
		`1 / .zero`:                         `error: division by zero`,
		`.price | until(false; . * .)`:      `error: limit of 1000 digits`,
		`("1e999999999" | fromjson) + 1`:    `error: limit of 1000 digits`,
		`pow(.price; 1e18) | . * 2 | floor`: `error: JSON cannot hold`,
	} {
		check(t, source, input, want)
	}
}

const pythonDecimal = `
import sys
from decimal import *
getcontext().prec = 2000
D = Decimal
def div(a, b):
    return Context(prec=max(34, (a / b).adjusted() + 1)).divide(a, b) + 0
for line in sys.stdin:
    print(format(eval(line) + 0, "f"))
`

// generateCalculation returns one expression for jq and for Python.
func generateCalculation(g tooltest.Generator, depth int) (jq, python string) {
	n := fmt.Sprint(g.Pick("", "-"), g.Pick("", "", "9876543210987654"), 1+g.IntN(99), g.Pick("", ".5", ".90", ".005", ".125", ".07"))
	literal, number := fmt.Sprintf(g.Pick("(%s)", "(%q | tonumber)"), n), fmt.Sprintf("D(%q)", n)
	if depth == 0 {
		return literal, number
	}
	a, x := generateCalculation(g, depth-1)
	b, y := generateCalculation(g, g.IntN(depth))
	switch op := g.Pick("+", "-", "*", "*", "/", "/", "%", "<", "==", "add", "floor", "ceil", "round", "trunc", "rint"); op {
	case "+", "-", "*":
		return "(" + a + op + b + ")", "(" + x + op + y + ")"
	case "%":
		return "(" + a + op + literal + ")", "(" + x + op + number + ")"
	case "/":
		return "(" + a + op + literal + ")", "div(" + x + "," + number + ")"
	case "<", "==":
		return "(if " + a + op + b + " then 1 else 0 end)", "D(int(" + x + op + y + "))"
	case "add":
		return "([" + a + "," + b + "] | add)", "sum([" + x + "," + y + "])"
	default:
		mode := map[string]string{"floor": "FLOOR", "ceil": "CEILING", "round": "HALF_UP", "trunc": "DOWN", "rint": "HALF_EVEN"}[op]
		return "(" + a + "|" + op + ")", x + ".quantize(1, ROUND_" + mode + ")"
	}
}

func TestCalculationsMatchPython(t *testing.T) {
	tooltest.Require(t, "python3")
	g := tooltest.NewGenerator(t)
	var programs, lines, got []string
	for range 3000 {
		program, line := generateCalculation(g, 1+g.IntN(4))
		programs, lines = append(programs, program), append(lines, line)
	}
	for chunk := range slices.Chunk(programs, 50) {
		got = append(got, strings.Fields(evaluate(strings.Join(chunk, ","), "null"))...)
	}
	want := strings.Fields(string(tooltest.Run(t, "", []byte(strings.Join(lines, "\n")), "python3", "-c", pythonDecimal)))
	for i, program := range programs {
		if got[i] != want[i] {
			t.Fatalf("%s:\n got %s\nwant %s", program, got[i], want[i])
		}
	}
}
