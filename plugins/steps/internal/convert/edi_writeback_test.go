package convert

import (
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/charset"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/trailers"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

const latin1HL7 = msh + "\rPID|M\xfcller\r"

func inputFrom(out steptest.Output, edits ...string) steptest.Input {
	return steptest.Input{Content: []byte(edited(string(out.Content), edits...)), Context: out.Context, Format: out.Format}
}

func mustConvert(t *testing.T, with string, in steptest.Input) steptest.Output {
	t.Helper()
	out, err := run(t, with, in)
	if err != nil {
		t.Fatalf("%s on %q: %v", with, in.Content, err)
	}
	return out
}

func encodedIn(t *testing.T, name, content string) string {
	t.Helper()
	c, err := text.Lookup(name)
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	w := text.NewWriter(&b, c, true)
	w.Write([]byte(content))
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestEDIIsWrittenAsRead(t *testing.T) {
	for _, s := range ediSamples {
		for _, via := range []string{"json", "xml"} {
			read := mustConvert(t, "from: "+s.standard+", to: "+via, ediInput(s.content))
			if got := mustConvert(t, "from: "+via+", to: "+s.standard, inputFrom(read)); string(got.Content) != s.content {
				t.Errorf("through %s: got %q, want %q", read.Content, got.Content, s.content)
			}
		}
	}
}

func TestWritingEDIBack(t *testing.T) {
	claim := x12Of("CLM*A17*11:B~")
	const latin1 = ", encoding: latin1"
	mislabeled := edifactOf("UNOC:3", "FTX+é")
	ebcdic := encodedIn(t, "ibm037", claim)
	wide := encodedIn(t, "utf-16le", claim)
	for name, c := range map[string]struct {
		from, to, input string
		edits           []string
		want            string // part of the output or error
	}{
		"undeclared":               {fromHL7 + latin1, toHL7, latin1HL7, nil, "M\xfcller"},
		"undeclared X12":           {fromX12 + latin1, toX12, x12Of("N1*M\xfcller~"), nil, "M\xfcller"},
		"beyond UNOA":              {fromEDIFACT + latin1, toEDIFACT, edifactOf("UNOA:3", "NAD+\xdc"), nil, "NAD+\xdc"},
		"unknown declaration":      {fromHL7, toHL7, msh + "||||||ISO IR6\r", nil, "ISO IR6\r"},
		"8-bit separator":          {fromX12, toX12, edited(claim, "~", "\x85"), nil, "11:B\x85"},
		"added text":               {fromHL7 + latin1, toHL7, latin1HL7, []string{"LAB", "Köln"}, "|K\xf6ln|"},
		"missing character":        {fromHL7 + latin1, toHL7, latin1HL7, []string{"LAB", "Ł"}, "ISO-8859-1 lacks"},
		"new declaration":          {fromHL7 + latin1, toHL7, latin1HL7, []string{`"2.5"`, `"2.5","MSH_18":"UTF-8"`}, "Müller"},
		"output_encoding":          {fromHL7 + latin1, toHL7 + ", output_encoding: utf-8", latin1HL7, nil, "Müller"},
		"encoding":                 {fromHL7 + ", encoding: cp1252", toHL7, msh + "\rNTE|\x80", nil, "NTE|\x80"},
		"hexadecimal escape":       {fromHL7 + latin1, toHL7, msh + "\rPID|M\\XFC\\ller", nil, "M\xfcller"},
		"mixed character sets":     {fromX12, toX12, edited(x12Of("N1*é~"), "~", "\x85"), nil, "ISO-8859-1 and UTF-8"},
		"mislabeled":               {fromEDIFACT + ", encoding: utf-8", toEDIFACT, mislabeled, nil, mislabeled},
		"EBCDIC":                   {fromX12 + ", encoding: ibm037", toX12, ebcdic, nil, ebcdic},
		"UTF-16":                   {fromX12, toX12, wide, nil, wide},
		"edited composite":         {fromX12, toX12, claim, []string{"11:B", "12:B:1"}, "*12:B:1~"},
		"added separator":          {fromX12, toX12, claim, []string{"A17", "A:17"}, "CLM01 contains the component"},
		"no composite was read":    {fromX12, toX12, x12Of("CLM*A17~"), []string{"A17", "A:17"}, "CLM01 contains the component"},
		"inside a component":       {fromX12, toX12, claim, []string{"CLM02", "CLM02_1"}, "CLM02 contains the component"},
		"before a component":       {fromX12, toX12, claim, []string{"CLM01", "CLM02_2"}, "CLM02 contains the component"},
		"other separator":          {fromX12, toX12, claim, []string{"11:B", "11:*"}, "CLM02 contains the element"},
		"binary data and encoding": {fromX12 + latin1, toX12, x12Of("BIN*1*\x81~N1*\xfc~"), nil, "BIN*1*\x81~N1*\xfc~"},
		"separator and encoding":   {fromX12 + latin1, toX12, edited(x12Of("N1*\xfc~"), "~", "\x85"), nil, "N1*\xfc\x85"},
		"edited binary data":       {fromX12, toX12, x12Of("BIN*1*a~"), []string{"YQ==", "YWJj"}, "~BIN*3*abc~"},
	} {
		out, err := run(t, c.to, inputFrom(mustConvert(t, c.from, ediInput(c.input)), c.edits...))
		got := string(out.Content)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestX12CompositesNeedNoProperties(t *testing.T) {
	want := x12Of("CLM*A17*11:B~")
	read := mustConvert(t, fromX12, ediInput(want))
	if got := mustConvert(t, toX12, steptest.Input{Content: read.Content}); string(got.Content) != want {
		t.Errorf("got %q, want %q", got.Content, want)
	}
}

func TestEDIAfterACharsetStepIsWrittenAsDeclared(t *testing.T) {
	in := steptest.Input{Content: []byte(edifactOf("UNOC:3", "FTX+é")), Format: sdk.Format{Encoding: "UTF-8"}}
	read := mustConvert(t, fromEDIFACT, in)
	if got := mustConvert(t, toEDIFACT, inputFrom(read)); !strings.Contains(string(got.Content), "FTX+\xe9") {
		t.Errorf("got %q, want ISO 8859-1", got.Content)
	}
}

func TestACharsetStepAfterEDIMayExpectUTF8(t *testing.T) {
	written := mustConvert(t, toHL7, inputFrom(mustConvert(t, fromHL7+", encoding: latin1", ediInput(latin1HL7))))
	step, err := steptest.Open(t, charset.Step(), steptest.Config{With: parseWith(t, "from: utf-8, to: latin1")})
	if err != nil {
		t.Fatal(err)
	}
	if got, err := step.Run(t.Context(), inputFrom(written)); err != nil || string(got[0].Content) != latin1HL7 {
		t.Errorf("got %v, %v; want %q", got, err, latin1HL7)
	}
}

func TestAcceptWrongTrailers(t *testing.T) {
	batch := "FHS|^~\\&\rBHS|^~\\&\r" + msh + "\rBTS|1\rFTS|1\r"
	for _, c := range []struct{ with, input, trailer, wrong string }{
		{fromX12, x12Of(""), "SE*2*0001~", "SE*3*0001~"},
		{fromX12, x12Of(""), "GE*1*5~", "GE*1*6~"},
		{fromX12, x12Of("") + x12Of(""), "IEA*1*000000007~", "IEA*2*000000007~"},
		{fromEDIFACT, edifactOf("UNOA:3", "BGM"), "UNT+3+1'", "UNT+3+2'"},
		{fromEDIFACT, edifactOf("UNOA:3", "BGM"), "UNZ+1+7'", "UNZ++7'"},
		{fromHL7, batch + batch, "BTS|1", "BTS|2"},
		{fromHL7, batch, "FTS|1", "FTS|2"},
	} {
		wrong := ediInput(edited(c.input, c.trailer, c.wrong))
		if _, err := run(t, c.with, wrong); err == nil || !strings.Contains(err.Error(), "accept_wrong_trailers") {
			t.Errorf("%s: got %v, want an error that names the setting", c.wrong, err)
		}
		step, warner := tooltest.OpenWarner(t, Step().Info(), openStep, parseWith(t, c.with+", accept_wrong_trailers: true"))
		if _, err := step.Run(t.Context(), ediInput(edited(c.input, c.trailer, ""))); err == nil {
			t.Errorf("input without %s was accepted", c.trailer)
		}
		want, err := step.Run(t.Context(), ediInput(c.input))
		if err != nil || len(warner.Warnings(time.Now())) > 0 {
			t.Fatalf("%s: got %v and the warnings %q", c.trailer, err, warner.Warnings(time.Now()))
		}
		got, err := step.Run(t.Context(), wrong)
		if err != nil || string(got[0].Content) != string(want[0].Content) {
			t.Fatalf("%s: got %v, %v; want %s", c.wrong, got, err, want[0].Content)
		}
		if notice := got[0].Context[trailers.Property]; !strings.HasPrefix(notice, c.wrong[:2]) || len(warner.Warnings(time.Now())) != 1 {
			t.Errorf("%s: got the property %q and the warnings %q", c.wrong, notice, warner.Warnings(time.Now()))
		}
	}
}
