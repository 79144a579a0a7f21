package xlsx

import "testing"

func TestZerosThatMayBePlaceholdersFailUnlessKept(t *testing.T) {
	zeros := []string{rows("a", "<c><f>A1</f><v>0</v></c>")}
	for _, b := range []book{
		sheets(rows("a") + "<row>\n<c><f>A1</f><v>0.0</v></c></row>"),
		{sheets: zeros, extra: `<calcPr calcMode="manual" calcOnSave="0"/>`},
		{sheets: zeros, extra: `<calcPr fullCalcOnLoad="1"/>`},
	} {
		check(t, nil, b, "error: no calculated result")
		check(t, with{"zero_formulas": "keep"}, b, "a|0")
	}
}
