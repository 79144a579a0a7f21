package stylesheet

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/lib/text"
)

func sheet(body string) []byte {
	return []byte(`<x:stylesheet xmlns:x="` + xslNamespace + `">` + "\n" + body + `</x:stylesheet>`)
}

// confinement maps a stylesheet's body to a part of its error.
var confinement = map[string]string{
	`<x:if test="document(.)"/>`:                                        "a.xsl: line 2: document() must",
	`<x:if test="0 ordocument&#10;(.)"/>`:                               "document() must",
	`<x:if test="document('b.xml', .)"/>`:                               "document() must",
	`<x:key match="a[&#100;ocument(.)]"/>`:                              "document() must",
	`<a b="it's {document(.)}'"/>`:                                      "document() must",
	`<result xmlns="http://exslt.org/functions" select="document(.)"/>`: "document() must",
	`<x:if test="document('../b.xml')"/>`:                               "not among the step's files",
	`<x:include href="http://maps.example/c.xsl"/>`:                     "a copy named c.xsl",
	`<x:if test="document('b.xml')"/><x:include href="b.xml"/>`:         "b.xml: line 2: document() must",
	`<x:include xml:base="/" href="a.xsl"/>`:                            "xml:base",
	`<x:document href="c"/>`:                                            "writes a file",
	`<document xmlns="http://exslt.org/common"/>`:                       "writes a file",
	`<a xmlns:d="http://exslt.org/dynamic"/>`:                           "not allowed",
	`<x:if xmlns:x="" test="document(.)"/>`:                             "reserved",
	`<a xmlns:n="xmlns" n:b="{document(.)}"/>`:                          "reserved",
	`<assembly xmlns="` + MicrosoftNamespace + `" href="a.dll"/>`:       "no href",
	`<!DOCTYPE a>`:                  "DOCTYPE",
	strings.Repeat("<a>", maxDepth): "nested",
	`<x:if test="'document(s)' = u:get-document(.)"/><a b="document (1)"/>`:      "<nil>",
	"<x:if test=\"document('')\n| document('B.xml')\"/><x:import href='a.xsl'/>": "<nil>",
}

func filesWith(main []byte) map[string][]byte {
	return map[string][]byte{"a.xsl": main, "b.xml": sheet(`<x:if test="document(.)"/>`)}
}

func TestStylesheetsAreConfined(t *testing.T) {
	for body, want := range confinement {
		if _, err := Load("a.xsl", filesWith(sheet(body))); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", body, err, want)
		}
	}
}

// A bundle must keep its line numbers, and pass the checks again on its own.
func FuzzLoad(f *testing.F) {
	for body := range confinement {
		f.Add(sheet(body))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		_, _ = LoadSchema("a.xsl", filesWith(data))
		s, err := Load("a.xsl", filesWith(data))
		if err != nil {
			return
		}
		if decoded, _ := text.DecodeXML(data); bytes.Count(decoded, []byte("\n")) != bytes.Count(s.Files[0].Text, []byte("\n")) {
			t.Errorf("the lines have changed: %q", s.Files[0].Text)
		}
		bundle := map[string][]byte{}
		for _, file := range s.Files {
			bundle[file.Name] = file.Text
		}
		if _, err := Load(s.Files[0].Name, bundle); err != nil {
			t.Errorf("%q: %v", s.Files[0].Text, err)
		}
	})
}

func TestResolve(t *testing.T) {
	files := map[string][]byte{"s/a.xsd": nil, "s/A.xsd": nil, "t/b c.xsd": nil, "t/Acme.Line.xsd": nil}
	for reference, want := range map[string]string{
		`.\A.xsd`: "s/A.xsd", "a.XSD": "", `..\T\B%20c.xsd`: "t/b c.xsd", `C:\x\b c.xsd`: "t/b c.xsd", "b c.xsd": "", "Acme.Line": "t/Acme.Line.xsd",
	} {
		if got, err := Resolve("s/main.xsd", reference, files); got != want || (err == nil) != (want != "") {
			t.Errorf("%s: got %q, %v; want %q", reference, got, err, want)
		}
	}
}

func TestScriptsAreClassified(t *testing.T) {
	for code, want := range map[string]struct{ culture, clock bool }{
		`return DateTime.Parse(s).ToString("s", CultureInfo.InvariantCulture);`:        {culture: true},
		`return Convert.ToDecimal(s);`:                                                 {culture: true},
		`double d = 1; return d.ToString();`:                                           {culture: true},
		`return DateTime.Now.ToString("dd/MM");`:                                       {culture: true, clock: true},
		`return Guid.NewGuid().ToString();`:                                            {clock: true},
		`return Double.Parse(s.Trim(), CultureInfo.InvariantCulture); // DateTime.Now`: {},
	} {
		got, err := Inspect(sheet(`<script xmlns="` + MicrosoftNamespace + `" language="CSharp">` + code + `</script>`))
		if err != nil || !got.Scripted || !got.OnlyCSharp() || got.DependsOnCulture != want.culture || got.ReadsClock != want.clock {
			t.Errorf("%s: got %+v, %v; want %+v", code, got, err, want)
		}
	}
	if got, _ := Inspect(sheet(`<script xmlns="` + MicrosoftNamespace + `"/>`)); got.OnlyCSharp() {
		t.Error("a script without a language is JScript")
	}
}
