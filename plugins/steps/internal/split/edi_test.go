package split

import (
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

const (
	isa      = "ISA*00*          *01*SECRET    *ZZ*ACME           *01*BUYER          *240101*1200*^*00501*000000007*0*P*:~"
	gs       = "GS*PO*ACME*BUYER*20240101*1200*5*X*005010~"
	order1   = "ST*850*0001*GUIDE~BEG*00*SA*A1~SE*3*0001~"
	order2   = "ST*850*0002~BEG*00*SA*B2~REF*X~SE*4*0002~"
	x12End   = "GE*1*5~IEA*1*000000007~"
	x12Batch = isa + gs + order1 + order2 + "GE*2*5~IEA*1*000000007~"
)

func wrapX12(set string) string { return isa + gs + set + x12End }

func TestX12(t *testing.T) {
	first, second := wrapX12(order1), wrapX12(order2)
	binary := wrapX12("ST*275*1~BIN*200000*" + strings.Repeat("~\n", 100000) + "~SE*3*1~")
	wrongLength := wrapX12("ST*275*1~BIN*999*a~SE*3*1~")
	crlf := strings.NewReplacer("~", "~\r\n").Replace
	bars := strings.NewReplacer("*", "|", "~", "\n").Replace
	check(t, "x12", map[string]example{
		"counts are corrected":  {input: x12Batch, parts: []string{first, second}},
		"binary data":           {input: binary, parts: []string{binary}},
		"wrong binary length":   {input: wrongLength, parts: []string{wrongLength}},
		"line breaks":           {input: "\uFEFF" + crlf(x12Batch) + "\x1a", parts: []string{crlf(first), crlf(second)}},
		"UTF-16":                {input: utf16LE(x12Batch), parts: []string{first, second}},
		"several interchanges":  {input: first + "\n" + strings.TrimSpace(bars(second)), parts: []string{first, bars(second)}},
		"several groups":        {input: isa + gs + order1 + "GE*1*5~GS*IN*A*B*1*1*6*X*1~" + order2 + "GE*1*6~IEA*2*7~", parts: []string{first, isa + "GS*IN*A*B*1*1*6*X*1~" + order2 + "GE*1*6~IEA*1*000000007~"}},
		"acknowledgment":        {input: isa + "TA1*1*240101*1200*A*000~" + gs + order1 + x12End, parts: []string{isa + "TA1*1*240101*1200*A*000~IEA*0*000000007~", first}},
		"wrong segment count":   {input: strings.Replace(x12Batch, "BEG*00*SA*A1~", "", 1), parts: []string{"BAD " + wrapX12("ST*850*0001*GUIDE~SE*3*0001~"), second}},
		"wrong control number":  {input: wrapX12("ST*850*1~SE*2*2~"), parts: []string{"BAD " + wrapX12("ST*850*1~SE*2*2~")}},
		"missing SE":            {input: strings.Replace(x12Batch, "SE*3*0001~", "", 1), parts: []string{"BAD " + wrapX12("ST*850*0001*GUIDE~BEG*00*SA*A1~"), second}},
		"missing transaction":   {input: strings.Replace(x12Batch, order2, "", 1), err: `segment 6: GE has the count "2", but the actual count is 1`},
		"data outside a set":    {input: wrapX12(order1 + "REF*X~"), err: "unexpected REF"},
		"text after the end":    {input: first + "hello", err: "expected ISA"},
		"no transactions":       {input: isa + "IEA*0*7~", err: "no messages"},
		"terminator never seen": {input: isa + strings.Repeat("x", 1<<20+1), err: "1 MiB"},
	})
}

func TestEDIFACT(t *testing.T) {
	const unb, ung = "UNB+UNOC:3+A:14+B:14+240101:1200+R?+1'", "UNG+ORDERS+A+B+240101:1200+G1'"
	const one, two = "UNH+1+ORDERS:D:96A:UN'FTX+O?'Neil?'UNT?+2 \xE4??'UNT+3+1'", "UNH+2+INVOIC:D:96A:UN'UNT+2+2'"
	const end = "UNZ+1+R?+1'"
	custom := func(s string) string {
		return "UNA>|.\\ ~\n" + strings.NewReplacer(":", ">", "+", "|", "?", `\`, "'", "~").Replace(s)
	}
	check(t, "edifact", map[string]example{
		"release character": {input: unb + one + two + "UNZ+2+R?+1'", parts: []string{unb + one + end, unb + two + end}},
		"UNA":               {input: custom(unb+one+two+"UNZ+2+R?+1'") + unb + two + end, parts: []string{custom(unb + one + end), custom(unb + two + end), unb + two + end}},
		"group":             {input: unb + ung + one + two + "UNE+2+G1'" + end, parts: []string{unb + ung + one + "UNE+1+G1'" + end, unb + ung + two + "UNE+1+G1'" + end}},
		"missing message":   {input: unb + one + "UNZ+2+R?+1'", err: "UNZ has the count"},
		"X12":               {input: x12Batch, err: "expected UNA or UNB"},
	})
}

func TestATruncatedInterchangeNeverProducesParts(t *testing.T) {
	s, err := steptest.Open(t, Step(), steptest.Config{With: with{"format": "x12", "on_empty": "drop"}})
	if err != nil {
		t.Fatal(err)
	}
	for n := 1; n < len(x12Batch)-len("~"); n++ {
		if parts, err := s.Run(t.Context(), steptest.Input{Content: []byte(x12Batch[:n])}); err == nil {
			t.Fatalf("%q produced %d parts", x12Batch[:n], len(parts))
		}
	}
}

func TestEachPartHasItsOwnEnvelopeValues(t *testing.T) {
	parts, err := run(t, with{"format": "x12"}, steptest.Input{Content: []byte(x12Batch), Context: map[string]string{"edi.st03": "GUIDE"}})
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []string{"ACME PO 0001 GUIDE segment 3", "ACME PO 0002  segment 6"} {
		c := parts[i].Context
		if got := strings.Join([]string{c["edi.isa06"], c["edi.gs01"], c["edi.st02"], c["edi.st03"], c["fairlead.position"]}, " "); got != want {
			t.Errorf("part %d: got %q, want %q", i+1, got, want)
		}
	}
}

func TestAcceptedTrailersAreCorrectedAndReported(t *testing.T) {
	const message = "MSH|^~\\&|A\r"
	wrong := strings.NewReplacer("SE*3*0001", "SE*9*0001", "GE*2", "GE*3").Replace(x12Batch)
	for _, c := range []struct {
		settings with
		input    string
		want     []string
	}{
		{with{"format": "x12"}, wrong, []string{wrapX12(order1), wrapX12(order2)}},
		{with{"format": "x12", "acknowledge": true}, wrong, []string{wrapX12(order1), wrapX12(order2), "AK9*A*3*2*2~"}},
		{with{"format": "hl7"}, "BHS|^~\\&|\r" + message + "BTS|2", []string{message}},
	} {
		c.settings["accept_wrong_trailers"] = true
		s, warner := tooltest.OpenWarner(t, Step().Info(), openStep, c.settings)
		parts, err := s.Run(t.Context(), steptest.Input{Content: []byte(c.input)})
		if err != nil || len(parts) != len(c.want) || len(warner.Warnings(time.Now())) != 1 {
			t.Fatalf("%v: got %d parts, %v and the warnings %q", c.settings, len(parts), err, warner.Warnings(time.Now()))
		}
		for i, want := range c.want {
			if !strings.Contains(string(parts[i].Content), want) {
				t.Errorf("%v: got %q, want %q", c.settings, parts[i].Content, want)
			}
		}
	}
}
