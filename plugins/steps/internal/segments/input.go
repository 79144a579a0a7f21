package segments

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
	"github.com/fairlead-io/fairlead/sdk"
)

// Limits on a message that is written, which is held in memory.
const (
	maxMessageBytes  = 64 << 20
	maxMessageValues = 1_000_000
)

var errTooLarge = fmt.Errorf("the message exceeds the limit of %d MiB or %d values; divide it into several messages", maxMessageBytes>>20, maxMessageValues)

// node is an XML element or a JSON value. A JSON array becomes several nodes with the same name.
type node struct {
	name, text       string
	isNull, isNumber bool
	children         []node
}

type messageSize struct{ bytes, values int }

func (s *messageSize) add(bytes, values int) error {
	s.bytes += bytes
	s.values += values
	if s.bytes > maxMessageBytes || s.values > maxMessageValues {
		return errTooLarge
	}
	return nil
}

// FromJSON writes the messages in an object, an array of objects, or JSON Lines.
func (w *Writer) FromJSON(r io.Reader, charset *text.Charset) error {
	s, err := jsonscan.New(r, charset)
	if err != nil {
		return err
	}
	s.Sequence = true
	for {
		t, err := s.NextSignificant()
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case t.Raw[0] == '[', t.Kind == jsonscan.Close:
			continue
		case t.Raw[0] != '{':
			return sdk.At(s.Position(), fmt.Errorf("expected an object with a message's segments, found %s", t.TypeName()))
		}
		children, err := readJSON(s, "", &messageSize{})
		if err != nil {
			return err
		}
		if err := w.write(children); err != nil {
			return err
		}
	}
}

// readJSON reads the rest of an object, or of the array called name. The scanner limits the depth.
func readJSON(s *jsonscan.Scanner, name string, size *messageSize) (nodes []node, _ error) {
	for isArray := name != ""; ; {
		t, err := s.NextSignificant()
		if err != nil || t.Kind == jsonscan.Close {
			return nodes, err
		}
		if t.Kind == jsonscan.Key {
			name = jsonscan.Unquote(t.Raw)
			continue
		}
		n := node{name: name}
		first := t.Raw[0]
		switch first {
		case '[':
			// Users might expect [["a", "b"]] to be an element's components.
			if isArray && name != listKey {
				return nil, sdk.At(s.Position(), fmt.Errorf("%.40q has an array inside an array; use objects as its items", name))
			}
			n.children, err = readJSON(s, name, size)
		case '{':
			n.children, err = readJSON(s, "", size)
		case '"':
			n.text, err = s.ReadString(maxMessageBytes)
		case 'n':
			n.isNull = true
		default:
			n.text = string(t.Raw)
			n.isNumber = true
			if bytes.ContainsAny(t.Raw, "eE") { // also in true and false
				err = sdk.At(s.Position(), fmt.Errorf("%.40q is a boolean or has an exponent; use a string or a plain number", name))
			}
		}
		if err != nil {
			return nil, err
		}
		if err := size.add(len(name)+len(n.text), 1); err != nil {
			return nil, sdk.At(s.Position(), err)
		}
		if first == '[' {
			nodes = append(nodes, n.children...)
		} else {
			nodes = append(nodes, n)
		}
	}
}

// FromXML writes the messages in a document: its root, or the root's children.
func (w *Writer) FromXML(r io.Reader, charset *text.Charset) error {
	s, err := xmlscan.NewWithCharset(r, charset)
	if err != nil {
		return err
	}
	for {
		t, err := s.Next()
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case t.Kind == xmlscan.Start && string(t.Name.Local) == messageElement:
			n, err := readXML(s, t, &messageSize{})
			if err != nil {
				return err
			}
			if err := w.write(n.children); err != nil {
				return err
			}
		case t.Kind == xmlscan.Start && s.Depth() > 1, t.Kind == xmlscan.Text && !isBlank(t.AppendText(nil)):
			return sdk.At(s.Position(), errors.New("the root element may contain only <message> elements; put each message's segments in one"))
		}
	}
}

// readXML reads the element that starts with t. The scanner limits the depth.
func readXML(s *xmlscan.Scanner, t *xmlscan.Token, size *messageSize) (n node, err error) {
	n.name = string(t.Name.Local)
	for _, a := range t.Attrs {
		if a.Name.Space == "" {
			return n, sdk.At(s.Position(), fmt.Errorf("<%s> has the attribute %s; use a child element instead", n.name, a.Name.Local))
		}
	}
	var content []byte
	for err = size.add(len(n.name), 1); err == nil; {
		if t, err = s.Next(); err != nil {
			return n, err
		}
		switch t.Kind {
		case xmlscan.Start:
			child, err := readXML(s, t, size)
			if err != nil {
				return n, err
			}
			n.children = append(n.children, child)
		case xmlscan.Text:
			content = t.AppendText(content)
			err = size.add(len(t.Raw), 0)
		case xmlscan.End:
			if len(n.children) == 0 {
				n.text = string(content)
			} else if !isBlank(content) {
				return n, sdk.At(s.Position(), fmt.Errorf("<%s> has both text and elements; move the text into an element", n.name))
			}
			return n, nil
		}
	}
	return n, sdk.At(s.Position(), err)
}

func isBlank(b []byte) bool { return len(bytes.TrimSpace(b)) == 0 }
