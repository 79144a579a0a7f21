package convert

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/sdk"
)

// jsonNode is a JSON value with its members in their original order.
type jsonNode struct {
	key, text string
	first     byte // the value's first character, which gives its type
	children  []jsonNode
}

func (n jsonNode) isNull() bool   { return n.first == 'n' }
func (n jsonNode) isArray() bool  { return n.first == '[' }
func (n jsonNode) isScalar() bool { return n.first != '[' && n.first != '{' }

// readNode reads the value that starts with t. The scanner limits the depth of the recursion.
func readNode(s *jsonscan.Scanner, t *jsonscan.Token, key string, size *documentSize) (n jsonNode, err error) {
	if n.key, n.first = key, t.Raw[0]; n.first == '"' {
		n.text, err = s.ReadString(maxDocumentBytes)
	} else if n.isScalar() && !n.isNull() {
		n.text = string(t.Raw)
	}
	if err := size.add(len(key)+len(n.text), 1); err != nil {
		return n, sdk.At(s.Position(), err)
	}
	for err == nil && !n.isScalar() { // an array's items get its key
		switch t, err = s.NextSignificant(); {
		case err != nil || t.Kind == jsonscan.Close:
			return n, err
		case t.Kind == jsonscan.Key:
			key, err = s.ReadString(maxDocumentBytes)
		default:
			var child jsonNode
			child, err = readNode(s, t, key, size)
			n.children = append(n.children, child)
		}
	}
	return n, err
}

func (s settings) writeXMLDocument(target *bufio.Writer, content io.Reader, charset *text.Charset) (records int64, _ error) {
	scanner, err := jsonscan.New(content, s.inputCharset())
	if err != nil {
		return 0, err
	}
	w := &elementWriter{settings: s, target: target, ending: s.lineEnding()}
	if charset.IsEBCDIC() {
		w.ending = "" // XML parsers disagree on EBCDIC's line endings
	}
	w.write(fmt.Sprintf(`<?xml version="1.0" encoding="%s"?>`, charset.DeclaredName(s.BOM)), w.ending)
	scanner.Sequence = s.Record != ""
	t, err := scanner.NextSignificant()
	switch scanner.Sequence = true; {
	case err != nil && !errors.Is(err, io.EOF):
	case s.Dialect != "" && t.Raw[0] != '{':
		err = errNotObject
	case s.Record != "" || t.Raw[0] == '[':
		records, err = w.records(scanner, t)
	default:
		records, err = 1, w.document(scanner, t)
	}
	w.write(w.ending)
	return records, err
}

func (w *elementWriter) document(s *jsonscan.Scanner, t *jsonscan.Token) error {
	root, err := readNode(s, t, w.settings.Root, &documentSize{reserve: w.settings.reserve})
	if err == nil && w.settings.Dialect != "" {
		err = root.rewriteLikeBizTalk()
	}
	if err != nil {
		return err
	}
	if _, err := s.NextSignificant(); err == nil {
		return sdk.At(s.Position(), errors.New("the JSON has more than one value; for JSON Lines, set record to the name of each value's element"))
	} else if !errors.Is(err, io.EOF) {
		return err
	}
	if w.settings.Root == "" {
		if len(root.children) != 1 || root.children[0].isArray() || !isElementKey(root.children[0].key) {
			return errors.New("XML needs one root element, but the JSON is not an object with a single key and value; set root")
		}
		root = root.children[0]
	}
	return w.element(root, "")
}

// records writes each value, or each item of an array. t is the first token, or nil if there is none.
func (w *elementWriter) records(s *jsonscan.Scanner, t *jsonscan.Token) (count int64, err error) {
	root, tag := cmp.Or(w.settings.Root, "records"), ""
	start := func() (err error) { // as late as possible, because an empty list may be dropped
		if tag == "" {
			tag, err = w.startTag(root, nil)
			w.write(">", w.ending)
		}
		return err
	}
	for ; t != nil; t, err = s.NextSignificant() {
		if t.Depth == 0 && slices.Contains([]byte("[]"), t.Raw[0]) {
			continue
		}
		position := s.Position()
		record, err := readNode(s, t, cmp.Or(w.settings.Record, "record"), &documentSize{reserve: w.settings.reserve})
		if err != nil {
			return count, err
		}
		if err := cmp.Or(start(), w.element(record, root)); err != nil {
			return count, sdk.At(position, err)
		}
		w.write(w.ending)
		count++
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return count, err
	}
	if err := w.settings.checkEmpty(nil); count == 0 && err != nil {
		return 0, err
	}
	err = start()
	w.write("</", tag, ">")
	return count, err
}
