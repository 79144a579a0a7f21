package config

import (
	"strings"
	"testing"
)

var counterDeployment = strings.NewReplacer(
	"hosts:", "application: pay\ncounters: {entry: {}, file: {digits: 3}}\nhosts:",
	"rate: 1/s", "counters: [entry]",
	"format: csv", "format: csv, counters: [file]",
	"{{batch.date}}", "{{counter.file}}",
).Replace(batchDeployment)

func TestCountersNumberMessagesAndBatches(t *testing.T) {
	d, err := ParseDeployment("app.yaml", file(counterDeployment), batchFacts(t))
	if err != nil {
		t.Fatal(err)
	}
	wantLines(t, d.Warnings)
	got := asJSON(t, []any{d.Qualified().CountersOf("pay.daily"), d.Qualified().CountersOf("pay.daily-send"), len(d.Counters)})
	if want := `[[{"Name":"pay.entry"}],[{"Name":"pay.file","digits":3}],2]`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestCounterMistakes(t *testing.T) {
	for _, test := range []struct{ old, new, want string }{
		{"[entry]", "[entyr]", "unknown counter"},
		{"[entry]", "[entry, entry]", "listed twice"},
		{"counter.file", "counter.entry", "add entry to the send port's batch.counters"},
		{"digits: 3", "digits: 3, max: 1000", "does not fit"},
		{"digits: 3", "digits: 3, start: 1000", "above the largest"},
		{"digits: 3", "per: custom.partner", "no placeholder"},
		{"to: [daily]", "to: [daily], delivery: at-least-once", "use exactly-once"},
	} {
		_, err := ParseDeployment("app.yaml", file(strings.Replace(counterDeployment, test.old, test.new, 1)), batchFacts(t))
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: got %v, want %q", test.new, err, test.want)
		}
	}
}
