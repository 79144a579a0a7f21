package xlsx

import (
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/defaults"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

var (
	streamedZero = sheets(rows("a") + "<row>\n<c><f>A1</f><v>0.0</v></c></row>")
	zeroSheet    = []string{rows("a", "<c><f>A1</f><v>0</v></c>")}
)

func TestZerosThatMayBeResultsFailOnlyWithLaterDefaults(t *testing.T) {
	const fails = "error: no calculated result"
	table := defaults.Of(must(sdk.Schema[settings]()))
	for version, want := range map[string]string{"": "a|0", "0.6": "a|0", "0.7": fails, "0.8": fails} {
		settings := table.Apply(version, nil)
		check(t, settings, streamedZero, want)
		check(t, settings, book{sheets: zeroSheet, extra: `<calcPr calcMode="manual" calcOnSave="0"/>`}, want)
		check(t, settings, book{sheets: zeroSheet, extra: `<calcPr fullCalcOnLoad="1"/>`}, fails)
	}
}

func TestAcceptedZerosRaiseAnAlertUnlessTheyAreExpected(t *testing.T) {
	for _, c := range []struct {
		settings with
		book     book
		alerts   bool
	}{
		{nil, streamedZero, true},
		{nil, book{sheets: zeroSheet}, false},
		{with{"zero_formulas": "keep"}, streamedZero, false},
	} {
		step, warner := tooltest.OpenWarner(t, Step().Info(), openStep, c.settings)
		must(step.Run(t.Context(), steptest.Input{Content: c.book.bytes()}))
		if got := strings.Join(warner.Warnings(time.Now()), ""); strings.Contains(got, "zero_formulas") != c.alerts {
			t.Errorf("%v: got the alert %q, want one: %t", c.settings, got, c.alerts)
		}
	}
}
