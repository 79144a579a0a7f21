package convert

import (
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

const (
	isa = "ISA*00*          *00*          *ZZ*ACME           *ZZ*SHOP           *260304*1200*^*00501*000000007*0*P*:~"
	gs  = "GS*PO*ACME*SHOP*20260304*1200*5*X*005010~"
	msh = `MSH|^~\&|LAB||||20260304||ORU^R01|7|P|2.5`

	x12Headers = `"ISA":{"ISA05":"ZZ","ISA06":"A","ISA07":"ZZ","ISA08":"B","ISA12":"00501","ISA13":7,"ISA15":"P"},` +
		`"GS":{"GS01":"IN","GS08":"005010"},"ST":{"ST01":"810"}`
	edifactHeaders = `"UNB":{"UNB1_1":"UNOW","UNB1_2":4,"UNB2":"A","UNB3":"B","UNB5":7},"UNH":{"UNH2":"INVOIC"}`
	hl7Headers     = `"MSH":{"MSH_9":"ORU","MSH_10":7}`

	fromX12, toX12         = "from: x12, to: json", "from: json, to: x12"
	fromEDIFACT, toEDIFACT = "from: edifact, to: json", "from: json, to: edifact"
	fromHL7, toHL7         = "from: hl7, to: json", "from: json, to: hl7"
)

func x12Of(body string) string {
	return isa + gs + "ST*850*0001~" + body + "SE*" + strconv.Itoa(strings.Count(body, "~")+2) + "*0001~GE*1*5~IEA*1*000000007~"
}

func edifactOf(syntax, segment string) string {
	return "UNB+" + syntax + "+A+B+260304:1200+7'UNH+1+ORDERS:D:96A:UN'" + segment + "'UNT+3+1'UNZ+1+7'"
}

func jsonOf(members ...string) string { return "{" + strings.Join(members, ",") + "}" }

func edited(s string, pairs ...string) string { return strings.NewReplacer(pairs...).Replace(s) }

func ediInput(content string) steptest.Input {
	return steptest.Input{Content: []byte(content), Context: map[string]string{"counter.a": "42", "counter.long": "1000000000"}}
}

// In want, % stands for any digit, and … for any text.
func TestEDIConversions(t *testing.T) {
	invoice := jsonOf(x12Headers, `"BIG":{"BIG02":1.50}`)
	for _, c := range []struct{ name, with, input, want string }{
		{"list", fromX12, x12Of("N1*ST~N3*A: b ~N1*BT**~"),
			`"ISA06":"ACME",…"ISA15":"P"},…"segments":[{"tag":"N1","N101":"ST"},{"tag":"N3","N301":"A: b "},{"tag":"N1","N101":"BT"}]}`},
		{"several messages", fromX12, x12Of("") + x12Of(""), "[\n{…},\n{…}\n]"},
		{"by tag", fromX12 + ", loops: []", x12Of("BEG*00~REF*A~REF*B~"), `"BEG":[{"BEG01":"00"}],"REF":[{"REF01":"A"},{"REF01":"B"}]}`},
		{"nested loops", fromX12 + ", loops: [N1, PO1/N1, CTT]", x12Of("N1*A~PO1*1~N1*B~N3*C~PO1*2~CTT*2~"),
			`"N1":[{"N101":"A"}],"PO1":[{"PO101":"1","N1":[{"N101":"B","N3":[{"N301":"C"}]}]},{"PO101":"2","N1":[]}],"CTT":[{"CTT01":"2"}]}`},
		{"declared components", fromX12 + ", loops: [], types: {SV101: components}", x12Of("SV1*HC~SV1*HC:9~"), `[{"SV101_1":"HC"},{"SV101_1":"HC","SV101_2":"9"}]`},
		{"declared arrays", fromX12 + ", loops: [], arrays: [EB01]", x12Of("EB~EB*1~EB*1^^2~"), `[{"EB01":[]},{"EB01":["1"]},{"EB01":["1","","2"]}]`},
		{"no repetitions in 4010", fromX12, edited(x12Of("MSG*U^2~"), "^*00501", "U*00401"), `"MSG01":"U^2"`},
		{"encoding", fromX12 + ", encoding: cp1252", x12Of("MSG*\x80~"), `"MSG01":"€"`},
		{"XML", "from: x12, to: xml, root: R, namespace: 'urn:a', loops: [N1]", x12Of("N1*&~N3*B~"), `<R xmlns="urn:a">…<N1><N101>&amp;</N101><N3><N301>B</N301></N3></N1></message>`},
		{"release character", fromEDIFACT, edifactOf("UNOD:3", "FTX+a?+b??:2*3?'+\xa3"), `"FTX1_1":"a+b?","FTX1_2":"2*3'","FTX2_1":"Ł"`},
		{"stable keys", fromHL7 + ", loops: [], other_repeats: array", msh + "\nNK1|A\nNK1|A&B^C~D",
			`[{"NK1_1_1":"A"},{"NK1_1_1":"A","NK1_1_1_2":"B","NK1_1_2":"C","NK1_1_more":[{"NK1_1_1":"D"}]}]`},
		{"escapes", fromHL7, msh + "\r" + `NTE|O\T\Brien\.br\\X41\|\H\a\E\N\E\|C:\temp\a|""`, `"O&Brien\nA","NTE_2_1":"␛H␛a\\N\\","NTE_3_1":"C:\\temp\\a","NTE_4_1":"\"\""`},
		{"LF in text", fromHL7, msh + "\rNTE|a\nCBC low|b\r\nNTE|c", `"a\nCBC low"…"NTE_1_1":"c"`},
		{"unescaped text", fromHL7 + ", types: {NTE_1: text}", msh + "\rNTE|A & 10^3", `"NTE_1":"A & 10^3"`},

		{"X12 envelopes", toX12 + ", control_numbers: {ISA13: counter.a}", invoice + invoice,
			"ISA*00*          *00*          *ZZ*A              *ZZ*B              *%%%%%%*%%%%*^*00501*000000042*0*P*>~GS*IN*A*B*%%%%%%%%*%%%%*42*X*005010~" +
				"ST*810*0001~BIG**1.50~SE*3*0001~ST*810*0002~BIG**1.50~SE*3*0002~GE*2*42~IEA*1*000000042~"},
		{"segment order", toX12 + ", segment_order: [N1, PO1, PO1/CUR, PO1/PID, CTT]",
			jsonOf(`"PO1":[{"PID":{},"PO101":2,"CUR":{}},{"PO101":1}],"CTT":{},"REF":null,"N1":{"N3":{},"DTM":{}}`, x12Headers),
			"0001~N1~N3~DTM~PO1*2~CUR~PID~PO1*1~CTT~SE"},
		{"empty HL7 segment", toHL7, jsonOf(hl7Headers, `"NTE":{"NTE_3":""}`), "\rNTE\r"},
		{"groups", toX12, invoice + edited(invoice, `"IN"`, `"PO","GS06":8`), "GE*1*7~GS*PO…ST*810*0001~…GE*1*8~IEA*2*000000007~"},
		{"separators and null", toX12 + `, separators: {element: "0x1D", segment: "~\n"}`, jsonOf(x12Headers, `"REF":null,"MSG":{"MSG01":"2*3","MSG02":null}`), "0001~\nMSG\x1d2*3~\nSE\x1d3"},
		{"EDIFACT envelopes", toEDIFACT + `, separators: {decimal: ","}`, jsonOf(edifactHeaders, `"MOA":{"MOA1_2":1.5,"MOA2":"'+:?*."}`),
			"UNA:+,?*'UNB+UNOW:4+A+B+%%%%%%%%:%%%%+7'UNH+1+INVOIC'MOA+:1,5+?'?+?:???*.'UNT+3+1'UNZ+1+7'"},
		{"HL7 text", toHL7 + ", control_numbers: {MSH_10: counter.a}", jsonOf(hl7Headers, `"NTE":{"NTE_1":"|^~\\&\r\n\u001c"}`),
			`MSH|^~\&|||||%%%%%%%%%%%%%%+0000||ORU|42` + "\r" + `NTE|\F\\S\\R\\E\\T\\X0D\\.br\\X1C\` + "\r"},
	} {
		want := regexp.MustCompile("(?s)" + edited(regexp.QuoteMeta(c.want), "%", `\d`, "…", ".*"))
		if out, err := run(t, c.with, ediInput(c.input)); err != nil || !want.Match(out.Content) {
			t.Errorf("%s: got %q, %v; want %q", c.name, out.Content, err, c.want)
		}
	}
}

func TestEDIErrors(t *testing.T) {
	invoice := jsonOf(x12Headers)
	for _, c := range []struct{ with, input, want string }{
		{"from: x12, to: csv", "", "only to and from JSON or XML"},
		{"from: csv, to: json, loops: [N1]", "", "applies only to X12"},
		{toX12 + ", line_endings: crlf", "", "line_endings"},
		{toX12 + ", separators: {escape: '?'}", "", "unknown separator"},
		{toX12 + ", control_numbers: {UNB5: a}", "", "ISA13, GS06, ST02"},
		{toX12 + ", segment_order: [N1, N1]", "", "listed twice"},
		{toX12 + ", segment_order: [N1/N3]", "", "add N1"},
		{toX12 + ", segment_order: [N1, N1/N3]", jsonOf(x12Headers, `"N1":{"N4":{}}`), "N1/N4 is not in segment_order"},
		{toX12 + ", segment_order: [N1, N3]", jsonOf(x12Headers, `"N1":{},"N3":{},"N1":{}`), "N1 appears again"},
		{toX12 + ", segment_order: [N1]", jsonOf(x12Headers, `"segments":[{"tag":"N1"}]`), "cannot sort"},
		{toX12, jsonOf(x12Headers, `"N3":{"N301":null,"N302":""}`), "all values of N3"},
		{fromX12 + ", loops: [ST]", "", "inside a message"},
		{fromHL7 + ", arrays: [PID-3]", "", "such as PID_3"},

		{fromX12, "", "on_empty: drop"},
		{fromX12 + ", json_style: object", x12Of("") + x12Of(""), "add a split step"},
		{fromX12, edited(x12Of(""), "SE*2", "SE*3"), "actual count is 2"},
		{fromX12, edited(x12Of(""), "IEA*1*000000007~", ""), "truncated"},
		{fromX12 + ", other_repeats: fail", x12Of("EB*1^2~"), "segment 4: EB01 repeats"},
		{fromX12, x12Of("BIN*4*a\nb~"), "length in BIN"},
		{fromX12 + ", encoding: gbk", x12Of("BIN*2*\xc4\xa3~"), "would damage"},
		{fromX12, x12Of("ISB*1~"), "only once, after ISA"},
		{toX12, jsonOf(x12Headers, `"BIN":{"BIN02_base64":"?"}`), "one Base64 string"},
		{toX12, jsonOf(x12Headers, `"BIN":{"BIN02":"a","BIN02_base64":"YQ=="}`), "keep only"},
		{toX12, jsonOf(x12Headers, `"N1":{"N102":"A>B"}`), "component separator"},
		{fromX12, x12Of("MSG*\x80~"), "set encoding"},
		{fromX12 + ", loops: []", x12Of("N1~N3~N1~"), "such as N1"},
		{fromX12 + ", loops: [N1, PO1]", x12Of("N1~PO1~N1~"), "such as PO1/N1"},
		{fromHL7 + ", loops: [ORC/OBR]", msh + "\rOBR|1", "add OBR to loops"},
		{fromHL7, msh + "\rOBX|1\nOBX|2\r", "segment 2: a lone LF"},
		{fromHL7, msh + "\r\nOBX|1\nZ01|2\r\n", "segment 2: a lone LF"},
		{fromHL7, msh + "\rNTE|a\rsecond line", "segment 3: the segment has no valid tag"},
		{fromHL7, msh + "||||||~ISO IR87\rNTE|\x1b$B", "set encoding"},

		{toX12, jsonOf(x12Headers, `"N1":{"N102":"A*B"}`), `N102 contains the element separator "*"`},
		{toX12, jsonOf(x12Headers, `"N1":{"N102":"A\nB"}`), "line break"},
		{toX12, jsonOf(x12Headers, `"N1":{"N302":"A"}`), "unknown key"},
		{toX12, jsonOf(x12Headers, `"N1":{"N102":"A","N102_1":"B"}`), "set twice"},
		{toX12, jsonOf(x12Headers, `"N1":{"N102":1e-7}`), "exponent"},
		{toX12, jsonOf(x12Headers, `"N1":["A"]`), "named values"},
		{toX12, jsonOf(x12Headers, `"SE":{}`), "written automatically"},
		{toX12, edited(jsonOf(x12Headers, `"EB":{"EB01":[1,2]}`), "00501", "00401"), "has repetitions"},
		{toX12, edited(invoice, `"A"`, `"A234567890123456"`), "width is 15"},
		{toX12, edited(invoice, `"ISA13":7,`, ""), "control_numbers: {ISA13:"},
		{toX12, edited(invoice+invoice, `"810"`, `"810","ST02":1`), "twice in one envelope"},
		{toX12 + ", separators: {component: '*'}", invoice, "are both"},
		{toX12 + ", control_numbers: {ISA13: counter.b}", invoice, "no property counter.b"},
		{toX12 + ", control_numbers: {ISA13: counter.long}", invoice, "9 digits"},
		{toX12 + ", control_numbers: {ISA13: counter.a}", invoice + edited(invoice, `"B"`, `"C"`), "a second ISA"},
		{toEDIFACT, edited(jsonOf(edifactHeaders, `"FTX":{"FTX1":"€"}`), "UNOW", "UNOC"), "FTX has the character '€'"},
		{toEDIFACT, jsonOf(edifactHeaders) + jsonOf(edifactHeaders, `"UNG":{}`), "all or none"},
		{toEDIFACT, jsonOf(edifactHeaders, `"UNG":{"UNG5_2":1}`), "UNG5 has components"},
		{toHL7, `{"id":1}`, "not a segment's tag"},
		{"from: xml, to: hl7", "<a><MSH/></a>", "only <message>"},
	} {
		if _, err := run(t, c.with, ediInput(c.input)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s on %q: got %v, want %q", c.with, c.input, err, c.want)
		}
	}
}

func TestEDINamesFormatsAndEmptyInput(t *testing.T) {
	// After a charset step, the header still declares the old character set.
	in := steptest.Input{Name: "a.EDI", Content: []byte(edifactOf("UNOE:3", "FTX+é")), Format: sdk.Format{Encoding: "UTF-8"}}
	out, err := run(t, fromEDIFACT, in)
	if err != nil || out.Name != "a.json" || !strings.Contains(string(out.Content), `"é"`) {
		t.Errorf("got %s with %s, %v; want a.json with é", out.Name, out.Content, err)
	}
	out, err = run(t, toEDIFACT, ediInput(edited(jsonOf(edifactHeaders), "UNOW", "UNOC")))
	if err != nil || out.Format.Encoding != "ISO-8859-1" || out.ContentType != "application/edifact" {
		t.Errorf("got %+v, %v; want EDIFACT in ISO-8859-1", out, err)
	}
	if out, err = run(t, toHL7+", on_empty: drop", ediInput("[]")); err != nil || out.Dropped == "" {
		t.Errorf("got %+v, %v; want a dropped message", out, err)
	}
}
