package jq

import (
	"strings"
	"testing"
)

// Each program fails with the advice, and is then repaired as that advice says.
func TestAdviceWorks(t *testing.T) {
	const input = `{"amount":"5000.00","fill":"-","blank":"  ","comma":"1.234,50","text":"1 2",
		"codes":["9","10"],"days":["31.01.2027","01.02.2027"],"paid":"false","midnight":"2027-03-01T00:00:00+01:00",
		"day":"08.12.27","at":"05 Jan 2027 00:30 CET","ms":1798902831123,
		"lines":[{"id":1,"qty":2,"note":"INV-17","tags":["a","b"],"flags":[false]},{"id":2,"note":"rent"}]}`
	for _, c := range []struct{ program, advice, repaired, want string }{
		// Missing values.
		{`.lines | map({id, n: (.note | FIND.n)})`, `optional(EXPRESSION)`,
			`.lines | map({id, n: optional(.note | FIND.n)})`, `[{"id":1,"n":"17"},{"id":2,"n":null}]`},
		{`.lines | map({id, n: (.note | FIND.n)})`, `filter with select beforehand`,
			`.lines | map(select(.note | test("INV")) | {id, n: (.note | FIND.n)})`, `[{"id":1,"n":"17"}]`},
		{`[.lines[] | {id, tag: .tags[]?}]`, `iterate first, as in .tags[]? as $tag | {id, $tag}`,
			`[.lines[] | .tags[]? as $tag | {id, $tag}]`, `[{"id":1,"tag":"a"},{"id":1,"tag":"b"}]`},
		{`[.lines[] | {id, tag: .tags[]?}]`, `collect the values with [EXPRESSION]`,
			`[.lines[] | {id, tag: [.tags[]?]}]`, `[{"id":1,"tag":["a","b"]},{"id":2,"tag":[]}]`},
		{`[.lines[] | {id, tag: .flags[]?}]`, `([EXPRESSION] | if . == [] then null else .[] end)`,
			`[.lines[] | {id, tag: ([.flags[]?] | if . == [] then null else .[] end)}]`, `[{"id":1,"tag":false},{"id":2,"tag":null}]`},
		{`.lines | map({(.note | FIND.n): .id})`, `((EXPRESSION) // DEFAULT)`,
			`.lines | map({((.note | FIND.n) // "other"): .id})`, `[{"17":1},{"other":2}]`},
		{`.lines | map("#\(.note | FIND.n)")`, `((EXPRESSION) // "")`,
			`.lines | map("#\((.note | FIND.n) // "")")`, `["#17","#"]`},
		{`.lines | map(2 * (.note | FIND.n | tonumber))`, `((EXPRESSION) // DEFAULT)`,
			`.lines | map(2 * ((.note | FIND.n | tonumber) // 0))`, `[34,0]`},
		{`.lines | map(.id *= (.note | FIND.n | tonumber) | .id)`, `((EXPRESSION) // DEFAULT)`,
			`.lines | map(.id *= ((.note | FIND.n | tonumber) // 1) | .id)`, `[17,2]`},
		{`.lines | map(.note = (.note | FIND.n) | .note)`, `optional(EXPRESSION)`,
			`.lines | map(.note = optional(.note | FIND.n) | .note)`, `["17",null]`},
		{`.lines | map(.note |= FIND.n | .note)`, `optional(EXPRESSION)`,
			`.lines | map(.note |= optional(FIND.n) | .note)`, `["17",null]`},
		{`.lines | map(if .note | FIND then 1 else 0 end)`, `optional(EXPRESSION)`,
			`.lines | map(if optional(.note | FIND) then 1 else 0 end)`, `[1,0]`},
		{`.lines | map((.note | FIND) as $m | $m.n)`, `optional(EXPRESSION)`,
			`.lines | map(optional(.note | FIND) as $m | $m.n)`, `["17",null]`},
		{`.lines | map([.id, first(.flags[]?)])`, `optional(EXPRESSION)`,
			`.lines | map([.id, optional(first(.flags[]?))])`, `[[1,false],[2,null]]`},

		{`(.lines[] | select(.id == 3)) as $l | $l.id`, `[EXPRESSION][]`, `[.lines[] | select(.id == 3)][] as $l | $l.id`, ``},

		// Several values.
		{`{n: (.text | scan("[0-9]"))}`, `collect them with [EXPRESSION]`, `{n: [.text | scan("[0-9]")]}`, `{"n":["1","2"]}`},
		{`{n: (.text | scan("[0-9]"))}`, `take one with first(EXPRESSION)`, `{n: first(.text | scan("[0-9]"))}`, `{"n":"1"}`},
		{`(.lines[] | select(.note)) as $l | $l.id`, `loop over them with [EXPRESSION][]`, `[.lines[] | select(.note)][] as $l | $l.id`, `1 2`},
		{`.lines[0] | select(.tags[] | test("[ab]")).id`, `select(any(CONDITION; .))`, `.lines[0] | select(any(.tags[] | test("[ab]"); .)).id`, `1`},

		// Text.
		{`.codes[0] + .codes[1]`, `(.amount | tonumber)`, `(.codes[0] | tonumber) + (.codes[1] | tonumber)`, `19`},
		{`.codes[0] + .codes[1]`, `"\(A)\(B)"`, `"\(.codes[0])\(.codes[1])"`, `"910"`},
		{`.codes | add`, `join("")`, `.codes | join("")`, `"910"`},
		{`.codes | sort`, `sort_by(.code | explode)`, `.codes | sort_by(explode)`, `["10","9"]`},
		{`.days | max`, `strptime("%d.%m.%Y") | mktime`, `.days | max_by(strptime("%d.%m.%Y") | mktime)`, `"01.02.2027"`},
		{`if .paid then 1 else 0 end`, `.paid == "true"`, `if .paid == "true" then 1 else 0 end`, `0`},

		// Numbers.
		{`.lines | map(.qty > 0)`, `(.amount // 0)`, `.lines | map((.qty // 0) > 0)`, `[true,false]`},
		{`.lines | min_by(.qty).id`, `select(.amount != null)`, `.lines | map(select(.qty != null)) | min_by(.qty).id`, `1`},
		{`.lines | map(.qty) | min`, `map(values)`, `.lines | map(.qty) | map(values) | min`, `2`},
		{`.lines | map(.qty * 1.50)`, `(.amount // 0)`, `.lines | map((.qty // 0) * 1.50)`, `[3.00,0.00]`},
		{`.lines | map(.qty | tonumber)`, `(.amount // 0)`, `.lines | map((.qty // 0) | tonumber)`, `[2,0]`},
		{`.amount > 1000`, `(.amount | tonumber)`, `(.amount | tonumber) > 1000`, `true`},
		{`.amount * 2`, `(.amount | tonumber)`, `(.amount | tonumber) * 2`, `10000.00`},
		{`.amount | round`, `(.amount | tonumber)`, `(.amount | tonumber) | round`, `5000`},
		{`pow(.amount; 2)`, `(.amount | tonumber)`, `pow(.amount | tonumber; 2)`, `25000000.0000`},
		{`.fill * 3`, `([range(COUNT) as $_ | TEXT] | join(""))`, `([range(3) as $_ | .fill] | join(""))`, `"---"`},
		{`.blank, .amount, .ms | tonumber`, `(if (tostring | trim) == "" then null else tonumber end)`,
			`.blank, .amount, .ms | (if (tostring | trim) == "" then null else tonumber end)`, `null 5000.00 1798902831123`},
		{`.comma | tonumber`, `parse_amount("1.234,50")`, `.comma | parse_amount("1.234,50")`, `1234.50`},
		{`reduce range(360) as $_ (100; . * 1.005) | decimal_round(2)`, `round intermediate results with decimal_round`,
			`reduce range(360) as $_ (100; . * 1.005 | decimal_round(20)) | decimal_round(2)`, `602.26`},

		// Times.
		{`.midnight | fromdate | strftime("%F")`, `strftime("%F"; "Europe/Paris"), or "UTC"`,
			`.midnight | fromdate | strftime("%F"; "Europe/Paris", "UTC")`, `"2027-03-01" "2027-02-28"`},
		{`.ms | todate`, `divide milliseconds by 1000`, `.ms / 1000 | todate`, `"2027-01-02T15:13:51Z"`},
		{`.day | strptime("%d.%m.%Y") | strftime("%F")`, `use %y`, `.day | strptime("%d.%m.%y") | strftime("%F")`, `"2027-12-08"`},
		{`.day, "08.12.2027" | (strptime("%d.%m.%Y")? // strptime("%d.%m.%y")) | strftime("%F")`, `put those with %y first`,
			`.day, "08.12.2027" | (strptime("%d.%m.%y")? // strptime("%d.%m.%Y")) | strftime("%F")`, `"2027-12-08" "2027-12-08"`},
		{`.at | strptime("%d %b %Y %R %Z") | strftime("%F")`, `strptime("%d %b %Y %R %Z"; "Europe/Paris"), and also in strftime`,
			`.at | strptime("%d %b %Y %R %Z"; "Europe/Paris") | strftime("%F"; "Europe/Paris")`, `"2027-01-05"`},
	} {
		check(t, withCapture.Replace(c.program), input, "error: "+c.advice)
		check(t, withCapture.Replace(c.repaired), input, c.want)
	}
}

func TestAdviceOmitsWrongRemedies(t *testing.T) {
	for source, wrong := range map[string]string{
		`[5, null] | min`: "// 0",
		`def pad($fill; $n): $fill * ($n - length) + .; "7" | pad(" "; 3)`: "tonumber",
	} {
		if got := evaluate(source, "null"); !strings.HasPrefix(got, "error") || strings.Contains(got, wrong) {
			t.Errorf("%s: got %s, want an error without %q", source, got, wrong)
		}
	}
}
