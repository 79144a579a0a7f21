package convert

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os/exec"
	"reflect"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
	"github.com/fairlead-io/fairlead/sdk"
)

// ediCodec converts one standard to and from JSON or XML.
type ediCodec struct {
	from, to   settings
	properties map[string]string // of the latest input that was read
}

func newEDICodec(t testing.TB, standard, via, shape string) ediCodec {
	if via == "json" {
		shape += ", json_style: array"
	}
	return ediCodec{
		properties: map[string]string{},
		from:       decodeSettings(t, fmt.Sprintf(`from: %s, to: %s, types: {"*": components}%s`, standard, via, shape)),
		to:         decodeSettings(t, fmt.Sprintf("from: %s, to: %s", via, standard)),
	}
}

func stepInputOf(s string) *sdk.StepInput {
	return &sdk.StepInput{Content: io.NewSectionReader(strings.NewReader(s), 0, int64(len(s)))}
}

func (c ediCodec) read(input string) (string, error) {
	var out strings.Builder
	result, err := c.from.readEDI(&out, stepInputOf(input), nil)
	clear(c.properties)
	maps.Copy(c.properties, result.properties)
	return out.String(), err
}

func (c ediCodec) write(input string) (string, error) {
	var out strings.Builder
	in := stepInputOf(input)
	in.Context = c.properties
	_, err := c.to.writeEDI(&out, in, nil)
	return out.String(), err
}

func (c ediCodec) wantUnchanged(t *testing.T, want string) {
	t.Helper()
	middle, err := c.read(want)
	if err != nil {
		t.Fatalf("read %q: %v", want, err)
	}
	if got, err := c.write(middle); got != want || err != nil {
		t.Fatalf("through %s: got\n%q, %v; want\n%q", middle, got, err, want)
	}
}

var ediSamples = []struct{ standard, content string }{
	{"x12", x12Of("N1*A:B^^C::D**é ~LS~N1~")},
	{"x12", edited(x12Of("N1*A~"), "*", "\x1d", "~", "\r\n", "^", "U")},
	{"x12", isa + "TA1*000000001*260304*1200*A*000~IEA*0*000000007~"},
	{"x12", edited(x12Of("N1*A~"), "~", "\x85")},
	{"x12", edited(x12Of("N1*A~"), "~", "…")},
	{"x12", edited(x12Of("BIN*6*%~BDS*NOF*6*%~N1*é~"), "%", "\xff~*\r\n:")},
	{"x12", edited(x12Of(""), gs, "ISB*1~ISE*260304*1200~"+gs) + edited(x12Of(""), "007", "008")},
	{"hl7", msh + "||||||8859/1\rPID|M\xfcller\r"},
	{"hl7", msh + "||||||ISO IR6\r"},
	{"edifact", "UNA:+.? '" + edifactOf("UNOA:3", "NAD+Ü")},
	{"edifact", "UNA:+,? '" + edifactOf("UNOE:3", "FTX+\xb6?+*+1,5")},
	{"edifact", "UNA:+.?*'" + edited(edifactOf("UNOW:4", "FTX+a:b*c?*"), "UNH", "UNG+ORDERS+A+B+260304:1200+3'UNH", "UNZ", "UNE+1+3'UNZ")},
	{"hl7", msh + "\r" + `NTE|a&b^c~~d|\H\a\N\\E\H\E\\.sp 2\\.br\|""` + "\r"},
	{"hl7", msh + "||||||BIG-5\rNTE|\xb3\x5c\xa5\x7c\r"}, // the second bytes are \ and |
	{"hl7", "FHS|^~\\&|A\rBHS|^~\\&|B\r" + msh + "\r" + msh + "\rBTS|2\rBHS|^~\\&|C\r" + msh + "\rBTS|1\rFTS|2\r"},
}

func TestEDIRoundTripsKeepEveryByte(t *testing.T) {
	for _, s := range ediSamples {
		for _, via := range []string{"json", "xml"} {
			newEDICodec(t, s.standard, via, "").wantUnchanged(t, s.content)
		}
	}
}

// randomMessage has random separators, and loops whose element 2 has repetitions and components.
type randomMessage struct {
	Separators map[string]string `json:"separators"`
	AAA        []map[string]any
}

func newRandomMessage(g tooltest.Generator, standard string) randomMessage {
	const punctuation = `|^~\&*:+'?<!"`
	m := randomMessage{Separators: map[string]string{}}
	alphabet := punctuation + "abHNEF 01.é日"
	order := g.Perm(len(punctuation))
	for i, name := range standards[standard].Separators.Names() {
		if standard == "hl7" && (name == "segment" || name == "truncation") {
			continue
		}
		m.Separators[name] = string(punctuation[order[i]])
		if standard == "x12" {
			alphabet = strings.ReplaceAll(alphabet, m.Separators[name], "")
		}
	}
	for range 1 + g.IntN(3) {
		inner := []any{}
		for range g.IntN(3) {
			inner = append(inner, randomSegment(g, secondElement(standard, "BBB"), alphabet))
		}
		s := randomSegment(g, secondElement(standard, "AAA"), alphabet)
		s["BBB"] = inner
		m.AAA = append(m.AAA, s)
	}
	return m
}

func secondElement(standard, tag string) string {
	return fmt.Sprintf(standards[standard].ElementFormat, tag, 2)
}

func randomSegment(g tooltest.Generator, element, alphabet string) map[string]any {
	repetitions := []any{}
	for range g.IntN(4) {
		components := map[string]any{}
		for range 1 + g.IntN(3) {
			var text string
			for range g.IntN(8) {
				text += g.Pick(strings.Split(alphabet, "")...)
			}
			components[fmt.Sprintf("%s_%d", element, 1+g.IntN(4))] = text + g.Pick(strings.Split(edited(alphabet, " ", ""), "")...)
		}
		repetitions = append(repetitions, components)
	}
	return map[string]any{element: repetitions}
}

func (m randomMessage) write(t *testing.T, c ediCodec, headers string) string {
	t.Helper()
	b, _ := json.Marshal(m)
	written, err := c.write("{" + headers + "," + string(b[1:]))
	if err != nil {
		t.Fatalf("write %s: %v", b, err)
	}
	return written
}

func TestRandomEDIRoundTrips(t *testing.T) {
	for standard, headers := range map[string]string{"x12": x12Headers, "edifact": edifactHeaders, "hl7": hl7Headers} {
		g := tooltest.NewGenerator(t)
		shape := fmt.Sprintf(", loops: [AAA/BBB], arrays: [%s, %s]", secondElement(standard, "AAA"), secondElement(standard, "BBB"))
		codecs := []ediCodec{newEDICodec(t, standard, "json", shape), newEDICodec(t, standard, "xml", shape), newEDICodec(t, standard, "json", "")}
		for range 200 {
			want := newRandomMessage(g, standard)
			written := want.write(t, codecs[0], headers)
			for _, c := range codecs {
				c.wantUnchanged(t, written)
			}
			var got [1]randomMessage
			read, _ := codecs[0].read(written)
			if err := json.Unmarshal([]byte(read), &got); err != nil || !reflect.DeepEqual(got[0], want) {
				t.Fatalf("through %q: got %v, %v; want %v", written, got[0], err, want)
			}
		}
	}
}

func TestPythonHL7ReadsAndEscapesAlike(t *testing.T) {
	const interpreter = "/usr/bin/python3"
	if testing.Short() {
		t.Skip("slow: starts Python")
	}
	if err := exec.Command(interpreter, "-c", "import hl7").Run(); err != nil {
		t.Skipf("%s has no hl7 (Debian: python3-hl7; `make servers` installs it): %v", interpreter, err)
	}
	g := tooltest.NewGenerator(t)
	c := newEDICodec(t, "hl7", "json", "")
	var cases [][2]any
	for range 200 {
		m := newRandomMessage(g, "hl7")
		for _, s := range m.AAA {
			s["AAA_1"] = "1" // python3-hl7 overlooks a segment without fields
		}
		cases = append(cases, [2]any{m.write(t, c, hl7Headers), m.AAA})
	}
	input, _ := json.Marshal(cases)
	tooltest.Run(t, "", input, interpreter, "-c", `
import hl7, json, sys
for written, segments in json.load(sys.stdin):
    m = hl7.parse(written)
    assert m["MSH.F10"] == "7", written
    for s, segment in enumerate(segments, 1):
        for r, components in enumerate(segment["AAA_2"], 1):
            for key, want in components.items():
                got = m.extract_field("AAA", s, 2, r, int(key[-1]))
                assert got == want, (written, got, want)
                assert not want.isascii() or m.escape(want) in written, (written, want)
`)
}

// ediChecker checks that reading gives valid JSON, and that whatever is written can be read again.
func ediChecker(t testing.TB) func(*testing.T, string) {
	var codecs []ediCodec
	for standard := range standards {
		plain := newEDICodec(t, standard, "json", "")
		plain.from = decodeSettings(t, "from: "+standard+", to: json, accept_wrong_trailers: true")
		codecs = append(codecs, plain, newEDICodec(t, standard, "json", ""), newEDICodec(t, standard, "xml", ", loops: [NTE/FTX]"))
	}
	return func(t *testing.T, input string) {
		for _, c := range codecs {
			document, err := c.read(input)
			if err != nil || document == "" {
				document = input
			} else if c.from.To == "json" && !json.Valid([]byte(document)) {
				t.Fatalf("%q became invalid JSON: %s", input, document)
			}
			written, err := c.write(document)
			if err != nil || c.from.To == "xml" {
				continue
			}
			if _, err := c.read(written); err != nil {
				t.Fatalf("%q was written as %q: %v", input, written, err)
			}
		}
	}
}

func ediSeeds(t testing.TB) (seeds []string) {
	for _, s := range ediSamples {
		seeds = append(seeds, s.content)
		for _, via := range []string{"json", "xml"} {
			document, _ := newEDICodec(t, s.standard, via, "").read(s.content)
			seeds = append(seeds, document)
		}
	}
	return seeds
}

func FuzzEDI(f *testing.F) {
	for _, seed := range ediSeeds(f) {
		f.Add(seed)
	}
	f.Fuzz(ediChecker(f))
}

func TestMutatedEDI(t *testing.T) {
	g := tooltest.NewGenerator(t)
	check := ediChecker(t)
	seeds := ediSeeds(t)
	for range 2000 {
		input := g.Pick(seeds...)
		at := g.IntN(len(input))
		from := g.IntN(len(input))
		inserted := g.Pick("", input[from:min(from+g.IntN(12), len(input))], string([]byte{byte(g.Uint32())}))
		check(t, input[:at]+inserted+input[min(at+g.IntN(4), len(input)):])
	}
}
