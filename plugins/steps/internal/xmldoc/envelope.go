package xmldoc

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/fairlead-io/fairlead/internal/steps/messagetypes"
	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
	"github.com/fairlead-io/fairlead/sdk"
)

// unpacker splits one envelope. A part's properties must be known before its content is written, so
// one scanner reads each document, and a second one follows to copy it.
type unpacker struct {
	*disassembler
	in             *sdk.StepInput
	out            *sdk.StepOutput
	reader, copier *xmlscan.Scanner
	// read and copied count the start tags that each scanner has passed.
	read, copied int
	open         fields // of the open envelopes and document, outermost first
	buffer       *bufio.Writer
}

func (d *disassembler) unpack(in *sdk.StepInput, out *sdk.StepOutput, s *xmlscan.Scanner, root *xmlscan.Token, kind messagetypes.Type) error {
	copier, err := d.ScanXML(in, nil)
	if err != nil {
		return err
	}
	u := &unpacker{disassembler: d, in: in, out: out, reader: s, copier: copier, buffer: bufio.NewWriter(nil)}
	if err := u.envelope(root, kind); err != nil {
		return err
	}
	if u.copied == 0 {
		out.Drop("the envelope contains no documents")
	}
	return finish(s)
}

func (u *unpacker) take(t *xmlscan.Token) error {
	if t.Kind == xmlscan.Start {
		u.read++
	}
	return u.open.read(t)
}

// enter opens a type's fields, and returns the function that closes them.
func (u *unpacker) enter(kind messagetypes.Type) (leave func()) {
	outer := len(u.open)
	u.open = append(u.open, fieldsOf(kind)...)
	return func() { u.open = u.open[:outer] }
}

// envelope reads the envelope that starts with root. The scanner limits the depth of the recursion.
func (u *unpacker) envelope(root *xmlscan.Token, kind messagetypes.Type) error {
	defer u.enter(kind)()
	name, body, hasBody := root.Name.MessageType(), newCursor(kind.Body), false
	var instructions []byte
	err := walk(u.reader, root, func(t *xmlscan.Token) (err error) {
		switch {
		case !body.inside():
		case t.Kind == xmlscan.Start:
			err, instructions = u.child(t, instructions), nil
			return err
		case t.Kind == xmlscan.Text && len(bytes.TrimSpace(t.AppendText(nil))) > 0:
			return sdk.At(u.reader.Position(), errors.New("the envelope's body has text outside its documents, which would be lost"))
		default:
			instructions, err = appendInstruction(instructions, t)
		}
		hasBody = body.advance(t) || hasBody
		return cmp.Or(err, u.take(t))
	})
	if err == nil && !hasBody {
		return fmt.Errorf("envelope %s has no body element %s; check the message and %s", name, kind.Body.Leaf(), u.file)
	}
	return err
}

// child reads a document or a nested envelope.
func (u *unpacker) child(root *xmlscan.Token, instructions []byte) error {
	kind, unknown := u.lookup(root.Name)
	if kind.Body != nil {
		return u.envelope(root, kind)
	}
	defer u.enter(kind)()
	part := sdk.StepPart{Position: u.reader.Position(), ContentType: "application/xml", Context: map[string]string{typeProperty: root.Name.MessageType()}}
	if u.KeepName {
		part.Name = u.in.Name
	}
	start := u.read + 1
	if err := walk(u.reader, root, u.take); err != nil {
		return err
	}
	u.open.promote(part.Context, u.in.Context)
	if unknown != nil && !u.tolerates(kind) {
		u.out.Count(sdk.RecordCounts{In: 1})
		u.buffer.Reset(u.out.BadPart(part, unknown))
	} else {
		u.out.Count(sdk.RecordCounts{In: 1, Out: 1})
		u.buffer.Reset(u.out.Part(part))
	}
	if u.BOM {
		_, _ = u.buffer.WriteRune('\ufeff') // Flush reports errors
	}
	_, _ = u.buffer.Write(instructions)
	return cmp.Or(u.copyElement(start), u.buffer.Flush())
}

// copyElement writes the element whose start tag has the given number.
func (u *unpacker) copyElement(start int) (err error) {
	var root *xmlscan.Token
	for passed := u.copied; passed < start; {
		if root, err = u.copier.Next(); err != nil {
			return err
		} else if root.Kind == xmlscan.Start {
			passed++
		}
	}
	u.copied = u.read
	tag := withInheritedNamespaces(u.copier, root.Raw)
	return walk(u.copier, root, func(t *xmlscan.Token) error {
		if tag == nil {
			tag = t.Raw
		}
		_, err := u.buffer.Write(tag)
		tag = nil
		return err
	})
}

// withInheritedNamespaces declares all namespaces in scope, because values can use a prefix too.
func withInheritedNamespaces(s *xmlscan.Scanner, raw []byte) []byte {
	nameEnd := bytes.IndexAny(raw, " \t\r\n/>")
	tag := bytes.Clone(raw[:nameEnd])
	for _, b := range s.Inherited(nil) {
		tag = append(tag, strings.TrimSuffix(" xmlns:"+b.Prefix, ":")+`="`...)
		tag, _ = xmlscan.AppendEscaped(tag, b.URI) // it was read from XML
		tag = append(tag, '"')
	}
	return append(tag, raw[nameEnd:]...)
}
