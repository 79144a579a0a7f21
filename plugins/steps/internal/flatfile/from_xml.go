package flatfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
	"github.com/fairlead-io/fairlead/sdk"
)

const schemaInstance = "http://www.w3.org/2001/XMLSchema-instance"

// FromXML converts an XML document to a flat file.
func (l *Layout) FromXML(out Output, in Input) (sdk.RecordCounts, error) {
	return l.write(out, in.Blanks, func() (decoder, error) {
		s, err := xmlscan.NewWithCharset(in.open(), in.charset)
		return &xmlDecoder{scanner: s, nilIsEmpty: l.bizTalk()}, err
	})
}

// xmlDecoder stays at the next tag that has not been handled.
type xmlDecoder struct {
	scanner *xmlscan.Scanner
	// token is nil at the end of the document, and text is the text before it.
	token *xmlscan.Token
	text  []byte
	state progress
	// nilIsEmpty makes an element with xsi:nil an empty value instead of a missing one.
	nilIsEmpty bool
}

func (d *xmlDecoder) progress() *progress { return &d.state }
func (d *xmlDecoder) at(err error) error  { return sdk.At(d.scanner.Position(), err) }

func (d *xmlDecoder) skip() (err error) {
	d.state.tokens++
	for d.text = d.text[:0]; len(d.text) <= maxValueBytes; {
		switch d.token, err = d.scanner.Next(); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil || d.token.Kind == xmlscan.Start || d.token.Kind == xmlscan.End:
			return err
		case d.token.Kind == xmlscan.Text:
			d.text = d.token.AppendText(d.text)
		}
	}
	return d.at(fmt.Errorf("the text exceeds the limit of %d MiB; shorten the value", maxValueBytes>>20))
}

// skipToTag is skip for the places where text would be lost.
func (d *xmlDecoder) skipToTag() error {
	if err := d.skip(); err != nil || len(bytes.TrimSpace(d.text)) == 0 {
		return err
	}
	return d.at(errors.New("the text before this tag belongs to no field; correct the document or the layout"))
}

func (d *xmlDecoder) root(n *node) (item, error) {
	if err := d.skip(); err != nil {
		return item{}, err
	}
	if name := d.token.Name; string(name.Local) != n.XMLName || n.Namespace != "" && name.Space != n.Namespace {
		want := xmlscan.Name{Space: n.Namespace, Local: []byte(n.XMLName)}
		return item{}, fmt.Errorf("the root element is %s, but the layout describes %s; check its name and namespace", name.MessageType(), want.MessageType())
	}
	return d.element(n)
}

// starts reports whether the current tag can start an occurrence of n.
func (d *xmlDecoder) starts(n *node) bool {
	if n.XML == "inline" {
		return slices.ContainsFunc(n.members, d.starts)
	}
	return d.token.Kind == xmlscan.Start && n.XML != "attribute" && string(d.token.Name.Local) == n.XMLName
}

func (d *xmlDecoder) next(n *node) (it item, ok bool, err error) {
	if ok = d.starts(n); ok && n.XML == "inline" {
		it, err = d.inline(n)
	} else if ok {
		it, err = d.element(n)
	}
	return it, ok, err
}

// inline reads an occurrence without an element of its own. It ends where the order starts over.
func (d *xmlDecoder) inline(n *node) (item, error) {
	it, err := d.state.hold(n, "")
	var last *node
	for i, m := range n.members {
		if err == nil && d.starts(m) && (last == nil || last.commonAncestor(m).kind != choice) {
			it.members[i], err = readList(d, m, m.max)
			last = m
		}
	}
	return it, err
}

func (d *xmlDecoder) element(n *node) (item, error) {
	it, err := d.attributes(n)
	if err != nil {
		return it, err
	}
	null := !d.nilIsEmpty && slices.ContainsFunc(d.token.Attrs, isNil)
	if n.kind != field {
		err = d.skipToTag()
	} else if err = d.skip(); err == nil {
		it, err = d.state.hold(n, string(d.text))
		it.null = null && len(bytes.TrimSpace(d.text)) == 0
	}
	for from := 0; err == nil && d.token.Kind == xmlscan.Start; {
		var m *node
		if m, err = d.member(n, it, from); err == nil {
			it.members[m.index], err = readList(d, m, m.max)
			from = m.index
		}
	}
	if err != nil {
		return it, err
	}
	return it, d.skipToTag()
}

func isNil(a xmlscan.Attr) bool {
	if a.Name.Space != schemaInstance || string(a.Name.Local) != "nil" {
		return false
	}
	value := string(bytes.TrimSpace(a.AppendValue(nil)))
	return value == "true" || value == "1"
}

// member returns the member for the current tag. Of two with one name, the next in order wins.
func (d *xmlDecoder) member(n *node, it item, from int) (*node, error) {
	for i := range n.members {
		if m := n.members[(from+i)%len(n.members)]; !it.members[m.index].seen && d.starts(m) {
			return m, nil
		}
	}
	if slices.ContainsFunc(n.members, d.starts) {
		return nil, d.at(fmt.Errorf("%s has the element %q too often or out of order; check occurs in the layout", n, d.token.Name.Local))
	}
	return nil, d.at(errUnknown(n, "element", string(d.token.Name.Local)))
}

func (d *xmlDecoder) attributes(n *node) (item, error) {
	it, err := d.state.hold(n, "")
	for _, a := range d.token.Attrs {
		if err != nil || a.Name.Space == schemaInstance || a.Name.Space == xmlscan.XMLNamespace {
			continue
		}
		i := slices.IndexFunc(n.members, func(m *node) bool { return m.XML == "attribute" && m.XMLName == string(a.Name.Local) })
		if i < 0 || it.members[i].seen {
			return it, d.at(errUnknown(n, "attribute", a.Name.MessageType()))
		}
		var value item
		value, err = d.state.hold(n.members[i], string(a.AppendValue(nil)))
		it.members[i] = single(value)
	}
	return it, err
}
