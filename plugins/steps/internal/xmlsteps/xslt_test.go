package xmlsteps

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/steps/checkwarning"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

func TestBothEngines(t *testing.T) {
	needEngines(t)
	private := filepath.Join(t.TempDir(), "private")
	must(t, os.WriteFile(private, []byte("text-from-the-node"), 0o600))
	main := sheet(`<x:import href=".\Lib\B.XSL"/><x:param name="p"/><u:own>own</u:own><x:strip-space elements="tight"/>
		<x:template match="/stop"><x:message terminate="yes">no orders today</x:message></x:template>
		<x:template match="/size"><x:value-of select="string-length()"/></x:template>
		<x:template match="/p"><x:value-of select="concat($p, document('codes.xml'), document('')/*/u:own)"/></x:template>
		<x:template match="/set" xmlns:m="urn:schemas-microsoft-com:xslt"><x:variable name="v"><i/><i/></x:variable><x:value-of select="count(m:node-set($v)/i)"/></x:template>`,
		`<b><x:value-of select="."/></b>`)
	for _, engine := range []string{"libxslt", "dotnet"} {
		t.Run(engine, func(t *testing.T) {
			s := open(t, XSLT(), steptest.Config{
				With: with{"stylesheet": "maps/a.xsl", "engine": engine, "parameters": with{"p": `it's "ü" `}, "max_output": 200_000},
				Files: files{
					"maps/a.xsl":     append([]byte(`<?xml version="1.0" encoding="UTF-16"?><?xml-stylesheet type="text/xsl" href="`+private+`"?>`), main...),
					"maps/lib/b.xsl": inUTF16(sheet(`<x:template match="/lib">é</x:template>`, "")), "maps/codes.xml": []byte("<c>code </c>"),
				},
			})
			long := strings.Repeat("x", 150_000)
			for _, c := range [][2]string{
				{"<lib/>", "é"}, {"<set/>", "2"}, {"<p/>", `it's "ü" code own`},
				{"<a> <tight> </tight></a>", "<b> </b>"},
				{"<a>1<![CDATA[<]]>&amp;</a>", "<b>1&lt;&amp;</b>"},
				{"<a><![CDATA[" + long + "]]></a>", "<b>" + long + "</b>"},
				{string(inUTF16([]byte("<a>ü</a>"))), "<b>ü</b>"},
				{"<?xml version='1.0' encoding='windows-1252'?><a>\x80</a>", "<b>€</b>"},
				{"<?xml version='1.0' encoding='UTF-16'?><a>ü</a>", "<b>ü</b>"},
				{`<!DOCTYPE a [<!ENTITY e "inner">]><a>&e;</a>`, "<b>inner</b>"},
				{`<!DOCTYPE a [<!ENTITY e SYSTEM "` + private + `">]><a>&e;</a>`, "failed: *external*"},
				{`<a>-<include xmlns="http://www.w3.org/2001/XInclude" parse="text" href="` + private + `"/></a>`, "<b>-</b>"},
				{"<a>", "failed: line 1*"},
				{"<stop/>", "failed: maps/a.xsl failed: *no orders today*"},
				{"<other/>", "failed: maps/a.xsl produced no output*"},
				{"<size>" + strings.Repeat(long, 70) + "</size>", "10500000"},
				{"<a>" + long + long + "</a>", "failed: *max_output*"},
			} {
				expect(t, s, c[0], c[1])
			}
		})
	}
}

func TestPlainBizTalkMapHasDotNetsResultWithoutPermission(t *testing.T) {
	needEngines(t)
	text := sheet(`<x:output indent="yes" encoding="windows-1252" xmlns:msxsl="urn:schemas-microsoft-com:xslt"/>`, `<b><c n="{sum(n)}" s="{s}€"/></b>`)
	c := mapConfig(t, text, with{"strip_whitespace": true})
	c.CommandDir = ""
	out, err := open(t, XSLT(), c).Run(t.Context(), steptest.Input{Content: []byte("<a><n>12345678900</n><n>1</n><s> </s></a>")})
	must(t, err)
	if want := "<b>\r\n  <c n=\"12345678901\" s=\"\x80\" />\r\n</b>"; string(out[0].Content) != want || !strings.EqualFold(out[0].Format.Encoding, "windows-1252") {
		t.Errorf("got %q in %q, want %q in windows-1252", out[0].Content, out[0].Format.Encoding, want)
	}
}

func TestValidationCompilesStylesheets(t *testing.T) {
	needEngines(t)
	broken := sheet("", `<x:value-of select="1 +"/>`)
	for _, c := range []struct {
		xsltSettings
		included []byte
		want     string
	}{
		{xsltSettings{}, broken, "*a.xsl does not compile*lib/b.xsl line 3*"},
		{xsltSettings{Engine: "dotnet"}, broken, "*a.xsl does not compile*lib/b.xsl: line 3*"},
		{xsltSettings{}, scripted("\n\npublic string F(string s) { return s.Shout(); }\n\n"), "*lib/b.xsl: line 4*Shout*"},
		{xsltSettings{}, scripted(`public double F(string s) { return double.Parse(s); }`), "culture*"},
		{xsltSettings{Engine: "dotnet", Culture: "en-UK"}, sheet("", ""), "*culture en-UK is unknown*"},
		{xsltSettings{}, bytes.Replace(scripted("broken"), []byte("C#"), []byte("VB"), 1), "stylesheet*a.xsl*compile*"},
		{xsltSettings{Engine: "dotnet"}, sheet(`<x:output encoding="runes"/>`, ""), "*encoding runes is not available*"},
		{xsltSettings{}, sheet("", `<x:valueof select="."/>`), "*lib/b.xsl line 3*unknown xsl:valueof"},
		{xsltSettings{}, bytes.Replace(sheet("", ""), []byte("1.0"), []byte("2.0"), 1), "*uses XSLT 2.0*"},
		{xsltSettings{}, sheet(`<x:output encoding="runes"/>`, ""), "*xsl:output*runes*"},
		{xsltSettings{Engine: "libxslt"}, scripted(""), "*set engine: dotnet"},
		{xsltSettings{Parameters: map[string]string{"q": ""}}, sheet("", ""), "parameters.q*"},
		{xsltSettings{}, sheet("", `<b c="{s:F()}" xmlns:s="http://schemas.microsoft.com/BizTalk/2003/ScriptNS0"/>`), "extensions*ScriptNS0*"},
	} {
		c.Stylesheet = "a.xsl"
		match(t, fmt.Sprint(c.ValidateFiles(files{"a.xsl": sheet(`<x:import href="lib/b.xsl"/>`, ""), "lib/b.xsl": c.included})), c.want)
	}
}

func TestMissingEngineIsAnOutage(t *testing.T) {
	needEngines(t)
	s := open(t, XSLT(), mapConfig(t, sheet("", "b"), with{}))
	path := os.Getenv("PATH")
	t.Setenv("PATH", t.TempDir())
	expect(t, s, "<a/>", "retry: *has no xsltproc*")
	must(t, xsltSettings{Stylesheet: "a.xsl"}.ValidateFiles(files{"a.xsl": sheet("", "c")}))
	_, err := steptest.Open(t, XSD(), steptest.Config{With: with{"schemas": []string{"a"}}, Files: files{"a": schema("", `<element name="a"/>`)}})
	match(t, fmt.Sprint(err), "*has no xmllint*")
	t.Setenv("PATH", path)
	expect(t, s, "<a/>", "\nb")
}

func TestSkippedCompilationIsAWarning(t *testing.T) {
	t.Setenv(checkwarning.Env, "1")
	t.Setenv("PATH", t.TempDir())
	const warning = "*" + checkwarning.Prefix + "not compiled*"
	match(t, fmt.Sprint(xsltSettings{Stylesheet: "a"}.ValidateFiles(files{"a": sheet("", "")})), warning+"has no xsltproc*")
	match(t, fmt.Sprint(xsdSettings{Schemas: []string{"a"}}.ValidateFiles(files{"a": schema("", `<element name="a"/>`)})), warning+"has no xmllint*")
	defer validationTime.Store(validationTime.Swap(int64(deploymentBudget)))
	match(t, fmt.Sprint(validate("a", context.Cause)), warning+"ran out of time*")
}

func TestGarbledOutputFails(t *testing.T) {
	needEngines(t)
	for _, engine := range []string{"libxslt", "dotnet"} {
		s := open(t, XSLT(), mapConfig(t, sheet(`<x:output method="xml"/>`, "<b/>"), with{"engine": engine}))
		expect(t, s, `<a xmlns="urn:v2"><n>1</n></a>`, "failed: *without an element*urn:v2*")

		s = open(t, XSLT(), mapConfig(t, sheet(`<x:output method="text" encoding="iso-8859-1"/>`, `<x:value-of select="."/>`), with{"engine": engine}))
		expect(t, s, "<a>Łódź</a>", "failed: *0141*")
		out, err := s.Run(t.Context(), steptest.Input{Content: []byte("<a>é&amp;</a>")})
		if must(t, err); string(out[0].Content) != "\xe9&" {
			t.Errorf("%s wrote %q", engine, out[0].Content)
		}
	}
}

func TestRunnerStartsDespiteShortTimeout(t *testing.T) {
	needEngines(t)
	step, err := xsltSettings{Stylesheet: "a", Engine: "dotnet"}.newStep(sdk.StepEnv{Files: files{"a": sheet("", "")}})
	must(t, err)
	defer step.engine.close()
	await.Success(t, await.Limit, func() error {
		ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		return step.engine.(*dotNet).checkExtensions(ctx)
	})
}

func TestTemplateWithManyVariables(t *testing.T) {
	needEngines(t)
	var variables, uses strings.Builder
	for i := range 400 {
		fmt.Fprintf(&variables, `<x:variable name="v%d"><x:value-of select="concat(., %[1]d)"/></x:variable>`, i)
		fmt.Fprintf(&uses, `<o><x:value-of select="$v%d"/></o>`, i)
	}
	text := sheet("", variables.String()+`<o><x:value-of select="$v399"/></o><x:if test="z">`+uses.String()+"</x:if>")
	expect(t, open(t, XSLT(), mapConfig(t, text, with{"engine": "dotnet"})), "<a>v</a>", "<o>v399</o>")
}

func TestTextOutputNeedsAMatchingTemplate(t *testing.T) {
	needEngines(t)
	const (
		value   = `<x:value-of select="."/>`
		line    = `<x:template match="u:order/line[. != '|']">` + value + `</x:template>`
		heading = `<x:template match="/"><x:text>id:</x:text><x:apply-templates/></x:template>`
		other   = `<o:order xmlns:o="urn:other"><line>1</line></o:order>`
	)
	for _, c := range [][3]string{
		{line, `<o:order xmlns:o="urn:u"><line>1</line></o:order>`, "1"},
		{line, other, "failed: no template*urn:other*"},
		{heading + line, other, "failed: no template*"},
		{heading + line, `<order xmlns="urn:u"/>`, "id:"},
		{`<x:template match="/">` + value + `</x:template>`, other, "1"},
		{`<x:template match="b | *[local-name() = 'line']">` + value + `</x:template>`, other, "1"},
		{`<x:template match="secret"/>`, other, "1"},
	} {
		expect(t, open(t, XSLT(), mapConfig(t, sheet(`<x:output method="text"/>`+c[0], ""), with{})), c[1], c[2])
	}
}
