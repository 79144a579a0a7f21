package jq

import "testing"

func TestReviewNotesDoubtsAndKeepsResults(t *testing.T) {
	const rows = `[{"sum":"9,50","day":"31.01.2027","paid":"false"},{"sum":"1.200,00","day":"01.02.2027","paid":"true"}]`
	for source, topic := range map[string]Topic{
		`map(.sum) | add`: TextArithmetic, `max_by(.sum)`: TextOrder, `max_by(.day)`: TextOrder,
		`del(.[] | select(.paid))`: TextCondition, `map(.paid | not)`: TextCondition, `map(.paid == false)`: MixedEquality,
		`map(.amount) | add`: NullValue, `unique_by(.sku)`: NullValue, `map(@uri "a b\(.name)\("&")")`: NullValue,
	} {
		p, err := Compile(source, Options{Review: true})
		if err != nil {
			t.Fatal(err)
		}
		got := resultsOf(p, rows)
		note := p.Notes()[topic]
		if want := evaluate(source, rows); got != want || note == "" {
			t.Errorf("%s: got %s and the note %q, want %s and a note", source, got, note, want)
		}
	}
}
