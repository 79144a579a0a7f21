package jq

import (
	"strings"
	"testing"
)

func TestReviewNotesDoubtsAndKeepsResults(t *testing.T) {
	const rows = `[{"sum":"9.50"},{"sum":"1200"}]`
	for source, doubt := range map[string]string{
		`map(.sum == 0)`: "never equals", `map(.sum == "9.5")`: "never equals",
		`map(.amount) | add`: "are null", `unique_by(.sku)`: "are null", `map(@uri "a b\(.name)\("&")")`: `the word "null"`,
	} {
		p, err := Compile(source, Options{Review: true})
		if err != nil {
			t.Fatal(err)
		}
		got := resultsOf(p, rows)
		if want := evaluate(source, rows); got != want || !strings.Contains(p.Note(), doubt) {
			t.Errorf("%s: got %s and the note %q, want %s and %q", source, got, p.Note(), want, doubt)
		}
	}
}
