package main

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

// runChain runs steps, written as "NAME SETTINGS > NAME SETTINGS". A bad part is an error.
func runChain(t *testing.T, chain, input string) ([]steptest.Output, error) {
	t.Helper()
	messages, types := []steptest.Output{{Content: []byte(input)}}, adapter().Steps
	for source := range strings.SplitSeq(chain, " > ") {
		name, settings, _ := strings.Cut(source, " ")
		var c steptest.Config
		if err := yaml.Unmarshal([]byte("{"+settings+"}"), &c.With); err != nil {
			t.Fatal(err)
		}
		step, err := steptest.Open(t, types[slices.IndexFunc(types, func(s sdk.StepType) bool { return s.Info().Name == name })], c)
		if err != nil {
			return nil, err
		}
		var next []steptest.Output
		for _, m := range messages {
			outputs, err := step.Run(t.Context(), steptest.Input{Name: "in", Content: m.Content, Format: m.Format, Context: m.Context})
			if err != nil {
				return nil, err
			}
			next = append(next, outputs...)
		}
		if i := slices.IndexFunc(next, func(o steptest.Output) bool { return o.Failure != nil }); i >= 0 {
			return nil, next[i].Failure
		}
		messages = next
	}
	return messages, nil
}

func joinOutputs(outputs []steptest.Output) string {
	var all strings.Builder
	for _, o := range outputs {
		if o.Dropped != "" {
			all.WriteString("dropped")
		} else {
			all.Write(o.Content)
		}
	}
	return all.String()
}

const (
	csvToLines = "convert from: csv, to: json, json_style: lines"
	splitTable = "split format: csv"
)

// chainCase has the chain's output in want, without line breaks and JSON's quotation marks.
type chainCase struct{ chain, input, want string }

func checkChains(t *testing.T, cases []chainCase) {
	t.Helper()
	for _, c := range cases {
		outputs, err := runChain(t, c.chain, c.input)
		if got := strings.NewReplacer(`\"`, `"`, `"`, "", "\n", "").Replace(joinOutputs(outputs)); got != c.want || err != nil {
			t.Errorf("%s on %q:\ngot  %s, %v\nwant %s", c.chain, c.input, got, err, c.want)
		}
	}
}

func TestContentIsDecodedOnce(t *testing.T) {
	const polish, western = ", encoding: cp1250", ", encoding: cp1252"
	const toTable = western + ", to: csv, output_encoding: utf-8"
	checkChains(t, []chainCase{
		{splitTable + polish + " > " + csvToLines + western, "a\n\xa3\n", "{a:Ł}"},
		{"charset from: cp1250 > " + csvToLines + western, "a\n\xa3\n", "{a:Ł}"},
		{"split format: lines" + polish + " > charset from: cp1252", "\xa3\n", "Ł"},
		{"split format: json" + polish + " > convert from: json" + toTable, "[{\"a\":\"\xa3\"}]", "aŁ"},
		{"split format: xml" + polish + " > convert from: xml, record: o" + toTable, "<r><o a='\xa3'/></r>", "aŁ"},
		{"charset to: ibm273 > validate format: csv > " + csvToLines, "a\nü\n", "{a:ü}"},
		{"validate format: json" + polish + " > split format: json", "[\"\xa3\"]", "Ł"},
		{"validate format: csv" + western + " > " + csvToLines + polish, "a\n\xa3\n", "{a:Ł}"},
		{csvToLines + western + "/unchecked", "a\nü\n", "{a:Ã¼}"},
		{csvToLines + ", encoding: gbk", "a\n\xc4\xa3\xca\xbd\xd7\xb4\xcc\xac\n", "{a:模式状态}"},
		{"charset to: cp1252 > validate format: csv > split format: csv", "a\nü\n", "aü"},
		{"charset to: cp1252 > " + csvToLines, "a\nÃ¼\n", "{a:Ã¼}"},
		{csvToLines + western, "a\nCAF\xc9\x92S\n", "{a:CAFÉ’S}"},
		{"charset from: cp1252, to: cp1252 > " + csvToLines + ", encoding: utf-8", "a\nü\n", "{a:ü}"},
	})
}

func TestContradictingContentIsRefusedUntilEncodingIsSet(t *testing.T) {
	const (
		latinXML = `<?xml version="1.0" encoding="ISO-8859-1"?>`
		envelope = `<Envelope xmlns="http://schemas.xmlsoap.org/soap/envelope/"><Body><a>%s</a></Body></Envelope>`
		edifact  = "UNB+UNOC:3+%s+B+260101:1200+1'UNH+1+ORDERS'UNT+2+1'UNZ+1+1'"
		hl7      = "MSH|^~\\&|%s||||||ADT^A01|17|P|2.5\r"
	)
	for _, c := range []struct{ step, input, refusal, encoding, then, want string }{
		{"split format: xml", latinXML + "<r><a>Müller</a></r>", "UTF-8, not ISO-8859-1", "utf-8", "", "Müller"},
		{"disassemble bom: false", latinXML + "<a>5 \x80</a>", "0x80 is not valid ISO-8859-1", "windows-1252", "", "5 €"},
		{"assemble bom: false", latinXML + "<a>Michał</a>", "UTF-8, not ISO-8859-1", "utf-8", "", "Michał"},
		{"soap action: unwrap", latinXML + fmt.Sprintf(envelope, "Müller"), "UTF-8, not ISO-8859-1", "utf-8", "", "Müller"},
		{"split format: edifact", fmt.Sprintf(edifact, "Müller"), "UTF-8, not ISO-8859-1", "utf-8", " > convert from: edifact, to: json", "Müller"},
		{"split format: edifact, acknowledge: true", fmt.Sprintf(edifact, "O\x92B"), "0x92 is not valid ISO-8859-1", "windows-1252", "", "O\x92B"},
		{"split format: hl7", fmt.Sprintf(hl7, "Wa\xb3\xeasa"), "0xB3 is not valid UTF-8", "windows-1250", " > convert from: hl7, to: json", "Wałęsa"},
		{"extract format: hl7", fmt.Sprintf(hl7, "O\x92B"), "0x92 is not valid UTF-8", "windows-1252", " > convert from: hl7, to: json", "O’B"},
	} {
		if _, err := runChain(t, c.step, c.input); err == nil || !strings.Contains(err.Error(), c.refusal+"; set encoding") {
			t.Errorf("%s: got %v, want %q", c.step, err, c.refusal)
		}
		outputs, err := runChain(t, c.step+", encoding: "+c.encoding+c.then, c.input)
		if got := joinOutputs(outputs); err != nil || !strings.Contains(got, c.want) {
			t.Errorf("%s with %s: got %q, %v; want %q", c.step, c.encoding, got, err, c.want)
		}
	}
}

func TestTheDialectIsDeterminedOnce(t *testing.T) {
	const names = ", fields: [{name: x}, {name: y}]"
	checkChains(t, []chainCase{
		{splitTable + ", header: false > " + csvToLines + names, "1;2,5\n3;4\n", "{x:1,y:2,5}{x:3,y:4}"},
		{splitTable + ", repeat_header: false > " + csvToLines, "a;b\n1;2,5\n", "{a:1,b:2,5}"},
		{splitTable + ", skip_lines: 1 > " + csvToLines + ", skip_lines: 1", "Title\na,b\n1,2\n", "{a:1,b:2}"},
		{splitTable + ", skip_lines: 1 > " + csvToLines + ", skip_lines: 2, header: false" + names, "Title\na,a\n1,2\n", "{x:1,y:2}"},
		{"split format: lines, skip_lines: 1 > convert from: fixed, to: csv, skip_lines: 1, fields: [{name: a, width: 1}]", "Title\n1\n", "a1"},
		{"extract format: csv, delimiter: '~', skip_lines: 1, properties: {a: a} > " + csvToLines, "Title\na~b\n1~2\n", "{a:1,b:2}"},
		{splitTable + " > " + csvToLines + ", delimiter: '~'", "a~b\n1~2\n", "{a:1,b:2}"},
		{splitTable + ", literal_quotes: true > " + csvToLines, "a,b\n\"Big\" box,1\n\"x,2\"\n", `{a:"Big" box,b:1}{a:"x,b:2"}`},
		{"convert from: json, to: csv, header: false" + names + " > " + csvToLines, `{"y":1,"x":2}`, "{x:2,y:1}"},
		{"convert from: json, to: csv > split format: lines, skip_lines: 1", `{"a":1}`, "1"},
		{"validate format: csv, skip_lines: 1 > split format: lines", "T\na\n1\n", "Ta1"},
		{"split format: lines, skip_lines: 1 > validate format: csv, header: false > " + csvToLines + ", skip_lines: 1, header: false" + names, "T\n1,2\n", "{x:1,y:2}"},
		{"convert from: csv, to: csv, header: false > " + csvToLines, "a;b\n1;2\n", "{a:1,b:2}"},
	})
}

func TestSpreadsheetLeftovers(t *testing.T) {
	for _, chain := range []string{csvToLines, splitTable + " > " + csvToLines} {
		checkChains(t, []chainCase{
			{chain, ";\r\na;b\r\n1;2\r\n;\r\n  \r\n ; ;\r\n", "{a:1,b:2}"},
			{chain, "a,b\n\"\",\n", "{a:,b:}"},
			{chain, "a,b\r\n1,2,\r\n3,,", "{a:1,b:2}{a:3,b:}"},
			{chain, "a,b,\n1,2\n", "{a:1,b:2}"},
			{chain, "a,b,\n1,2,late\n3,4,\n", "{a:1,b:2,field3:late}{a:3,b:4,field3:}"},
			{chain, "a,b,\nw,x,\ny,z,late\n", "{a:w,b:x,field3:}{a:y,b:z,field3:late}"},
			{chain, "a,b,\nv,1,\nw,n/a,late\nx,2,\n", "{a:v,b:1,field3:}{a:w,b:n/a,field3:late}{a:x,b:2,field3:}"},
		})
	}
}

func TestEmptyTables(t *testing.T) {
	checkChains(t, []chainCase{
		{"convert from: csv, to: json, fields: [{name: a}]", "a,b\n", "[]"},
		{csvToLines + ", on_empty: keep", "a,b\n", ""},
		{csvToLines + ", on_empty: drop", "a,b\n,\n", "dropped"},
		{"convert from: xml, to: csv, record: o, ignore_elements: [h], on_empty: drop", "<r><h><n>0</n></h></r>", "dropped"},
	})
}

func TestUnaccountedContentFails(t *testing.T) {
	cases := []chainCase{
		{csvToLines, "", "no records"},
		{csvToLines, "Meier,Berlin\n", "header: false"},
		{csvToLines, "a,b\nDoe, J,\n", "a delimiter in an unquoted value"},
		{csvToLines, "a,b\n1,2,x\n3,4,y\n", "has 2 fields"},
		{csvToLines + ", header: false", "1,2\n3,4,5\n6,7,8\n", "has 2 fields"},
		{csvToLines + ", skip_lines: 1", "a,b\n1,2\n3,4\n", "lower skip_lines"},
		{csvToLines + ", skip_lines: 2", "a,b,\n1,2,\n3,4,late\n5,6,\n", "lower skip_lines"},
		{"convert from: json, to: csv, on_empty: fail", "[]", "no records"},
		{"convert from: json, to: csv, header: false", "", "fields: is required"},
		{"convert from: xml, to: csv, header: false, fields: [{name: a}]", "<r><o b='1' a='2'/></r>", `"b" is not listed`},
		{"convert from: json, to: csv, other_fields: drop, fields: [{name: a, optional: true}]", `{"error":1}`, "none of the listed fields"},
		{"convert from: json, to: csv, other_fields: drop, fields: [{name: a}, {name: l.s, optional: true}]", `{"a":1,"l":[{"s":1}]}`, "several values"},
		{"convert from: xml, to: csv, record: o", "<r>Access denied</r>", "no <o> element"},
	}
	for _, chain := range []string{splitTable + ", on_empty: drop", csvToLines + ", on_empty: keep", "validate format: csv"} {
		cases = append(cases, chainCase{chain, "1001,Meier,250.00\n", "looks like a record"}, chainCase{chain, "Error: no such report", "error message"})
	}
	for _, chain := range []string{"split format: xml, path: /r/o", "convert from: xml, to: csv, record: o"} {
		for _, rest := range []string{"<O/>", "<x/><x/>", "<x/><o a='2'/>", "&lt;o/>"} {
			cases = append(cases, chainCase{chain, "<r><o a='1'/>" + rest + "</r>", "would be lost"})
		}
		cases = append(cases, chainCase{chain + ", ignore_elements: [h]", "<r><h/><o a='1'/><x/></r>", "<x> is outside"})
	}
	for _, c := range cases {
		_, err := runChain(t, c.chain, c.input)
		if got := fmt.Sprint(err); !strings.Contains(got, c.want) || strings.Contains(got, "set skip_lines") {
			t.Errorf("%s on %q: got %v, want %q", c.chain, c.input, err, c.want)
		}
	}
}

func TestStepsCountRecords(t *testing.T) {
	const table, document = "Title\na,b\n1,2\n\n,\n3,4\n", "<r><h><a/><b/></h><l><o a='1'/><o a='2'/><t/></l></r>"
	for _, c := range []chainCase{
		{splitTable + ", skip_lines: 1, size: 5", table, "{5 2 3}"},
		{csvToLines + ", skip_lines: 1", table, "{5 2 3}"},
		{"validate format: csv, skip_lines: 1", table, "{2 2 0}"},
		{"split format: lines, skip_lines: 1, size: 3", table, "{6 4 2}"},
		{"convert from: fixed, to: json, skip_lines: 1, fields: [{name: a, width: 1}]", "Title\n1\n\n2\n", "{4 2 2}"},
		{"split format: xml, path: /r/l/o, ignore_elements: [h, t]", document, "{4 2 2}"},
		{"convert from: xml, to: csv, record: o, ignore_elements: [h, t]", document, "{4 2 2}"},
		{"split format: json", "[1,2]", "{2 2 0}"},
		{"convert from: json, to: csv", `{"a":1} {"a":2}`, "{2 2 0}"},
		{"convert from: xml, to: json, record: o, ignore_elements: [h, t]", document, "{4 2 2}"},
		{"convert from: json, to: xml, root: r, record: o", `[{"a":1},{"a":2}]`, "{2 2 0}"},
		{"split format: hl7", strings.Repeat("MSH|^~\\&|A|B|C|D|20240101||ADT^A01|1|P|2.5\rPID|1\r", 2), "{2 2 0}"},
		{"compress format: zip > split format: zip", "a", "{1 1 0}"},
		{"compress format: zip > decompress", "a", "{1 1 0}"},
		{"split format: edifact", "UNB+UNOC:3+A+B+1:1+R'UNH+1+ORDERS:D:96A:UN'UNT+2+1'UNZ+1+R'", "{1 1 0}"},
	} {
		if outputs, err := runChain(t, c.chain, c.input); err != nil {
			t.Errorf("%s: %v", c.chain, err)
		} else if got := fmt.Sprint(outputs[0].Records); got != c.want {
			t.Errorf("%s: got %s records in, out and skipped, want %s", c.chain, got, c.want)
		}
	}
}
