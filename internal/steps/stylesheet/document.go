package stylesheet

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"html"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/text"
)

// maxDepth is libxml2's limit on nesting.
const maxDepth = 256

// document is a parsed file. Edits keep its line numbers, so the engines' errors match the original.
type document struct {
	text       []byte
	elements   []*element // in document order
	hasDoctype bool
	edits      []edit
}

type element struct {
	xml.Name
	attributes  []attribute
	line, depth int
	text        []byte // only for scripts
}

type attribute struct {
	xml.Name
	value      string
	start, end int // of the value, including its quotes
}

type edit struct {
	start, end int
	text       string
}

func (e *element) is(space string, names ...string) bool {
	return e.Space == space && slices.Contains(names, e.Local)
}

func (e *element) value(name string) string {
	for _, a := range e.attributes {
		if a.Name == (xml.Name{Local: name}) {
			return a.value
		}
	}
	return ""
}

func (e *element) errorf(format string, args ...any) error {
	return fmt.Errorf("line %d: %w", e.line, fmt.Errorf(format, args...))
}

func (a attribute) declaresNamespace() bool {
	return a.Space == "xmlns" || a.Name == xml.Name{Local: "xmlns"}
}

// isReservedDeclaration reports a declaration that parsers disagree on. It could hide an instruction
// from the checks in this package.
func (a attribute) isReservedDeclaration() bool {
	return a.declaresNamespace() && (a.value == "xmlns" || a.value == "http://www.w3.org/2000/xmlns/" ||
		(a.value == xmlNamespace) != (a.Local == "xml") || a.Space == "xmlns" && (a.value == "" || a.Local == "xmlns"))
}

func parse(data []byte) (*document, error) {
	decoded, err := text.DecodeXML(data)
	if err == nil && bytes.IndexByte(decoded, 0) >= 0 {
		err = errors.New("the file is not valid UTF-8 or UTF-16 text; save it as UTF-8")
	}
	if err != nil {
		return nil, err
	}
	d, decoder := &document{text: decoded}, xml.NewDecoder(bytes.NewReader(decoded))
	var open []*element
	for {
		start := int(decoder.InputOffset())
		line, _ := decoder.InputPos()
		token, err := decoder.Token()
		if syntax, ok := errors.AsType[*xml.SyntaxError](err); ok {
			return nil, fmt.Errorf("line %d: invalid XML: %s", syntax.Line, syntax.Msg)
		}
		switch {
		case errors.Is(err, io.EOF) && len(d.elements) == 0:
			return nil, errors.New("the file has no XML element")
		case errors.Is(err, io.EOF):
			return d, nil
		case err != nil:
			return nil, fmt.Errorf("line %d: %w", line, err)
		}
		end := int(decoder.InputOffset())
		switch t := token.(type) {
		case xml.StartElement:
			e := &element{Name: t.Name, line: line, depth: len(open), attributes: attributesOf(t, decoded[start:end], start)}
			if len(open) == maxDepth {
				return nil, e.errorf("elements are nested more than %d deep", maxDepth)
			}
			if slices.ContainsFunc(e.attributes, attribute.isReservedDeclaration) {
				return nil, e.errorf("invalid XML: a namespace declaration is empty or uses a reserved name")
			}
			if len(open) == 0 && len(d.elements) > 0 {
				return nil, e.errorf("invalid XML: more than one root element")
			}
			d.elements, open = append(d.elements, e), append(open, e)
		case xml.EndElement:
			open = open[:len(open)-1]
		case xml.CharData:
			if n := len(open) - 1; n >= 0 && open[n].is(MicrosoftNamespace, "script") {
				open[n].text = append(open[n].text, t...)
			}
		case xml.Directive:
			d.hasDoctype, d.edits = true, append(d.edits, edit{start: start, end: end})
		case xml.ProcInst:
			if len(open) == 0 { // xsltproc would follow an xml-stylesheet instruction
				d.edits = append(d.edits, edit{start: start, end: end})
			}
		}
	}
}

var attributeSpace = strings.NewReplacer("\r\n", " ", "\r", " ", "\n", " ", "\t", " ")

// attributesOf locates the attributes in the text of a well-formed tag.
func attributesOf(t xml.StartElement, tag []byte, offset int) []attribute {
	all, end := make([]attribute, len(t.Attr)), 0
	for i, a := range t.Attr {
		start := end + bytes.IndexAny(tag[end:], `"'`)
		end = start + 2 + bytes.IndexByte(tag[start+1:], tag[start])
		if raw := tag[start+1 : end-1]; bytes.ContainsAny(raw, "\r\n\t") { // encoding/xml does not normalize values
			a.Value = html.UnescapeString(attributeSpace.Replace(string(raw)))
		}
		all[i] = attribute{a.Name, a.Value, offset + start, offset + end}
	}
	return all
}

func (d *document) set(a attribute, value string) {
	if value != a.value {
		var escaped strings.Builder
		_ = xml.EscapeText(&escaped, []byte(value)) // a Builder never fails
		d.edits = append(d.edits, edit{a.start, a.end, `"` + escaped.String() + `"`})
	}
}

var notNewline = regexp.MustCompile(`[^\n]+`)

// edited returns the text with all edits applied.
func (d *document) edited() []byte {
	slices.SortFunc(d.edits, func(a, b edit) int { return a.start - b.start })
	var out []byte
	done := 0
	for _, e := range d.edits {
		out = append(append(out, d.text[done:e.start]...), e.text...)
		// The space keeps the text on both sides from forming new markup.
		out = append(append(out, ' '), notNewline.ReplaceAll(d.text[e.start:e.end], nil)...)
		done = e.end
	}
	return append(out, d.text[done:]...)
}
