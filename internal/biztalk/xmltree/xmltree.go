// Package xmltree reads a BizTalk file's XML into a tree.
package xmltree

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
)

// Element is an element whose children the caller has turned into its own type.
type Element[E any] struct {
	xml.StartElement
	// Text is directly inside the element, and Offset is the element's position in its parent's Text.
	Text   []byte
	Offset int
	// Line is where the start tag ends, counted from 1.
	Line     int
	Children []E
}

// Limits apply to all documents that are parsed with them, together.
type Limits struct {
	Depth, Elements int
	used            int
}

// Parse reads UTF-8 up to the end of its root element, whatever encoding it declares. It calls build
// for each element, children first.
func Parse[E any](decoded []byte, limits *Limits, build func(Element[E]) E) (root E, _ error) {
	d := xml.NewDecoder(bytes.NewReader(decoded))
	d.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil }
	for open := []Element[E]{{}}; len(open[0].Children) == 0; {
		token, err := d.Token()
		if errors.Is(err, io.EOF) {
			return root, errors.New("no XML element found")
		} else if err != nil {
			return root, err
		}
		top := &open[len(open)-1]
		switch token := token.(type) {
		case xml.StartElement:
			if limits.used++; limits.used > limits.Elements || len(open) > limits.Depth {
				return root, fmt.Errorf("the XML has more than %d elements or %d levels", limits.Elements, limits.Depth)
			}
			line, _ := d.InputPos()
			open = append(open, Element[E]{StartElement: token, Offset: len(top.Text), Line: line})
		case xml.EndElement:
			root, open = build(*top), open[:len(open)-1]
			parent := &open[len(open)-1]
			parent.Children = append(parent.Children, root)
		case xml.CharData:
			top.Text = append(top.Text, token...)
		}
	}
	return root, nil
}
