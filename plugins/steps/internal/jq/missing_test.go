package jq

import (
	"strings"
	"testing"
)

const payments = `[{"id":1,"text":"INV-17"},{"id":2,"text":"rent"}]`

var withCapture = strings.NewReplacer("FIND", `capture("INV-(?<n>[0-9]+)")`)

func TestMissingValueFails(t *testing.T) {
	for _, source := range []string{
		`map({n: (.text | FIND.n)})`,
		`{a: [.[] | {b: {n: (.text | FIND).n}}]}`,
		`def row: {n: (.text | FIND.n)}; map(row)`,
		`map({n: (.text | FIND.n)}) // []`,
		`map({(.text | FIND.n): .id})`,
		`map({id, note: (.note // empty)})`,
		`map(if .text | match("INV") then 1 else 0 end)`,
		`map(first(.tags[]?) as $t | .id)`,
		`map([first(.tags[]?), .id])`,
		`map({id, n: .text.n?})`,
		`map({id, tag: .tags[]?})`,
		`map(.text = (.text | FIND.n))`,
		`map(.text |= FIND.n)`,
		`map({id} + (.text | FIND))`,
		`map((.text | FIND) as $m | $m.n)`,
		`map(@uri "\(.id) \(.text | FIND.n + "&")")`,
		`map([(.text | FIND.n), .id])`,
	} {
		check(t, withCapture.Replace(source), payments, "error: has no value")
	}
}

func TestFiltersAndDefaultsAreNotMissingValues(t *testing.T) {
	for source, want := range map[string]string{
		`map([first(.tags[]?) // null, ("#" + first(.tags[]?)) // null])`: `[[null,null],[null,null]]`,
		`map({n: [.text | scan("[0-9]")]})`:                               `[{"n":["1","7"]},{"n":[]}]`,
		`map(select(.id > 1) | {id})`:                                     `[{"id":2}]`,
		`map({n: ((.text | FIND.n) // null)})`:                            `[{"n":"17"},{"n":null}]`,
		`map({n: (("#" + (.text | FIND.n)) // null)})`:                    `[{"n":"#17"},{"n":null}]`,
		`map({id} + ({n: (.text | FIND.n)} // {}))`:                       `[{"id":1,"n":"17"},{"id":2}]`,
		`[{a: (null, false | first(.))}]`:                                 `[{"a":null},{"a":false}]`,
		`map({all: [.text | FIND.n]})`:                                    `[{"all":["17"]},{"all":[]}]`,
		`map((.text | match("[0-9]"; "g")) as $m | .id)`:                  `[1,1]`,
		`map(select((.text | FIND.n) == "17").id)`:                        `[1]`,
		`(.[] |= select(.id == 1)) | map(.text |= empty)`:                 `[{"id":1}]`,
		`first({a: (.[].id, error("evaluated too soon"))})`:               `{"a":1}`,
	} {
		check(t, withCapture.Replace(source), payments, want)
	}
	check(t, `{a: error("own")}`, "1", "error: own")
}

const statement = `{"id":7,"none":[],"off":false,"note":"",
	"refs":[{"type":"INV","n":1},{"type":"INV","n":2},{"type":"PO","n":3}]}`

func TestPickedValueIsExactlyOne(t *testing.T) {
	for _, pick := range []string{
		`(.refs[] | select(.type == $t) | .n)`,
		`(.refs[] | select(.type | startswith($t))).n`,
		`(.refs[] as $r | select($r.type == $t) | $r.n)`,
		`(def ref($type): .refs[] | select(.type == $type); ref($t).n)`,
		`(def same(f): f; same(.refs[] | select(.type == $t)).n)`,
	} {
		for _, place := range []string{
			`{n: PICK}`, `{(PICK | tostring): 1}`, `{"\(PICK)": 1}`, `PICK as $n | .id`, `[PICK, .id]`, `[PICK, 1] | @csv`, `"\(PICK)"`,
			`1 + PICK`, `.id = PICK`, `.id += PICK`, `if PICK > 0 then 1 end`, `if false then 0 elif PICK then 1 end`, `{n: (PICK | tostring)}`,
		} {
			source := `.wanted as $t | ` + strings.ReplaceAll(place, "PICK", pick)
			check(t, `.wanted = "X" | `+source, statement, "error: has no value")
			check(t, `.wanted = "INV" | `+source, statement, "error: has 2 values")
			check(t, `.wanted = "PO" | `+source, statement, evaluate(`.wanted = "PO" | `+strings.ReplaceAll(place, "PICK", "(3)"), statement))
		}
	}
	const invoice = `(.refs[] | select(.type == "INV") | .n)`
	for _, source := range []string{`{n: (PICK // null)}`, `{n: PICK} // {}`, `(PICK // empty) as $n | 1`, `[PICK // empty, .id]`, `optional(PICK)`, `. |= PICK`, `{n: required(PICK)}`} {
		check(t, strings.ReplaceAll(source, "PICK", invoice), statement, "error: has 2 values")
	}
	for _, source := range []string{
		`[(.note | tonumber?), .id]`, `[(.note | tonumber?), (.id | floor)]`, `[(.note | select(. != "")), .id]`, `(.note | tonumber?) as $n | 1`,
		`(.refs[] | {n: (select(.type == "PO") | .n)}) // 0`,
	} {
		check(t, source, statement, "error: has no value")
	}
}

func TestLoopsAndFiltersHaveAnyNumberOfValues(t *testing.T) {
	for source, want := range map[string]string{
		`.refs[] as $r | select($r.type == "INV") | $r.n`:                   `1 2`,
		`(.refs[] | select(.n > 1)) as $r | $r.n`:                           `2 3`,
		`(.refs | map(select(.type == "INV"))[]) as $r | $r.n`:              `1 2`,
		`(select(.id == 7) | .refs[].n) as $n | $n`:                         `1 2 3`,
		`def each(f): f as $x | $x; each(range(2), .none[])`:                `0 1`,
		`def down: if . > 0 then ., (. - 1 | down) end; 1 | {n: down}`:      `{"n":1} {"n":0}`,
		`required(.refs[].n) as $n | $n`:                                    `1 2 3`,
		`"1 2" | scan("[0-9]") as $n | $n`:                                  `"1" "2"`,
		`.refs[0] | .["n", "type"] as $v | $v`:                              `1 "INV"`,
		`{a: {n: .refs[:2][].n}}`:                                           `{"a":{"n":1}} {"a":{"n":2}}`,
		`[.refs[] | select(.type == "PO") + {}]`:                            `[{"type":"PO","n":3}]`,
		`[.refs[] | select(.type == "PO") as $r | $r.n]`:                    `[3]`,
		`[(.note | select(. != "")) as $n | 1]`:                             `[]`,
		`[.id, .missing // empty, (.missing | values), .none[]]`:            `[7]`,
		`[(.note | select(. != "")), (.refs[] | select(.type == "INV").n)]`: `[1,2]`,
		`("#" + (.refs[] | select(.type == "X") | .type)) // "none"`:        `"none"`,
		`.note |= tonumber? | has("note")`:                                  `false`,
		`select(.refs[].type == "PO").id`:                                   `7`,
		`(.refs[] | select(.type == "INV") | .n) |= 0 | [.refs[].n]`:        `[0,0,3]`,
		`del(select(.refs[].type == "PO").refs) | has("refs")`:              `false`,
	} {
		check(t, source, statement, want)
	}
}

func TestLoopDropsAndShiftsNoRecord(t *testing.T) {
	const uneven = `[{"id":1,"tags":["a"]},{"id":2,"tags":[]}]`
	const even = `[{"id":1,"tags":["a","b"]},{"id":2,"tags":["c","d"]}]`
	for _, c := range []struct{ source, input, want string }{
		{`map(if .tags[] == "a" then 1 else 0 end)`, uneven, "error: any(.tags[];"},
		{`map(if .tags[] == "a" then 1 else 0 end)`, even, "error: any(.tags[];"},
		{`map(if any(.tags[]; . == "a") then 1 else 0 end)`, uneven, `[1,0]`},
		{`map(if [.tags[]][] == "a" then 1 else 0 end)`, even, `[1,0,0,0]`},
		{`.[] | "\(.id);\(.tags[])"`, uneven, "error: has no value"},
		{`.[] | "\(.id);\(.tags[])"`, even, `"1;a" "1;b" "2;c" "2;d"`},
		{`.[] | "tag \(.tags[])"`, uneven, `"tag a"`},
		{`.[] | [.tags[], .id] | @tsv`, uneven, "error: shifts the columns"},
		{`.[] | [.tags[], .id] | @tsv`, even, `"a\tb\t1" "c\td\t2"`},
		{`.[] | [[.tags[]][], .id] | @tsv`, uneven, `"a\t1" "2"`},
		{`.[] | [.id, .tags[]] | @tsv`, uneven, `"1\ta" "2"`},
		{`.[] | [(.id | tostring), (.tags[] | select(. == "a"))] | join(";")`, uneven, "error: has no value"},
		{`.[] | [.[]] | @csv`, `[{"net":1,"tax":2},{"tax":20,"net":10}]`, "error: different orders"},
		{`map(join(";"))`, `[{"net":1,"tax":2},{"tax":20,"net":10}]`, "error: different orders"},
		{`.[] | [.[]] | @csv`, `[{"tax":2,"net":1},{"id":3,"net":4},{"tax":20,"net":10}]`, `"2,1" "3,4" "20,10"`},
		{`(.[0] | keys_unsorted) as $names | .[] | [.[$names[]]] | @csv`, `[{"net":1,"tax":2},{"tax":20,"net":10}]`, `"1,2" "10,20"`},
		{`max`, `["31.01.27","01.02.27"]`, "error: %d.%m.%y"},
		{`max`, `["10.20.30.1","10.20.30.2"]`, `"10.20.30.2"`},
		{`. == true`, `"Y"`, "error: never equals"},
		{`. == true`, `"N"`, `false`},
		{`add`, `["$12.50","$7.25"]`, "error: parse_amount"},
	} {
		check(t, c.source, c.input, c.want)
	}
}
