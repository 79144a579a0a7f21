package parts

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"

	"golang.org/x/text/encoding/unicode"
)

// TNEF is the format of Outlook's winmail.dat ([MS-OXTNEF]): a flat list of attributes, some of
// which hold lists of MAPI properties.

const (
	tnefType      = "application/ms-tnef"
	tnefSignature = 0x223e9f78

	attrCodePage   = 0x9007
	attrRendering  = 0x9002 // the first attribute of each attachment
	attrTitle      = 0x8010
	attrData       = 0x800f
	attrProperties = 0x9005

	propDisplayName = 0x3001
	propData        = 0x3701
	propLongName    = 0x3707
	propMediaType   = 0x370e
	propFirstNamed  = 0x8000

	typeObject   = 0x000d
	typeString   = 0x001e
	typeUnicode  = 0x001f
	typeBinary   = 0x0102
	typeMultiple = 0x1000

	guidSize = 16
	// messageInterface is the start of the GUID that marks an object as an embedded email.
	messageInterface = "\x07\x03\x02\x00"
)

// fixedSizes maps the other property types to their padded sizes.
var fixedSizes = map[uint16]int64{0x01: 4, 0x02: 4, 0x03: 4, 0x04: 4, 0x05: 8, 0x06: 8, 0x07: 8, 0x0a: 4, 0x0b: 4, 0x14: 8, 0x40: 8, 0x48: 16}

type tnefReader struct {
	*cursor
	charset string
	files   []*tnefFile
}

type tnefFile struct {
	title, longName, displayName, mediaType string
	// from and to locate the content. from is 0 if there is none.
	from, to        int64
	object, message bool
}

// readTNEF returns the attachments in a winmail.dat. It does not extract the email's text.
func readTNEF(content *io.SectionReader) (*Mail, error) {
	r := &tnefReader{cursor: newCursor(content)}
	if r.uint32() != tnefSignature {
		r.fail(errors.New("the signature is missing"))
	}
	r.skip(2) // legacy key
	for r.err == nil && r.pos < r.end {
		if left := r.end - r.pos; left > 4 {
			r.attribute()
		} else if len(bytes.Trim(r.bytes(left), "\r\n\x00")) > 0 { // gateways append line breaks
			r.fail(errTruncated)
		}
	}
	if r.err != nil {
		return nil, fmt.Errorf("invalid TNEF: %w", r.err)
	}
	m := &Mail{at: content}
	for _, f := range r.files {
		m.Parts = append(m.Parts, f.part())
	}
	return measured(m)
}

func (f *tnefFile) part() Part {
	p := file(cmp.Or(f.longName, f.title, f.displayName), f.mediaType, f.from, f.to)
	switch {
	case f.message:
		// The name is a subject, so its ending says nothing about the format.
		p.Name, p.MediaType, p.ContentType, p.Guessed = p.Name+".tnef", tnefType, tnefType, false
	case f.object:
		p.sealed = "embedded OLE objects are not supported"
	case f.from == 0:
		p.Missing = true
	}
	return p
}

func (r *tnefReader) attribute() {
	r.skip(1) // level
	id := r.uint16()
	r.skip(2) // type, which some writers leave empty
	size := r.uint32()
	end := r.pos + size
	if end+2 > r.end {
		r.fail(errTruncated)
		return
	}
	switch id {
	case attrCodePage:
		r.charset = fmt.Sprintf("cp%d", r.uint32())
	case attrRendering:
		r.startFile()
	case attrTitle:
		r.current().title = r.text(typeString, size)
	case attrProperties:
		for n := r.uint32(); n > 0 && r.err == nil; n-- {
			r.property(r.current())
		}
	case attrData:
		r.data(size)
		return
	}
	r.skip(end - r.pos) // fails if the attribute's content overran it
	r.skip(2)           // checksum
}

// data reads a file's content and verifies its checksum.
func (r *tnefReader) data(size int64) {
	if f := r.current(); f.from != 0 && !f.object {
		r.startFile() // never overwrite a file, even if the separator is missing
	}
	from, sum := r.pos, uint16(0)
	for r.pos < from+size && r.err == nil {
		for _, b := range r.bytes(min(from+size-r.pos, chunkSize)) {
			sum += uint16(b)
		}
	}
	if f := r.current(); !f.object { // an object's data attribute is only a placeholder
		f.from, f.to = from, r.pos
	}
	if r.uint16() != sum {
		r.fail(errors.New("an attachment has a wrong checksum"))
	}
}

func (r *tnefReader) startFile() {
	if len(r.files) == partsMax {
		r.fail(fmt.Errorf("more than %d attachments", partsMax))
	}
	r.files = append(r.files, &tnefFile{})
}

func (r *tnefReader) current() *tnefFile {
	if len(r.files) == 0 {
		r.startFile()
	}
	return r.files[len(r.files)-1]
}

func (r *tnefReader) property(f *tnefFile) {
	kind, id := r.uint16(), r.uint16()
	if id >= propFirstNamed {
		r.skip(guidSize)
		if byName, size := r.uint32() != 0, r.uint32(); byName {
			r.skip(padded(size))
		}
	}
	multiple := kind&typeMultiple != 0
	kind &^= typeMultiple
	switch size, fixed := fixedSizes[kind]; {
	case fixed && multiple:
		r.skip(r.uint32() * size)
	case fixed:
		r.skip(size)
	case kind == typeObject, kind == typeString, kind == typeUnicode, kind == typeBinary:
		for n := r.uint32(); n > 0 && r.err == nil; n-- {
			r.value(f, kind, id)
		}
	default:
		r.fail(fmt.Errorf("unknown property type %#x", kind))
	}
}

// value reads one value of variable size.
func (r *tnefReader) value(f *tnefFile, kind, id uint16) {
	size := r.uint32()
	start := r.pos
	switch id {
	case propLongName:
		f.longName = r.text(kind, size)
	case propDisplayName:
		f.displayName = r.text(kind, size)
	case propMediaType:
		f.mediaType = r.text(kind, size)
	case propData:
		if f.object = kind == typeObject; f.object {
			f.message = bytes.HasPrefix(r.bytes(guidSize), []byte(messageInterface))
		}
		if f.object || f.to == f.from {
			f.from, f.to = r.pos, start+size
		}
	}
	r.skip(start + size - r.pos)
	r.skip(padded(size) - size)
}

// text reads a string, or the start of a very long one.
func (r *tnefReader) text(kind uint16, size int64) string {
	raw := r.bytes(min(size, fieldMax))
	var text string
	if kind == typeUnicode {
		decoded, _ := unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewDecoder().Bytes(raw) // replaces invalid input
		text = string(decoded)
	} else {
		text = toUTF8(raw, r.charset)
	}
	text, _, _ = strings.Cut(text, "\x00")
	return text
}

func padded(size int64) int64 { return (size + 3) &^ 3 }
