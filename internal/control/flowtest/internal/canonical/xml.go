package canonical

import (
	"bytes"
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

var xsiType = xml.Name{Space: "http://www.w3.org/2001/XMLSchema-instance", Local: "type"}

type element struct {
	xml.StartElement
	parent   *element
	children []*element
	// texts[i] precedes children[i], and the last one ends the element.
	texts [][]byte
}

// xml ignores the encoding, prefixes, the order of attributes, indentation, comments and processing
// instructions.
func (w *writer) xml(data []byte) error {
	d := xml.NewDecoder(bytes.NewReader(data))
	document := &element{texts: [][]byte{nil}}
	for at, depth := document, 0; ; {
		token, err := d.Token()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return err
		}
		switch t := token.(type) {
		case xml.StartElement:
			if depth++; depth > maxDepth {
				return errTooLarge
			}
			child := &element{StartElement: t, parent: at, texts: [][]byte{nil}}
			at.children, at.texts = append(at.children, child), append(at.texts, nil)
			at = child
		case xml.EndElement:
			at, depth = at.parent, depth-1
		case xml.CharData:
			at.texts[len(at.children)] = append(at.texts[len(at.children)], t...)
		}
	}
	if len(document.children) != 1 || document.hasText() {
		return errors.New("an XML document must have one root element and no text around it")
	}
	w.content(document, "", "")
	return nil
}

// hasText reports whether the element's text is data, not indentation.
func (e *element) hasText() bool {
	return len(e.children) == 0 || slices.ContainsFunc(e.texts, func(text []byte) bool { return len(bytes.Trim(text, " \t\r\n")) > 0 })
}

// content writes an element's text and children. shown is its path with positions.
func (w *writer) content(e *element, path, shown string) {
	seen, hasText := map[string]int{}, e.hasText()
	for i, text := range e.texts {
		if hasText && len(text) > 0 && !w.skips(path) {
			fmt.Fprintf(w, "%s = %q\n", shown, text)
		}
		if i == len(e.children) {
			return
		}
		child := e.children[i]
		step, position := "/"+child.Name.Local, ""
		if w.skips(path + step) {
			continue
		}
		if seen[step]++; seen[step] > 1 {
			position = fmt.Sprintf("[%d]", seen[step])
		}
		w.start(child, path+step, shown+step+position)
		w.content(child, path+step, shown+step+position)
	}
}

func (w *writer) start(e *element, path, shown string) {
	fmt.Fprintf(w, "%s%s\n", shown, namespace(e.Name.Space))
	slices.SortFunc(e.Attr, func(a, b xml.Attr) int {
		return cmp.Or(cmp.Compare(a.Name.Local, b.Name.Local), cmp.Compare(a.Name.Space, b.Name.Space))
	})
	for _, a := range e.Attr {
		if a.Name.Space == "xmlns" || a.Name == (xml.Name{Local: "xmlns"}) || w.skips(path+"/@"+a.Name.Local) {
			continue
		}
		if a.Name == xsiType {
			a.Value = e.resolve(a.Value)
		}
		fmt.Fprintf(w, "%s/@%s%s = %q\n", shown, a.Name.Local, namespace(a.Name.Space), a.Value)
	}
}

// resolve replaces the prefix of a qualified name with its namespace.
func (e *element) resolve(name string) string {
	declaration, local := xml.Name{Local: "xmlns"}, name
	if prefix, rest, ok := strings.Cut(name, ":"); ok {
		declaration, local = xml.Name{Space: "xmlns", Local: prefix}, rest
	}
	for at := e; at != nil; at = at.parent {
		if i := slices.IndexFunc(at.Attr, func(a xml.Attr) bool { return a.Name == declaration }); i >= 0 {
			return "{" + at.Attr[i].Value + "}" + local
		}
	}
	return name
}

func namespace(uri string) string {
	if uri == "" {
		return ""
	}
	return fmt.Sprintf(" in %q", uri)
}
