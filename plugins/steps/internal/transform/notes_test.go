package transform

import (
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/steps/checkwarning"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
)

func TestOnlyTrialsWarnOfDoubtfulResults(t *testing.T) {
	const rows = `[{"n":"9"},{"n":"10"}]`
	for _, c := range []struct{ program, isTrial, output, warning string }{
		{`map(.n | parse_amount("1.234,50")) | add`, "1", `19`, ""},
		{`.[0].n == 8`, "1", `false`, `in "a.json": the text "9" never equals 8`},
		{`.[0].n == 8`, "", `false`, ""},
		{`[.[0].n == .[1].n, "00" + .[0].n]`, "1", `[false,"009"]`, ""},
	} {
		t.Setenv(checkwarning.TrialEnv, c.isTrial)
		s, warner := tooltest.OpenWarner(t, Step().Info(), openStep, map[string]any{"program": c.program})
		output, err := run(t, s, rows)
		warning := strings.Join(warner.Warnings(time.Now()), "\n")
		if output != c.output || !strings.Contains(warning, c.warning) || c.warning == "" && warning != "" {
			t.Errorf("%+v: got %s, %v and the warning %q", c, output, err, warning)
		}
	}
}

func TestMissingMemberHasAPosition(t *testing.T) {
	_, err := run(t, mustOpen(t, "map({\nid,\ntag: .tags[]})", ""), `[{"tags":[1]},{"tags":[]}]`)
	tooltest.WantFailure(t, err, "record 2", "line 3", `"tag" has no value`, "iterate first")
}
