package messagetypes

import (
	"strings"
	"testing"
)

func TestInvalidFiles(t *testing.T) {
	for file, want := range map[string]string{
		"":                               "no message types",
		"A: {bdy: /A}":                   "bdy",
		"A: {body: /A/@b}":               "must select an element",
		"A: {body: //B}":                 "absolute path",
		`A: {body: "/A[@b='1']"}`:        "absolute path",
		"A: {properties: {a: /A/@b/C}}":  "absolute path",
		"A: {properties: {a: /p:A}}":     "absolute path",
		"A: {properties: {name: /A/@b}}": "reserved",
	} {
		if _, err := Parse([]byte(file)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", file, err, want)
		}
	}
}

func FuzzParsePath(f *testing.F) {
	f.Add("/*[local-name()='A' and namespace-uri()='u']/B[position()=2]/@c")
	f.Fuzz(func(t *testing.T, text string) {
		if p, err := ParsePath(text); err == nil && !strings.Contains(text, p.Leaf()) {
			t.Errorf("got leaf %q", p.Leaf())
		}
	})
}
