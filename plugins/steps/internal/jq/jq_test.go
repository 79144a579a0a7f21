package jq

import (
	"runtime"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
)

// evaluate returns the results, separated by spaces, or the error.
func evaluate(source, input string) string {
	p, err := Compile(source, Options{})
	if err != nil {
		return "error: " + err.Error()
	}
	return resultsOf(p, input)
}

func resultsOf(p *Program, input string) string {
	s, _ := jsonscan.New(strings.NewReader(input), nil)
	first, _ := s.NextSignificant()
	record, _ := p.Read(s, first)
	var out []byte
	for v, err := range p.Run(record, 1) {
		if err == nil {
			out, err = p.Append(append(out, ' '), v)
		}
		if err != nil {
			return "error: " + err.Error()
		}
	}
	return strings.TrimSpace(string(out))
}

func check(t *testing.T, source, input, want string) {
	t.Helper()
	got := evaluate(source, input)
	reason, fails := strings.CutPrefix(want, "error: ")
	if got != want && !(fails && strings.Contains(got, reason)) {
		t.Errorf("%s:\n got %s\nwant %s", source, got, want)
	}
}

const order = `{"sku":"A","qty":2,"to":{"z":"x","b":null,"m":"y"},"lines":[{"n":1,"c":2},{"c":3,"n":4},{"y":5,"n":6,"a":7}]}`

// edits can be applied to order in any sequence.
var edits = []string{
	`{to, note, lines, qty} | del(.. | nulls)`, `{lines, to} + if .qty then {qty} else {} end`, `{w: 1, qty: 0} + .`,
	`. * {to: {y: 1, a: {q: 1, d: 2}}, e: 1}`, `.to *= {a: {r: 1, c: 2}}`, `.to += {k: 1, f: 2}`, `.to.j //= 1`, `.qty = 5 | .qty -= 1`,
	`.new.z = 1 | .new.a = 2`, `(.v, .d, .to.c) = {t: 1, s: 2}`, `.lines[].b = 1`, `.lines[1:][].d = 1`, `.lines[4].n = 1 | .lines[-1].e = 2`,
	`del(.sku) | .sku = 1`, `del(.lines[0], .lines[2].n)`, `del(.lines[1:2], .to.z)`, `.to |= with_entries(.key |= "x" + .)`,
	`.to |= (to_entries | reverse | from_entries)`, `.to |= map_values([.])`, `(.. | objects) |= {u: 1, g: 2} + .`,
	`(.to.h, .to, .to.p.i) |= {p: ., o: .}`, `.sum = (.lines | add)`, `.index = INDEX(3, 1, 2; .)`, `setpath(["to", "e"]; 1)`,
	`"r" as $k | {to, ($k): 1, "c\(1)": 2, $k, lines}`, `reduce ("y", "c") as $k (.; .[$k] += 1)`,
	`.parsed = ("{\"z\":[1],\"a\":2,\"z\":[{\"y\":1,\"b\":2}]}" | fromjson)`, `walk(if type == "object" then del(.n) else . end)`,
}

func TestOrderMatchesJq(t *testing.T) {
	tooltest.Require(t, "jq")
	programs := append([]string{
		`.to | keys_unsorted, [.[]], map(.), join("-"), add, flatten`, `.to | (to_entries | map(.key)), [.[]?]`,
		`{sku, qty, n: 1} | [.[]], join("-")`, `.to | keys`, `.to | tojson, tostring, @json, @text, "\(.)", @json "\([.])"`,
		`"1-2" | capture("(?<z>.)(-)(?<a>.)(?<m>x)?") | ., [.[]]`, `.to | to_entries | from_entries | [.[]]`,
		`keys_unsorted, [paths], [.. | scalars], [tostream], fromstream(tostream), [.lines[][]]`,
		`{("z", "y"): (1, 2), a: (3, 4)}`, `({z: 1}, {y: 1}) + ({b: 1}, {a: 1})`, `.a = (1, 2)`, `.qty += (1, 2)`,
	}, edits...)
	g := tooltest.NewGenerator(t)
	for range 100 {
		i := g.Perm(len(edits))
		// The last result shows that no edit has changed its input.
		programs = append(programs, edits[i[0]]+" | ("+edits[i[1]]+" | "+edits[i[2]]+"), .")
	}
	all := tooltest.Run(t, "", []byte(order), "jq", "-c", "["+strings.Join(programs, "], [")+"]")
	for i, want := range strings.Fields(string(all)) {
		check(t, "["+programs[i]+"]", order, want)
	}
}

func TestRoundTripsKeepOrder(t *testing.T) {
	const input = `{"z":1.50,"a":[{"y":"\"","b":{}},[],null]}`
	for _, source := range []string{
		`tojson | fromjson`, `[.][0] | tostring | gsub("q"; "") | fromjson | .`, `fromstream(tostream)`, `[tostream] | fromstream(.[])`,
	} {
		check(t, source, input, input)
	}
	check(t, `walk(if type == "object" then order_keys(keys) end) | tojson`, `{"z":{"y":1,"b":2},"a":3}`, `"{\"a\":3,\"z\":{\"b\":2,\"y\":1}}"`)
}

func TestDiscardedObjectsAreForgotten(t *testing.T) {
	p, _ := Compile(`reduce range(300) as $i ({}; .["\($i)"] = 1) | length`, Options{})
	for range p.Run(nil, 1) {
	}
	await.Until(t, "the discarded objects to be forgotten", func() bool {
		runtime.GC()
		p.order.mu.Lock()
		defer p.order.mu.Unlock()
		return len(p.order.others) < 10
	})
}

func TestDates(t *testing.T) {
	const paris = `strptime("%F %R"; "Europe/Paris") | todate`
	for _, c := range [][3]string{
		{"2027-01-05T23:30:00.123Z", `fromdate`, `1799191800.123`},
		{"2027-01-05T23:30:00.123Z", `fromdate | strftime("%F %T.%f %Z"; "Europe/Paris")`, `"2027-01-06 00:30:00.123000 CET"`},
		{"2027-07-05 23:59:59.999999999z", `fromdate | todate("America/New_York")`, `"2027-07-05T19:59:59-04:00"`},
		{"2027-03-01T00:30:00+0100", `fromdateiso8601 | todate`, `"2027-02-28T23:30:00Z"`},
		{"2015-06-30T23:59:60Z", `fromdate | todate`, `"2015-07-01T00:00:00Z"`},
		{"2027-02-29T00:00:00Z", `fromdate`, "error: does not exist"},
		{"2027-01-05T23:30:00", `fromdate`, "error: use strptime"},
		{"31.02.2027", `strptime("%d.%m.%Y")`, "error: does not exist"},
		{"29.2.2028", `strptime("%d.%m.%Y")`, `[2028,1,29,0,0,0,2,59]`},
		{"2027366", `strptime("%Y%j")`, "error: does not exist"},
		{"2028366", `strptime("%Y%j") | .[2] += 1 | mktime | todate`, `"2029-01-01T00:00:00Z"`},
		{"2027-53", `strptime("%G-%V")`, "error: does not exist"},
		{"2027-03-28 02:30", paris, "error: does not exist"},
		{"2027-03-28 03:30", paris, `"2027-03-28T01:30:00Z"`},
		{"2027-10-31 02:30", paris, `"2027-10-31T00:30:00Z"`},
		{"10+0100", `strptime("%H%z"; "UTC")`, "error: second argument"},
		{"Paris", `. as $zone | 0 | todate($zone)`, "error: unknown time zone"},
		{"", `0 | todate(null)`, "error: unknown time zone"},
	} {
		check(t, c[1], `"`+c[0]+`"`, c[2])
	}
}

func TestDecimalCommaNeedsAnEDIFACTMessage(t *testing.T) {
	const comma = `{"UNB":{},"separators":{"decimal":","}}`
	const refused = "error: is not a number"
	for input, want := range map[string]string{
		comma:             "10.05",
		"[" + comma + "]": "10.05",
		`{"UNB":{}}`:      "10.05",
		`{"UNB":{"UNB1_2":"4"},"separators":{"decimal":"."}}`: "10.05",
		`{"UNB":{"UNB1_2":"3"},"separators":{"decimal":"."}}`: refused,
		"[" + comma + ",{}]": refused,
		"{}":                 refused,
		"[]":                 refused,
	} {
		check(t, `decimal_add("9,95"; "0.1")`, input, want)
	}
	check(t, `"1.234,5" | decimal`, comma, refused)
}

func TestFromJSONIsTheSameForSmallAndLargeTexts(t *testing.T) {
	padding := strings.Repeat(" ", maxParsedBytes)
	for _, text := range []string{
		`{"z":[{"y":1.50,"b":"\u00e4\n\/"}],"a":1e3}`, `{"z":1,"a":2,"z":3}`, `false`, `null`, `12345678901234567890123`, `"\ud800"`,
		``, `{"a":`, `1 2`, `[1] x`, "\uFEFF1",
	} {
		const program = `try (fromjson | [., (objects | .c = 1)]) catch "invalid"`
		check(t, program, string(jsonscan.AppendString(nil, text)), evaluate(program, string(jsonscan.AppendString(nil, text+padding))))
	}
}
