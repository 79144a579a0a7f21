package extract

import (
	"io"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

// BenchmarkSmallMessage measures the step itself on about 1 KiB, without the call to the plugin.
func BenchmarkSmallMessage(b *testing.B) {
	xml := `<?xml version="1.0" encoding="utf-8"?><n:Order xmlns:n="urn:a"><Id>7</Id>` + strings.Repeat(`<Line n="1"><Sku>ABC-12345</Sku><Qty>12</Qty></Line>`, 18) + `</n:Order>`
	for _, c := range []struct{ name, format, expression, content string }{
		{"xml-type", "xml", "", xml},
		{"xml-xpath", "xml", "/Order/Id", xml},
		{"xml-biztalk", "xml", "/*[local-name()='Order' and namespace-uri()='urn:a']/*[local-name()='Id' and namespace-uri()='']", xml},
		{"json", "json", "id", `{"lines":[` + strings.Repeat(`{"n":1,"sku":"ABC-12345","qty":12},`, 29) + `{}],"id":7}`},
		{"csv", "csv", "sku", "n,sku,qty\n" + strings.Repeat("1,ABC-12345-67890,12\n", 48)},
		{"x12", "x12", "", "ISA*00**00**ZZ*A*01*B*1*1*^*00501*7*0*P*:~GS*PO*A*B*1*1*5*X*1~ST*850*1~" + strings.Repeat("PO1*1*12*EA*9.95**VP*ABC-12345~", 30) + "SE*32*1~"},
	} {
		b.Run(c.name, func(b *testing.B) {
			s := settings{Format: c.format}
			if s.Header = new(true); c.expression != "" {
				s.Properties, s.Required = map[string]string{"v": c.expression}, []string{"v"}
			}
			step, err := newStep(s)
			if err != nil {
				b.Fatal(err)
			}
			b.ReportAllocs()
			for b.Loop() {
				in := sdk.StepInput{Content: io.NewSectionReader(strings.NewReader(c.content), 0, int64(len(c.content)))}
				if err := step.Process(b.Context(), &in, &sdk.StepOutput{}); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
