package jq

import (
	"crypto/sha256"
	"fmt"
	"reflect"
	"runtime"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/testsize"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
)

// randomProgram expands each capital letter of a template to one of its forms. The first three forms end the recursion.
func randomProgram(intN func(int) int, template string, depth int) string {
	var program strings.Builder
	for _, letter := range template {
		choices, ok := forms[letter]
		if !ok {
			program.WriteRune(letter)
			continue
		} else if depth <= 0 {
			choices = choices[:3]
		}
		program.WriteString(randomProgram(intN, choices[intN(len(choices))], depth-1))
	}
	return program.String()
}

var forms = map[rune][]string{
	'U': { // an update
		`O[$k] = V`, `A += [V]`, `O += {($k): V}`, `O[$k] = V`, `A[-1] = V`, `A[$i % 3] = V`, `. + {($k): V}`, `. + {z: V} + {y: V}`, `A |= . + [V]`,
		`A |= [.[0], .[0]]`, `O |= {n: ., m: .}`, `O |= (.n // {})`, `A[0:1] += [V]`, `A[0:1] |= . + [V]`, `A += ["\($i)"]`, `.s += "\($i)" + $k`, `A[1:] = [V]`, `A[1:][0] = V`, `(A, A) += [V]`, `(O, O)[$k] = V`, `O[$k] |= empty`,
		`O = O`, `A = A`, `A = A[:2]`, `A = A[1:]`, `O += O`, `A += A[-2:]`, `O += null`, `(.l[] | objects) += {($k): V}`, `(.l[] | objects)[$k] = V`, `setpath(["o", $k]; V)`, `del(O[$k])`,
		`(U) | (U)`, `(U) | (U)`, `(U) | (U) | (U)`, `(U) | (U) | (U)`, `if C then U else U end`, `if C then U elif C then U end`, `(U) | select(C)`, `(U), (U)`,
		`(V) as $v | (U) | (U)`, `(V) as $v | (U) | .kept = $v`, `. as {o: $v} | (U) | .kept = $v`, `. as {("o", "p"): $v} | U`, `(1, 2) as $n | (U) | select($n == 1)`,
		`try ((U) | error) catch .`, `(U) | if C then error("stop") end`, `reduce (1, 2) as $j (.; U)`, `reduce (V, V) as $v (.; (U) | (U))`, `reduce 1 as $j (., .; U)`, `def f: U; f | f`, `(U) + {w: V}`,
	},
	'O': {`.o`, `.p`, `.o.n`, `.p.n`, `.q[-1]`, `.q[0].n`},
	'A': {`.l`, `.m`, `.o.l`, `.q[0].l`},
	'V': {`$i`, `O`, `A`, `$v`, `{n: O}`, `[A, O]`, `A[1:]`, `A[:1]`, `(O | length)`, `([1, 2][] + $i)`, `{y: 1, b: $k}`, `O + {}`, `A + []`, `{o, l}`, `(.o | keys_unsorted)`},
	'C': {`$i % 2 == 0`, `$i < 4`, `O[$k]`, `([true, false][])`, `(A | length) > 2`},
}

// digestOf hashes a program's results. As JSON, values that repeat their own parts would grow exponentially.
func digestOf(t *testing.T, source string, options Options) string {
	p, err := Compile(source, options)
	if err != nil {
		t.Fatalf("%s: %v", source, err)
	}
	known := map[[2]any]string{}
	var digest func(v any) string
	digest = func(v any) string {
		object, isObject := v.(map[string]any)
		items, isArray := v.([]any)
		if !isObject && !isArray {
			return fmt.Sprint(v)
		}
		id := [2]any{reflect.ValueOf(v).UnsafePointer(), len(items)}
		if known[id] == "" {
			parts := []any{isObject, len(object)}
			for _, key := range p.order.keys(object) {
				parts = append(parts, key, digest(object[key]))
			}
			for _, item := range items {
				parts = append(parts, digest(item))
			}
			known[id] = fmt.Sprintf("%.8x", sha256.Sum256(fmt.Appendln(nil, parts...)))
		}
		return known[id]
	}
	var all []any // hashed at the end, in case a later result changes an earlier one
	for v, err := range p.Run(nil, 1) {
		if err != nil {
			return "error: " + err.Error()
		}
		all = append(all, v)
	}
	return digest(all)
}

func TestReduceInPlaceMatchesCopying(t *testing.T) {
	const input = `{"p":{"z":1,"n":{"b":2}},"o":{"l":[1]},"l":[{"y":1,"a":2}],"m":[],"q":[{"l":[0]},{}]}`
	g := tooltest.NewGenerator(t)
	failures, runs := 0, testsize.Pick(t, 150, 1000)
	for run := range runs {
		// The draft owns all containers when the update starts, and changes them again after the program has kept them.
		const changeAll = `(.o, .p, .o.n, .p.n, .q[-1], .q[0].n)[$k] += 1 | (.l, .m, .o.l, .q[0].l) += [{}] | (.l, .m, .o.l, .q[0].l)[-1].a += 1`
		focused := `null as $v | reduce range(2) as $i (.; "k\($i)" as $k | ` + changeAll + ` | (` + forms['U'][run%len(forms['U'])] +
			`) | ` + g.Pick(`.`, `{o, p, l, m, q, kept: .}`) + ` | ` + changeAll + `)`
		source := randomProgram(g.IntN, []string{
			`null as $v | (reduce range(6) as $i (.; ["x", "c", "e"][$i % 3] as $k | (U) | (U))), .`,
			`null as $v | reduce (range(5) as [$i] ?// $i | $i as $_ ?// $_ | $i) as $i (., .; "k\($i)" as $k | (U) | (U) | (U))`,
			focused, focused,
		}[g.IntN(4)], 3)
		source = input + " | " + source
		want := digestOf(t, source, Options{copyAlways: true})
		if got := digestOf(t, source, Options{}); got != want {
			t.Fatalf("%s:\n got %s\nwant %s", source, got, want)
		} else if strings.HasPrefix(want, "error") {
			failures++
		}
	}
	if failures > runs/2 {
		t.Errorf("%d of %d programs failed, which leaves too few results to compare", failures, runs)
	}
}

func TestLoopsAllocateLinearly(t *testing.T) {
	for _, update := range []string{
		`{}; .[$k] = $i`, `{}; .[$k] += 1`, `{}; . + {($k): $i}`, `[]; . + [$i]`, `[]; . += [$i]`, `[]; . + ["\($i)"]`, `{}; .a += ["\($i)"]`, `[]; .[length] = $i`, `null; setpath(["a", $k]; 1)`,
		`{}; .all += [$i] | .index += {($k): $i}`, `{}; .a |= . + [$i]`, `{}; .[$k] = (.[$k] // {n: 0}) | .[$k].n += 1`,
		`{}; if has($k) then . else .[$k] //= [] end`, `[]; . + [{}] | .[-1].lines += [$i]`, `{}; .[$k] as $old | .[$k].n = $old.n + 1`,
		`{}; reduce ("a", "b") as $j (.; .[$j + $k] = 1)`, `""; . + "the line with the number \($i)\n"`, `{}; "a line of about thirty letters" as $line | .text += $line`,
	} {
		allocated := func(items int) uint64 {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			check(t, fmt.Sprintf(`reduce (range(%d) | [., tostring]) as [$i, $k] (%s) | length > 0`, items, update), "null", "true")
			runtime.ReadMemStats(&after)
			return after.TotalAlloc - before.TotalAlloc
		}
		if small, large := allocated(500), allocated(5000); large > 15*small {
			t.Errorf("%s: 500 items allocate %d bytes, and 5,000 allocate %d", update, small, large)
		}
	}
}

func TestReduceCopiesWhatGojqShares(t *testing.T) {
	check(t, `reduce (1, 2) as $i (""; . + "\($i)") | ., reduce 3 as $i ({a: .}; .a += "\($i)")`, "null", `"12" {"a":"123"}`)
	check(t, `reduce 1 as $_ ([]; . + [1, 2] | .[0:1] |= . + [3])`, "null", `[1,3,2]`)
	check(t, `reduce 1 as $_ ([{}]; .[0:1][0].a = 1 | [.[0], .[0]] | .[0].a = 2)`, "null", `[{"a":2},{"a":1}]`)
	check(t, `reduce 1 as $_ ({}; .o.a = 1 | .x |= empty | [.o, .o] | .[0].a = 2)`, "null", `[{"a":2},{"a":1}]`)
}
