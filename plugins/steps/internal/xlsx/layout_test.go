package xlsx

import (
	"bytes"
	"testing"

	"github.com/fairlead-io/fairlead/internal/lib/formula"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

func TestHiddenDataNeedsADecision(t *testing.T) {
	const column = `<cols><col min="2" max="2" hidden="1"/><col min="3" max="9"/></cols><sheetData>`
	filtered := sheets(rows("a,b", "c,d") + `<row hidden="1"><c><v>1</v></c></row>`)
	narrowed := sheets(rows("a,b,c", "d,e,f")).edit("<sheetData>", column)
	keep, drop := with{"hidden_cells": "keep"}, with{"hidden_cells": "drop"}
	check(t, nil, filtered, "error: cell A3: the cell has data, but")
	check(t, keep, filtered, "a,b|c,d|1,")
	check(t, drop, filtered, "a,b|c,d")
	check(t, nil, narrowed, "error: cell B1: the cell has data, but")
	check(t, drop, narrowed, "a,c|d,f")
	check(t, with{"hidden_cells": "drop", "header": false}, narrowed, "a,,c|d,,f")
	check(t, nil, sheets(rows("a", "b")+`<row hidden="1"><c/></row>`).edit("<sheetData>", column), "a|b")
	if got := must(run(t, drop, filtered.bytes()))[0].Records; got.In != 2 || got.Skipped != 1 {
		t.Errorf("got the counts %+v, want one of two records skipped", got)
	}

	second := sheets(rows("a", "b"), rows("c", "d")).edit(`name="S2"`, `name="S2" state="hidden"`)
	check(t, with{"split_sheets": true}, second, `error: sheet "S2", cell A1`)
	check(t, drop, second, "a|b")
	check(t, with{"ignore_sheets": []string{"S2"}}, second, "a|b")
	check(t, with{"sheet": "S2", "ignore_sheets": []string{"S1"}}, second, "c|d")
}

func TestCellsMergedAcrossRecordsNeedADecision(t *testing.T) {
	merged := func(ref string) book {
		return sheets(rows("a,b", "c,d", "<c/>,e", "<c/>,f", "g", "")).edit("</sheetData>", `</sheetData><mergeCells><mergeCell ref="`+ref+`"/></mergeCells>`)
	}
	const asStored = "a,b|c,d|,e|,f|g,"
	check(t, nil, merged("A2:A3"), "error: cell A3: the cell is merged")
	check(t, with{"merged_cells": "repeat"}, merged("A2:A3"), "a,b|c,d|c,e|,f|g,")
	check(t, with{"merged_cells": "first"}, merged("A2:A3"), asStored)
	check(t, nil, merged("A5:B6"), asStored)
	check(t, nil, merged("A3:A4"), asStored)
}

func TestTextIsNoFormula(t *testing.T) {
	b := sheets(rows("a,b", "=A1,+49 30"))
	check(t, nil, b, "error: cell A2: the text would run as a formula")
	check(t, with{"spreadsheet_safe": true}, b, "a,b|'=A1,+49 30")
	check(t, with{"spreadsheet_safe": false}, b, "a,b|=A1,+49 30")

	for _, settings := range []with{nil, {"spreadsheet_safe": true}} {
		step := must(steptest.Open(t, Step(), steptest.Config{With: settings}))
		out, err := step.Run(t.Context(), steptest.Input{Content: b.bytes(), Context: map[string]string{formula.ConvertedProperty: "true"}})
		if err != nil || string(out[0].Content) != "a,b\n=A1,+49 30\n" {
			t.Errorf("%v, before a conversion: got %v, %v", settings, out, err)
		}
		if out, _ := step.Run(t.Context(), steptest.Input{Content: b.bytes()}); len(out) > 0 && bytes.Contains(out[0].Content, []byte("\n=A1")) {
			t.Errorf("%v: the next message is not guarded", settings)
		}
	}
}
