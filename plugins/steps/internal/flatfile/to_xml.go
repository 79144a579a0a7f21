package flatfile

import (
	"fmt"
	"io"
	"slices"

	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
	"github.com/fairlead-io/fairlead/sdk"
)

// maxHeldBytes limits output that cannot be written yet because it may still change.
const maxHeldBytes = 16 << 20

// ToXML converts a flat file to one XML element, without an XML declaration.
func (l *Layout) ToXML(target io.Writer, in Input) (sdk.RecordCounts, error) {
	r, err := l.newReader(in)
	if err != nil {
		return sdk.RecordCounts{}, err
	}
	return r.read((&xmlWriter{Layout: l, target: target, blanks: in.Blanks}).handle)
}

type xmlWriter struct {
	*Layout
	target io.Writer
	blanks Blanks
	buffer []byte
	open   []openElement
	// filled is the number of open elements that will stay. The others are removed if they end empty.
	filled int
}

type openElement struct {
	node *node
	// tagEnd is the place in the buffer for attributes, which may follow elements in the file.
	tagEnd int
	start  int
}

func (w *xmlWriter) handle(e event) (err error) {
	n := e.node
	if n.Name == "" || n.XML == "inline" && n != w.top {
		return nil
	}
	switch e.kind {
	case began:
		err = w.start(n)
	case ended:
		w.end(n)
	case valued:
		err = w.field(n, e.text)
	}
	if err != nil || len(w.buffer) < flushBytes && len(w.open) > 0 || w.filled < len(w.open) {
		return err
	}
	waiting := slices.IndexFunc(w.open, func(o openElement) bool { return o.node.lastAttribute > n.id })
	if waiting < 0 {
		_, err = w.target.Write(w.buffer)
		w.buffer = w.buffer[:0]
	} else if len(w.buffer) > maxHeldBytes {
		err = fmt.Errorf("attribute %s follows more than %d MiB of elements; make it an element", w.nodes[w.open[waiting].node.lastAttribute], maxHeldBytes>>20)
	}
	return err
}

func (w *xmlWriter) start(n *node) (err error) {
	inherited := ""
	if len(w.open) > 0 {
		inherited = w.open[len(w.open)-1].node.Namespace
	}
	start := len(w.buffer)
	w.buffer = append(append(w.buffer, '<'), n.XMLName...)
	w.open = append(w.open, openElement{n, len(w.buffer), start})
	if n == w.top || !w.file.OmitEmpty || !w.bizTalk() {
		w.filled = len(w.open)
	}
	if n.Namespace != inherited {
		w.buffer, err = appendAttribute(w.buffer, "xmlns", n.Namespace)
	}
	w.buffer = append(w.buffer, '>')
	return n.problem(err)
}

func (w *xmlWriter) end(n *node) {
	last := len(w.open) - 1
	if last < w.filled {
		w.buffer, w.filled = append(append(append(w.buffer, "</"...), n.XMLName...), '>'), last
	} else {
		w.buffer = w.buffer[:w.open[last].start]
	}
	w.open = w.open[:last]
}

func (w *xmlWriter) field(n *node, text string) error {
	value, err := w.decode(n, text)
	w.blanks.note(n, item{text: value})
	if err != nil || w.omits(n, value) {
		return err
	}
	if n.XML == "attribute" {
		attribute, err := appendAttribute(nil, n.XMLName, value)
		w.filled = len(w.open)
		o := &w.open[len(w.open)-1]
		w.buffer, o.tagEnd = slices.Insert(w.buffer, o.tagEnd, attribute...), o.tagEnd+len(attribute)
		return n.problem(err)
	}
	if err := w.start(n); err != nil {
		return err
	}
	if value != "" {
		w.filled = len(w.open)
	}
	w.buffer, err = xmlscan.AppendEscaped(w.buffer, value)
	w.end(n)
	return n.problem(err)
}

func appendAttribute(b []byte, name, value string) ([]byte, error) {
	b, err := xmlscan.AppendEscaped(append(append(append(b, ' '), name...), `="`...), value)
	return append(b, '"'), err
}
