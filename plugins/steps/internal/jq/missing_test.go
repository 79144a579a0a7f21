package jq

import (
	"strings"
	"testing"
)

const payments = `[{"id":1,"text":"INV-17"},{"id":2,"text":"rent"}]`

var withCapture = strings.NewReplacer("FIND", `capture("INV-(?<n>[0-9]+)")`)

// noteOf returns a program's results, and its note on a topic.
func noteOf(t *testing.T, source, input string, options Options, topic Topic) (results, note string) {
	t.Helper()
	p, err := Compile(source, options)
	if err != nil {
		t.Fatal(err)
	}
	results = resultsOf(p, input)
	return results, p.Notes()[topic]
}

func TestMissingValueFailsOrIsNoted(t *testing.T) {
	for source, lenient := range map[string]string{
		`map({n: (.text | FIND.n)})`:                     `[{"n":"17"}]`,
		`{a: [.[] | {b: {n: (.text | FIND).n}}]}`:        `{"a":[{"b":{"n":"17"}}]}`,
		`def row: {n: (.text | FIND.n)}; map(row)`:       `[{"n":"17"}]`,
		`map({n: (.text | FIND.n)}) // []`:               `[{"n":"17"}]`,
		`map({(.text | FIND.n): .id})`:                   `[{"17":1}]`,
		`map({id, note: (.note // empty)})`:              `[]`,
		`map(if .text | match("INV") then 1 else 0 end)`: `[1]`,
		`map(first(.tags[]?) as $t | .id)`:               `[]`,
		`map([first(.tags[]?), .id])`:                    `[[1],[2]]`,
		`map({id, n: .text.n?})`:                         `[]`,
		`map({id, tag: .tags[]?})`:                       `[]`,
		`map(.text = (.text | FIND.n))`:                  `[{"id":1,"text":"17"}]`,
		`map(.text |= FIND.n)`:                           `[{"id":1,"text":"17"},{"id":2}]`,
		`map({id} + (.text | FIND))`:                     `[{"id":1,"n":"17"}]`,
		`map((.text | FIND) as $m | $m.n)`:               `["17"]`,
		`map(@uri "\(.id) \(.text | FIND.n + "&")")`:     `["1 17%26"]`,
		`map([(.text | FIND.n), .id])`:                   `[["17",1],[2]]`,
	} {
		source = withCapture.Replace(source)
		checkWith(t, source, payments, "error: has no value", strict)
		if got, note := noteOf(t, source, payments, Options{}, MissingValue); got != lenient || note == "" {
			t.Errorf("%s: got %s and the note %q, want %s and a note", source, got, note, lenient)
		}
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
		source = withCapture.Replace(source)
		check(t, source, payments, want)
		if _, note := noteOf(t, source, payments, Options{}, MissingValue); note != "" {
			t.Errorf("%s: got the note %q", source, note)
		}
	}
	check(t, `{a: error("own")}`, "1", "error: own")
}

func TestSeveralMatchesDuplicateNoObject(t *testing.T) {
	checkWith(t, `{n: scan("[0-9]")}`, `"1 2"`, "error: several matches", strict)
	checkWith(t, `{n: scan("[0-9]")}`, `"1 2"`, `{"n":"1"} {"n":"2"}`, Options{})
	check(t, `scan("[0-9]") as $n | {$n}`, `"1 2"`, `{"n":"1"} {"n":"2"}`)
}
