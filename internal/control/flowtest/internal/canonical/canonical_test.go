package canonical

import (
	"bytes"
	"strings"
	"testing"
)

const xsi = ` xmlns:i="http://www.w3.org/2001/XMLSchema-instance" `

var pairs = []struct {
	a, b, ignore string
	equal        bool
}{
	{`<p:a xmlns:p="u" x="1" y="2"><p:b/></p:a>`, "<?xml version='1.0'?>\n<a y='2' x='1' xmlns='u'>\r\n <b></b><!-- c --></a>", "", true},
	{`<a>&lt;ü</a>`, "<?xml version='1.0' encoding='windows-1252'?><a><![CDATA[<]]>\xfc</a>", "", true},
	{`<a/>`, "\xff\xfe<\x00a\x00/\x00>\x00", "", true},
	{`<a xmlns="u"/>`, `<a xmlns="v"/>`, "", false},
	{`<a><b/><c/></a>`, `<a><c/><b/></a>`, "", false},
	{`<a> </a>`, `<a/>`, "", false},
	{`<a>x<b/></a>`, `<a><b/>x</a>`, "", false},
	{`<a` + xsi + `xmlns:p="u" i:type="p:T"/>`, `<a` + xsi + `xmlns:q="u" i:type="q:T"/>`, "", true},
	{`<a` + xsi + `xmlns:p="u" i:type="p:T"/>`, `<a` + xsi + `xmlns:p="v" i:type="p:T"/>`, "", false},
	{`<a id="1"><b id="1"><t>1</t></b></a>`, `<a id="2"><b id="3"><t>2</t></b></a>`, "//@id /a/*/t", true},
	{`<a><t>1</t><at>1</at></a>`, `<a><t>2</t><at>2</at></a>`, "//t", false},
	{`{"a":[{"t":1,"b":"\u00fc"}],"c":null}`, `{"c": null, "a": [{"b": "ü", "t": 2}]}`, "/a/t", true},
	{`[9007199254740993]`, `[9007199254740992]`, "", false},
	{`{"a":1}`, `{"a":"1"}`, "", false},
	{`{"a":[]}`, `{"a":{}}`, "", false},
}

func TestForm(t *testing.T) {
	for _, c := range pairs {
		ignored, err := Ignore(strings.Fields(c.ignore))
		a, errA := Form([]byte(c.a), ignored)
		b, errB := Form([]byte(c.b), ignored)
		if err != nil || errA != nil || errB != nil || bytes.Equal(a, b) != c.equal {
			t.Errorf("%+v: %v, %v, %v\n%s\n%s", c, err, errA, errB, a, b)
		}
	}
	for _, invalid := range []string{"", "<a>", "<a/><a/>", "<a/>x", "{} {}", "\"\xff\"", strings.Repeat("<a>", 300) + strings.Repeat("</a>", 300)} {
		if _, err := Form([]byte(invalid), nil); err == nil {
			t.Errorf("%.20q was accepted", invalid)
		}
	}
}

func FuzzForm(f *testing.F) {
	for _, c := range pairs {
		f.Add([]byte(c.b), c.ignore)
	}
	f.Fuzz(func(_ *testing.T, data []byte, ignore string) {
		ignored, _ := Ignore(strings.Fields(ignore))
		Form(data, ignored)
	})
}
