package bindings

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"html"
	"io"
	"strings"

	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/unicode"
)

// MaxFile is the maximum size of an exported file. Exports from large installations are a few
// megabytes.
const MaxFile = 32 << 20

const (
	maxDepth    = 64
	maxElements = 400_000 // across all files, including elements in escaped XML
)

// element is one XML element.
type element struct {
	name       string
	attributes []xml.Attr
	text       string
	children   []*element
	line       int
}

// reader parses XML into elements, enforcing maxDepth and maxElements.
type reader struct{ elements int }

// parse parses one document. line is its starting line in the file.
func (r *reader) parse(data []byte, line int) (*element, error) {
	data, err := utf8Of(data)
	if err != nil {
		return nil, err
	}
	d := xml.NewDecoder(bytes.NewReader(data))
	d.CharsetReader = charsetReader
	root := &element{line: line}
	open, texts := []*element{root}, [][]byte{nil}
	for {
		token, err := d.Token()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, withoutEntity(err)
		}
		depth := len(open) - 1
		top := open[depth]
		switch token := token.(type) {
		case xml.StartElement:
			if r.elements++; r.elements > maxElements {
				return nil, fmt.Errorf("more than %d elements", maxElements)
			}
			if len(open) > maxDepth {
				return nil, fmt.Errorf("elements nested more than %d deep", maxDepth)
			}
			at, _ := d.InputPos()
			e := &element{name: token.Name.Local, attributes: token.Attr, line: line + at - 1}
			top.children = append(top.children, e)
			open, texts = append(open, e), append(texts, nil)
		case xml.EndElement:
			top.text = string(texts[depth])
			open, texts = open[:depth], texts[:depth]
		case xml.CharData:
			if len(texts[depth]) > 0 || len(bytes.TrimSpace(token)) > 0 {
				texts[depth] = append(texts[depth], token...)
			}
		}
	}
	if len(root.children) == 0 {
		return nil, errors.New("no XML element")
	}
	return root.children[0], nil
}

// utf8Of converts UTF-16, as Windows writes it, to UTF-8.
func utf8Of(data []byte) ([]byte, error) {
	order := unicode.LittleEndian
	switch {
	case len(data) < 2:
		return data, nil
	case data[0] == 0xfe && data[1] == 0xff, data[0] == 0:
		order = unicode.BigEndian
	case data[0] == 0xff && data[1] == 0xfe, data[1] == 0:
	default:
		return bytes.TrimPrefix(data, []byte("\xef\xbb\xbf")), nil
	}
	return unicode.UTF16(order, unicode.UseBOM).NewDecoder().Bytes(data)
}

// charsetReader decodes the character set that a document declares. Documents that declare
// UTF-16 have already been converted to UTF-8, or were UTF-8 all along.
func charsetReader(label string, input io.Reader) (io.Reader, error) {
	switch strings.ToLower(label) {
	case "utf-16", "utf-16le", "utf-16be", "unicode", "utf-8":
		return input, nil
	}
	encoding, err := htmlindex.Get(label)
	if err != nil {
		return nil, fmt.Errorf("unknown character set %q", label)
	}
	return encoding.NewDecoder().Reader(input), nil
}

// child returns the first child with the given name, or an empty element if there is none.
func (e *element) child(name string) *element {
	for _, c := range e.children {
		if strings.EqualFold(c.name, name) {
			return c
		}
	}
	return &element{name: name, line: e.line}
}

// all returns the children with the given name.
func (e *element) all(name string) (found []*element) {
	for _, c := range e.children {
		if strings.EqualFold(c.name, name) {
			found = append(found, c)
		}
	}
	return found
}

func (e *element) attribute(name string) string { return strings.TrimSpace(e.rawAttribute(name)) }

func (e *element) rawAttribute(name string) string {
	for _, a := range e.attributes {
		if strings.EqualFold(a.Name.Local, name) {
			return a.Value
		}
	}
	return ""
}

// value returns the text of the named child.
func (e *element) value(name string) string { return strings.TrimSpace(e.child(name).text) }

// embedded returns the document nested in an element, either as child elements or as escaped text.
func (r *reader) embedded(e *element) (*element, error) {
	if len(e.children) > 0 {
		return e.children[0], nil
	}
	text := strings.TrimSpace(e.text)
	if text == "" {
		return nil, nil
	}
	// Line numbers still match the file, because escaping preserves line breaks.
	return r.parse([]byte(text), e.line)
}

// markup writes an element as XML, without namespaces.
func (e *element) markup() string {
	var out strings.Builder
	out.WriteString("<" + e.name)
	for _, a := range e.attributes {
		if a.Name.Space == "" {
			fmt.Fprintf(&out, ` %s="%s"`, a.Name.Local, html.EscapeString(a.Value))
		}
	}
	if e.text == "" && len(e.children) == 0 {
		return out.String() + "/>"
	}
	out.WriteString(">" + html.EscapeString(e.text))
	for _, c := range e.children {
		out.WriteString(c.markup())
	}
	return out.String() + "</" + e.name + ">"
}

// isTrue parses a boolean in any of the forms that BizTalk adapters use.
func isTrue(text string) bool {
	switch strings.ToLower(strings.TrimSpace(text)) {
	case "true", "yes", "1", "-1":
		return true
	}
	return false
}
