package parts

import (
	"errors"
	"fmt"
	"io"
	"path"
	"strings"
)

// Opaque S/MIME wraps the content in CMS SignedData (RFC 5652, 5). Mail clients write it as BER
// with indefinite lengths, which encoding/asn1 rejects, and the PKCS #7 libraries load it whole.
// Only the path to the content is parsed here. The signature is not verified.

const (
	tagInteger  = 0x02
	tagOctets   = 0x04
	tagOID      = 0x06
	tagSequence = 0x30
	tagSet      = 0x31
	tagExplicit = 0xa0
	constructed = 0x20

	oidSignedData = "\x2a\x86\x48\x86\xf7\x0d\x01\x07\x02"
	// indefinite is the end of an element that is terminated by two zero bytes.
	indefinite = -1
)

var errNotSigned = errors.New("the S/MIME content is encrypted or compressed")

type berReader struct{ *cursor }

// readSigned returns the content of signed data: the file itself for a name such as
// invoice.xml.p7m, and otherwise the parts of a MIME entity.
func readSigned(name string, data *io.SectionReader, scratch Scratch) (*Mail, error) {
	r := berReader{newCursor(data)}
	found := r.findContent()
	switch {
	case errors.Is(r.err, errNotSigned):
		return nil, r.err
	case r.err != nil:
		return nil, fmt.Errorf("invalid S/MIME: %w", r.err)
	case !found:
		return nil, nil // only certificates or a detached signature
	}
	content, err := scratch(&octetReader{berReader: r})
	if err != nil {
		return nil, fmt.Errorf("read S/MIME content: %w", err)
	}
	if inner := strings.TrimSuffix(name, path.Ext(name)); path.Ext(inner) != "" {
		return measured(&Mail{at: content, Parts: []Part{file(inner, "", 0, content.Size())}})
	}
	return readInner(content)
}

// findContent moves to the octet string that holds the content, and reports whether there is one.
func (r berReader) findContent() bool {
	r.enter(tagSequence) // ContentInfo
	size := r.enter(tagOID) - r.pos
	if size != int64(len(oidSignedData)) || string(r.bytes(size)) != oidSignedData {
		r.fail(errNotSigned)
	}
	r.enter(tagExplicit)
	r.enter(tagSequence)             // SignedData
	r.skipTo(r.enter(tagInteger), 0) // version
	r.skipTo(r.enter(tagSet), 0)     // digest algorithms
	end := r.enter(tagSequence)      // EncapsulatedContentInfo
	r.skipTo(r.enter(tagOID), 0)     // content type
	if r.atEnd(end) {
		return false
	}
	r.enter(tagExplicit)
	return true
}

// header reads an element's tag and length, and returns the offset at which the element ends.
func (r berReader) header() (tag byte, end int64) {
	tag = r.byte()
	size := int64(r.byte())
	switch {
	case size == 0x80 && tag&constructed != 0:
		return tag, indefinite
	case size == 0x80 || size > 0x87:
		r.fail(errors.New("invalid length"))
	case size > 0x80:
		digits := r.bytes(size - 0x80)
		size = 0
		for _, b := range digits {
			size = size<<8 | int64(b)
		}
	}
	if size > r.end-r.pos {
		r.fail(errTruncated)
	}
	return tag, r.pos + size
}

func (r berReader) enter(want byte) (end int64) {
	tag, end := r.header()
	if tag != want {
		r.fail(fmt.Errorf("found tag %#x instead of %#x", tag, want))
	}
	return end
}

// atEnd reports whether an element has no more children. It consumes the terminator, if any.
func (r berReader) atEnd(end int64) bool {
	if r.err != nil {
		return true
	}
	if end != indefinite {
		if r.pos > end {
			r.fail(errors.New("an element is longer than its parent"))
		}
		return r.pos >= end
	}
	if next, _ := r.r.Peek(2); string(next) != "\x00\x00" {
		return false
	}
	r.skip(2)
	return true
}

func (r berReader) skipTo(end int64, depth int) {
	if end != indefinite {
		r.skip(end - r.pos)
		return
	}
	r.checkDepth(depth)
	for !r.atEnd(end) {
		_, child := r.header()
		r.skipTo(child, depth+1)
	}
}

func (r berReader) checkDepth(depth int) {
	if depth > depthMax {
		r.fail(fmt.Errorf("elements are nested more than %d deep", depthMax))
	}
}

// octetReader reads one octet string, which may be split into nested chunks.
type octetReader struct {
	berReader
	started bool
	open    []int64 // ends of the enclosing constructed strings
	left    int64   // bytes left in the current chunk
}

// Read implements [io.Reader].
func (o *octetReader) Read(p []byte) (int, error) {
	for o.left == 0 && o.err == nil {
		switch n := len(o.open); {
		case n == 0 && o.started:
			return 0, io.EOF
		case n > 0 && o.atEnd(o.open[n-1]):
			o.open = o.open[:n-1]
		default:
			o.nextChunk()
		}
	}
	if o.err != nil {
		return 0, o.err
	}
	n := copy(p, o.bytes(min(o.left, int64(len(p)))))
	o.left -= int64(n)
	return n, o.err
}

func (o *octetReader) nextChunk() {
	o.started = true
	switch tag, end := o.header(); tag {
	case tagOctets:
		o.left = end - o.pos
	case tagOctets | constructed:
		o.open = append(o.open, end)
		o.checkDepth(len(o.open))
	default:
		o.fail(fmt.Errorf("found tag %#x instead of an octet string", tag))
	}
}
