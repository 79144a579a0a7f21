package stylesheet

import (
	"fmt"
	"maps"
	"slices"
)

const functionsNamespace = "http://exslt.org/functions"

// ForLibxslt returns the files, rewritten so that numbers have no exponent. They must be imported by
// a stylesheet that has the returned declarations, and the prefixes xsl, exsl and func.
func (s *Sheet) ForLibxslt() (files Bundle, declarations []byte, err error) {
	files, declarations = slices.Clone(s.Files), []byte(numberFunctions)
	for i, f := range slices.Backward(files) { // the last declaration wins
		if f.isData {
			continue
		}
		d, err := parse(f.Text)
		if err != nil {
			return nil, nil, fmt.Errorf("%s: %w", f.Path, err)
		}
		inData := false // in a top-level lookup table
		for _, e := range d.elements {
			if e.depth == 1 && d.elements[0].Space == xslNamespace {
				inData = e.Space != xslNamespace && e.Space != functionsNamespace
				declarations = append(declarations, d.redeclare(e)...)
			}
			for _, a := range e.attributes {
				if !inData {
					d.set(a, expandNumbers(e, a))
				}
			}
		}
		files[i].Text = d.edited()
		if root := d.elements[0]; root.Space == xslNamespace && inTemplate.Match(f.Text) {
			// document('') reads the base URI, and must not see the rewritten attributes.
			f.Name, f.isData = "original-"+f.Name, true
			at := root.attributes[0].end
			files[i].Text = slices.Concat(files[i].Text[:at], fmt.Appendf(nil, " xml:base=%q", f.Name), files[i].Text[at:])
			files = append(files, f)
		}
	}
	return files, declarations, nil
}

// redeclare returns a copy of a top-level declaration that libxslt ignores in an imported stylesheet, or "".
func (d *document) redeclare(e *element) string {
	const cdata = "cdata-section-elements"
	isFormat := e.is(xslNamespace, "decimal-format") && e.value("name") == ""
	if !isFormat && (!e.is(xslNamespace, "output") || e.value(cdata)+e.value("version") == "") {
		return ""
	}
	quoted := map[string][]byte{}
	for _, from := range []*element{d.elements[0], e} {
		for _, a := range from.attributes {
			if a.Space == "xmlns" && a.Local != "xsl" {
				quoted["xmlns:"+a.Local] = d.text[a.start:a.end]
			} else if a.Space == "" && (a.Local == "xmlns" || from == e && (isFormat || a.Local == cdata || a.Local == "version")) {
				quoted[a.Local] = d.text[a.start:a.end]
			}
		}
	}
	tag := []byte("<xsl:" + e.Local)
	for _, name := range slices.Sorted(maps.Keys(quoted)) {
		tag = fmt.Appendf(tag, " %s=%s", name, quoted[name])
	}
	return string(tag) + "/>"
}
