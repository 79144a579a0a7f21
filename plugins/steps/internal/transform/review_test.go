package transform

import (
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
)

func TestWarnings(t *testing.T) {
	type with = map[string]any
	const rows = `[{"n":"9","tags":["a"]},{"n":"10","tags":[]}]`
	for _, c := range []struct {
		with            with
		output, warning string
	}{
		{with{"program": `map({tag: .tags[]})`}, `[{"tag":"a"}]`, `in "a.json": the member "tag" has no value`},
		{with{"program": `{tag: .tags[]}`, "input": "array", "output": "lines", "on_no_output": "skip"}, `{"tag":"a"}`, ""},
		{with{"program": `19.90 * 3`}, `59.699999999999996`, ""},
		{with{"program": `19.90 * 3`, "review": true}, `59.699999999999996`, "from `59.699999999999996` to `59.70`"},
		{with{"program": `map(.n > 50)`, "review": true}, `[true,true]`, `would fail "a.json": record 1: the program failed on line 1: cannot compare`},
		{with{"program": `map(.n | parse_amount("1.234,50")) | add`, "review": true}, `19`, ""},
		{with{"program": `.[0].n > .[1].n`, "review": true}, `true`, "compared as text"},
		{with{"program": `max_by(.n).n`, "review": true, "strict": true}, `"9"`, "compared as text"},
		{with{"program": `max_by(.n).n`, "strict": true}, `"9"`, ""},
		{with{"program": `map(.n) | add`, "review": true, "strict": true}, `"910"`, "add joins text"},
		{with{"program": `.[0].n + .[1].n`, "review": true, "strict": true}, `"910"`, "treats both as text"},
		{with{"program": `.[0].n == 9`, "review": true, "strict": true}, `false`, "never equals"},
		{with{"program": `[.[0].n == .[1].n, "00" + .[0].n]`, "review": true, "strict": true}, `[false,"009"]`, ""},
	} {
		s, warner := tooltest.OpenWarner(t, Step().Info(), openStep, c.with)
		output, err := run(t, s, rows)
		warning := strings.Join(warner.Warnings(time.Now()), "\n")
		if output != c.output || !strings.Contains(warning, c.warning) || c.warning == "" && warning != "" {
			t.Errorf("%v: got %s, %v and the warning %q; want %s and %q", c.with, output, err, warning, c.output, c.warning)
		}
	}
}

func TestMissingMemberHasAPosition(t *testing.T) {
	_, err := run(t, mustOpen(t, "map({\nid,\ntag: .tags[]})", "strict: true"), `[{"tags":[1]},{"tags":[]}]`)
	tooltest.WantFailure(t, err, "record 2", "line 3", `"tag" has no value`, "// null")
}
