package xsdtypes

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"testing"
)

func load(definitions string) (*Schema, error) {
	source := `<schema xmlns="` + xsdNamespace + `" xmlns:t="t" targetNamespace="t">` + "\n" + definitions + "</schema>"
	return Load("a.xsd", map[string][]byte{"a.xsd": []byte(source)})
}

const usesGroup = `<complexType name="T"><group ref="t:g0"/></complexType>`

var brokenSchemas = []struct{ definitions, want string }{
	{`<element name="a" type="t:T"/>`, "the type T is not defined"},
	{usesGroup, "a.xsd: line 2"},
	{`<include schemaLocation="b.xsd"/>`, "list b.xsd there"},
	{`<redefine schemaLocation="a.xsd"/>`, "from xs:redefine"},
	{`<include schemaLocation="a.xsd"/><element name="a" substitutionGroup="t:a"/>`, "refers to itself"},
	{`<simpleType name="T"><restriction base="t:T"/></simpleType>`, "refers to itself"},
	{usesGroup + `<group name="g0"><choice><any/><group ref="t:g0"/></choice></group>`, "refers to itself"},
	{`<complexType name="T"><attributeGroup ref="t:g"/></complexType>
		<attributeGroup name="g"><attribute name="a"/><attributeGroup ref="t:g"/></attributeGroup>`, "refers to itself"},
	{`<element>`, "a.xsd: line 2"},
}

func TestBrokenSchemasAreRefused(t *testing.T) {
	for _, c := range brokenSchemas {
		if _, err := load(c.definitions); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want %q", c.definitions, err, c.want)
		}
	}
}

func TestExpansionIsLimited(t *testing.T) {
	groups := []byte(usesGroup + `<group name="g60"/>`)
	for i := range 60 {
		groups = fmt.Appendf(groups, `<group name="g%d"><sequence><group ref="t:g%d"/><group ref="t:g%[2]d"/></sequence></group>`, i, i+1)
	}
	if _, err := load(string(groups)); !errors.Is(err, errTooComplex) {
		t.Errorf("got %v, want %v", err, errTooComplex)
	}
}

func FuzzLoad(f *testing.F) {
	for _, c := range brokenSchemas {
		f.Add(c.definitions)
	}
	f.Add(`<element name="a"><complexType><sequence maxOccurs="2"><element ref="t:a"/><any/></sequence></complexType></element>`)
	f.Fuzz(func(t *testing.T, definitions string) {
		s, err := load(definitions)
		if err != nil {
			return
		}
		for _, parent := range s.globals {
			for _, child := range cmp.Or(parent, stringType).Children {
				if found, ok := s.Child(parent, child.Name); !ok || found != child {
					t.Errorf("got %v, want the child %v", found, child)
				}
			}
		}
	})
}
