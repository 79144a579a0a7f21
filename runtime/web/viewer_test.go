package web

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/chromium"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// withContent is a cluster whose messages all have the same content.
type withContent struct {
	*cluster

	content atomic.Pointer[string]
}

func (c *withContent) Content(context.Context, string, int) (*api.Content, error) {
	content := *c.content.Load()
	return &api.Content{Size: int64(len(content)), Parts: 1, Body: io.NopCloser(strings.NewReader(content))}, nil
}

// contentPage is a browser on the page of a suspended message.
type contentPage struct {
	*chromium.Browser

	backend *withContent
	address string
}

func newContentPage(t *testing.T) contentPage {
	t.Helper()
	b, c := chromium.Start(t), &withContent{cluster: newCluster(2)}
	return contentPage{b, c, serveBackend(t, c) + "/messages/" + c.messages[1].ID}
}

func (p contentPage) open(content string) {
	p.backend.content.Store(&content)
	p.Open(p.address)
}

func (p contentPage) view(content string) {
	p.open(content)
	p.Run("document.querySelector('main summary').click()")
	p.Await("document.querySelector('.viewer [aria-pressed=true]') !== null")
}

func (p contentPage) press(label string) {
	find := fmt.Sprintf("[...document.querySelectorAll('button')].find((b) => b.textContent.startsWith(%q) && b.checkVisibility() && !b.disabled)", label)
	p.Await(find + " !== undefined")
	p.Run(find + ".click()")
}

func (p contentPage) sees(text string) {
	p.Await(fmt.Sprintf("document.body.innerText.includes(%q)", text))
}

// shown returns the viewer's format and text. A table's cells are separated by bars.
func (p contentPage) shown() string {
	return fmt.Sprint(p.Run(`document.querySelector(".viewer [aria-pressed=true]").textContent + ": " +
		([...document.querySelectorAll(".viewer tr")].map((r) => [...r.querySelectorAll("td")].map((c) => c.textContent).join("|")).join("\n") ||
		document.querySelector(".viewer-body").textContent)`))
}

func TestViewerInBrowser(t *testing.T) {
	p := newContentPage(t)
	const isa = "ISA*00*          *00*          *ZZ*A              *ZZ*B              *260101*1200*U*00401*000000001*0*P*>~"
	for content, want := range map[string]string{
		`{"n":12345678901234567890.10,"s":"a  \"\u00e9,{","e":[],"l":[1E3,-0]}`: "JSON: {\n  \"n\": 12345678901234567890.10,\n  \"s\": \"a  \\\"\\u00e9,{\",\n  \"e\": [],\n  \"l\": [\n    1E3,\n    -0\n  ]\n}",
		`{"a":1,"cut":"x,  y`: "JSON: {\n  \"a\": 1,\n  \"cut\":\"x,  y",
		`<?xml version="1.0"?><o a="1>2"> <n>007</n><s> </s><p><b>x</b> <i>&amp;&#65;</i>.</p><c><![CDATA[<a> ]]></c><e/></o>`: "XML: <?xml version=\"1.0\"?>\n<o a=\"1>2\">\n  <n>007</n>\n  <s> </s>\n" +
			"  <p><b>x</b> <i>&amp;&#65;</i>.</p>\n  <c><![CDATA[<a> ]]></c>\n  <e/>\n</o>",
		`<a><b>1</b></c></d><e f="`:                           "XML: <a>\n  <b>1</b>\n</c>\n</d><e f=\"",
		"id;note\r\n007;\"a;\"\"b\"\"\nc\"\r\n1,50; x\"y\r\n": "CSV: id|note\n007|a;\"b\"\nc\n1,50| x\"y",
		isa + "ST*850*0001~\r\nBEG*00":                        "X12: " + isa + "\nST*850*0001~\nBEG*00",
		"UNA:+.? 'UNB+UNOC:3'NAD+O?'Neil M\xfcller'":          "EDIFACT: UNA:+.? '\nUNB+UNOC:3'\nNAD+O?'Neil Müller'\n",
		"MSH|^~\\&|A\rPID|1||007\r":                           "HL7: MSH|^~\\&|A\nPID|1||007\n",
		"\xff\xfe<\x00a\x00/\x00>\x00":                        "XML: <a/>",
		"Dear partner, hello.":                                "Raw: Dear partner, hello.",
		"PK\x03\x04\x00\xff":                                  "Hex: 00000000  50 4b 03 04 00 ff" + strings.Repeat(" ", 32) + "PK....\n",
	} {
		p.view(content)
		if got := p.shown(); got != want {
			t.Errorf("%q is shown as\n%s\nwant\n%s", content, got, want)
		}
	}

	inJSON, _ := json.Marshal([]string{attack})
	for _, content := range []string{attack, "<a>" + attack + "<script>globalThis.attacked=1</script></a>", string(inJSON), "a,b\nc," + attack + "\n", "UNB+" + attack, "x " + attack} {
		p.view(content)
		for tab := range int(p.Run("document.querySelectorAll('.viewer .tabs button').length").(float64)) {
			p.Run(fmt.Sprintf("document.querySelectorAll('.viewer .tabs button')[%d].click()", tab))
			if p.Run("!globalThis.attacked && !document.querySelector('.viewer-body :not(pre, span, table, tbody, tr, th, td)')") != true {
				t.Errorf("%q became markup: %s", content, p.shown())
			}
		}
	}
}

func TestViewerReadsOnlyPartOfALargeFileInBrowser(t *testing.T) {
	p := newContentPage(t)
	const line = `<Line n="1"><Text>Größe</Text></Line>`
	p.view("<Orders>" + strings.Repeat(line, 50<<20/len(line)) + "<Trailer/></Orders>")
	p.sees("Bytes 1 to 65,536 of 52,428,")
	p.press("Show more")
	p.sees("Bytes 1 to 131,072 of")
	if got := p.shown(); !strings.HasPrefix(got, "XML: <Orders>\n  <Line n=\"1\">\n    <Text>Größe</Text>") {
		t.Errorf("the start is shown as %.100q", got)
	}
	p.press("End")
	p.sees("<Trailer/></Orders>")
	const fetched = "performance.getEntriesByType('resource').filter((r) => r.name.includes('/content')).reduce((sum, r) => sum + r.encodedBodySize, 0)"
	if got := p.Run(fetched).(float64); got == 0 || got > 1<<20 {
		t.Errorf("the viewer fetched %v bytes", got)
	}

	p.Run("globalThis.updated = age.textContent; document.dispatchEvent(new Event('visibilitychange'))")
	p.Await("age.textContent !== updated")
	p.sees("<Trailer/></Orders>") // a live update leaves the viewer alone
}

func TestCorrectionKeepsTheEncodingInBrowser(t *testing.T) {
	p := newContentPage(t)
	edit := func(content, with string) {
		p.open(content)
		p.press("Correct content")
		p.sees("Saved like the original")
		p.Run(fmt.Sprintf("{ const e = document.querySelector('dialog textarea'); e.value = e.value.replace('X', %q) }", with))
		p.press("Preview")
	}
	for _, c := range []struct{ content, with, want string }{
		{"\xef\xbb\xbfa;ü\r\nX\r\n", "1\n2", "\xef\xbb\xbfa;ü\r\n1\r\n2\r\n"},
		{"MSH|a\rX\r", "1", "MSH|a\r1\r"},
		{"M\xfcller \x81 X", "ö€", "M\xfcller \x81 \xf6\x80"},
		{"UNB+UNOC:3'X'", "ö", "UNB+UNOC:3'\xf6'"},
		{"\xfe\xff\x00X\x00\r\x00\n", "ö", "\xfe\xff\x00\xf6\x00\r\x00\n"},
		{"\"a\nb\",X\r\n", "1", "\"a\nb\",1\r\n"},
	} {
		before := len(p.backend.given())
		edit(c.content, c.with)
		p.press("Replace with this text")
		p.Await("location.pathname.endsWith('" + p.backend.messages[0].ID + "')")
		want := []string{fmt.Sprintf("replace %x true", c.want), fmt.Sprintf("replace %x false", c.want)}
		if got := p.backend.given()[before:]; !slices.Equal(got, want) {
			t.Errorf("%q: the dialog sent %q, want %q", c.content, got, want)
		}
	}

	edit("M\xfcller X", "ł")
	p.sees("cannot be written in Windows-1252")
	edit("a\nX\r\n", "1\n2")
	p.sees("To add or remove lines, upload a file")
	edit("Wa\xb3\xeasa X", "è")
	p.sees("saved as Windows-1252")
	edit("X", "ö")
	p.sees("saved as UTF-8")
	p.Run("document.querySelector('dialog textarea').dispatchEvent(new Event('input'))")
	p.Await("document.querySelector('dialog .primary').disabled") // the preview is outdated
	for content, why := range map[string]string{"PK\x03\x04": "not text", strings.Repeat("a", 1<<20+1): "too large to edit"} {
		p.open(content)
		p.press("Correct content")
		p.sees(why)
	}
}
