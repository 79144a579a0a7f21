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

func TestSeveralMatchesDuplicateNoObject(t *testing.T) {
	check(t, `{n: scan("[0-9]")}`, `"1 2"`, "error: several matches")
	check(t, `scan("[0-9]") as $n | {$n}`, `"1 2"`, `{"n":"1"} {"n":"2"}`)
}
