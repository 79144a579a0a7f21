package convert

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
)

type xmlFormatter struct {
	prolog, epilog         string
	recordStart, recordEnd string
	columns                []column
	elements               []string
}

func (s settings) newXMLFormatter(columns []column, charset *text.Charset) (*xmlFormatter, error) {
	root, record, ending := cmp.Or(s.Root, "records"), cmp.Or(s.Record, "record"), s.lineEnding()
	namespace, err := xmlscan.AppendEscaped(nil, s.Namespace)
	if err != nil {
		return nil, err
	}
	var declaration string
	if s.Unqualified {
		root, declaration = "ns0:"+root, fmt.Sprintf(` xmlns:ns0="%s"`, namespace)
	} else if s.Namespace != "" {
		declaration = fmt.Sprintf(` xmlns="%s"`, namespace)
	}
	if charset.IsEBCDIC() {
		ending = "" // XML parsers disagree on EBCDIC's line endings
	}
	f := &xmlFormatter{
		prolog:      fmt.Sprintf(`<?xml version="1.0" encoding="%s"?>%s<%s%s>%[2]s`, charset.DeclaredName(s.BOM), ending, root, declaration),
		epilog:      "</" + root + ">" + ending,
		recordStart: "<" + record + ">", recordEnd: "</" + record + ">" + ending, columns: columns,
	}
	taken := map[string]string{}
	for _, c := range columns {
		element := elementName(c.Name)
		if other, ok := taken[element]; ok {
			return nil, fmt.Errorf("fields %q and %q would both become the XML element <%s>; rename one in fields, with name and source", other, c.Name, element)
		}
		taken[element], f.elements = c.Name, append(f.elements, element)
	}
	return f, nil
}

// elementName turns a field's name into an XML name, using underscores.
func elementName(name string) string {
	if xmlscan.IsName(name) {
		return name
	}
	name = strings.Map(func(r rune) rune {
		if xmlscan.IsName("_" + string(r)) {
			return r
		}
		return '_'
	}, name)
	if !xmlscan.IsName(name) {
		return "_" + name
	}
	return name
}

func (f *xmlFormatter) begin(b []byte) []byte        { return append(b, f.prolog...) }
func (f *xmlFormatter) end(b []byte) ([]byte, error) { return append(b, f.epilog...), nil }

func (f *xmlFormatter) record(b []byte, values []value) (_ []byte, err error) {
	b = append(b, f.recordStart...)
	for i, v := range values {
		if v.kind <= kindNull {
			continue
		}
		b = append(append(append(b, '<'), f.elements[i]...), '>')
		if b, err = xmlscan.AppendEscaped(b, v.text); err != nil {
			return nil, fmt.Errorf("field %q %w", f.columns[i].Name, err)
		}
		b = append(append(append(b, "</"...), f.elements[i]...), '>')
	}
	return append(b, f.recordEnd...), nil
}
