package convert

import (
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

func TestAnObjectCannotTakeThePlaceOfAValue(t *testing.T) {
	const (
		document = xmlToJSON + "varying_shapes: fail, "
		table    = "from: json, to: csv, varying_shapes: fail, "
		refused  = `error: field "n" is a column`
	)
	for _, c := range []conversion{
		{document + "types: {n: number}", `<n c="EUR">7</n>`, `error: add "n/@c: string" to types`},
		{document + "types: {n: number, n/@c: string}", `<n c="EUR">7</n>`, `{"n":{"@c":"EUR","#text":7}}`},
		{document + "types: {n: number, n/@c: string}", `<n>7</n>`, `{"n":{"#text":7}}`},
		{document + "types: {n: number}", `<n xmlns:x="u" ` + xsi + ` xsi:type="x:int" xsi:nil="false">7</n>`, `{"n":7}`},
		{document + "types: {n: string}", `<n ` + xsi + ` xsi:nil="true"/>`, `{"n":null}`},
		{xmlToJSON + "types: {n: number}", `<n c="EUR">7</n>`, `{"n":{"@c":"EUR","#text":7}}`},
		{xmlToJSON + "types: {n: number, n/@c: string}", `<n>7</n>`, `{"n":7}`},

		{table, `[{"n":5},{"n":{"v":7}}]`, refused},
		{table, `[{"n":{"v":7}},{"n":5}]`, refused},
		{table + "fields: [{name: n, optional: true}]", `[{"n":{"v":7}}]`, refused},
		{table + "fields: [{name: n.v, optional: true}]", `[{"n":5},{"n":{"v":7}}]`, "n,n.v\n5,\n,7"},
		{table, `[{"i":1,"n":null},{"i":2,"n":{"v":7}}]`, "i,n,n.v\n1,,\n2,,7"},
		{table, `[{"n":5,"n.v":7}]`, "n,n.v\n5,7"},
		{"from: xml, to: csv, varying_shapes: fail", `<l><r><n>5</n></r><r><n><v>7</v></n></r></l>`, refused},
		{"from: xml, to: csv, varying_shapes: fail", `<l><r><n>5</n></r><r><n c="EUR">7</n></r></l>`, "n,n.c\n5,\n7,EUR"},
	} {
		c.check(t)
	}
}

func TestAVaryingColumnRaisesAnAlertWithOlderDefaults(t *testing.T) {
	for with, want := range map[string]bool{"": true, "varying_shapes: keep": false} {
		step, warner := tooltest.OpenWarner(t, Step().Info(), openStep, parseWith(t, "from: json, to: csv, "+with))
		out, err := step.Run(t.Context(), steptest.Input{Content: []byte(`[{"n":5},{"n":{"v":7}}]`)})
		if err != nil || string(out[0].Content) != "n,n.v\n5,\n,7\n" {
			t.Fatalf("with %q: got %v, %v", with, out, err)
		}
		warnings := warner.Warnings(time.Now())
		if got := strings.Contains(strings.Join(warnings, ""), `field "n"`); got != want {
			t.Errorf("with %q: got the alerts %q", with, warnings)
		}
	}
}
