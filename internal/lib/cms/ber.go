package cms

import (
	"bufio"
	"crypto/x509"
	"errors"
	"io"
)

const (
	tagEnd      = 0x00
	tagInteger  = 0x02
	tagOctets   = 0x04
	tagNull     = 0x05
	tagOID      = 0x06
	tagSequence = 0x30
	tagSet      = 0x31
	tagBytes0   = 0x80 // [0], primitive
	tagField0   = 0xa0 // [0], constructed
	tagField1   = 0xa1
	tagField2   = 0xa2

	constructed = 0x20
	longTag     = 0x1f
	longLength  = 0x80
	indefinite  = -1
)

const (
	maxDepth = 32
	// maxElements does not count the chunks of the content, which take no memory.
	maxElements = 200_000
	// maxValueBytes limits every value other than the content.
	maxValueBytes = 1 << 20
	maxNameBytes  = 4 << 10
	maxOIDBytes   = 32
	bufferBytes   = 64 << 10
)

// element is the position of a BER value. The zero value stands for a missing element, and has no
// children and no bytes, so a path needs only one check at its end.
type element struct {
	data       *io.SectionReader
	tag        byte
	start, end int64
	children   []element
}

func (e element) exists() bool { return e.data != nil }

func (e element) child(i int) element {
	if i < 0 || i >= len(e.children) {
		return element{}
	}
	return e.children[i]
}

// find returns the first child with a tag, whether it is primitive or constructed.
func (e element) find(tag byte) element {
	for _, c := range e.children {
		if c.tag|constructed == tag|constructed {
			return c
		}
	}
	return element{}
}

func (e element) section() *io.SectionReader {
	return io.NewSectionReader(e.data, e.start, e.end-e.start)
}

// open returns the element's value, with all chunks joined.
func (e element) open() io.Reader { return &chunkReader{scanner: newScanner(e.section())} }

// bytes returns the value, and encoding the value with its header. Both return nil if the element
// is missing or too large.
func (e element) bytes() []byte    { return e.load(e.open()) }
func (e element) encoding() []byte { return e.load(e.section()) }

func (e element) load(r io.Reader) []byte {
	if !e.exists() || e.end-e.start > maxValueBytes {
		return nil
	}
	b, err := io.ReadAll(r)
	if err != nil {
		return nil
	}
	return b
}

// oid returns an object identifier in dotted form, or "".
func (e element) oid() string {
	var id x509.OID
	if e.tag != tagOID || e.end-e.start > maxOIDBytes || id.UnmarshalBinary(e.bytes()) != nil {
		return ""
	}
	return id.String()
}

// scanner reads BER from start to end.
type scanner struct {
	data     *io.SectionReader
	r        *bufio.Reader
	offset   int64
	elements int
}

func newScanner(data *io.SectionReader) *scanner {
	r := io.NewSectionReader(data, 0, data.Size())
	return &scanner{data: data, r: bufio.NewReaderSize(r, int(min(data.Size(), bufferBytes)))}
}

func parseBER(data *io.SectionReader) (element, error) { return newScanner(data).element(0) }

func (s *scanner) byte() (byte, error) {
	b, err := s.r.ReadByte()
	if errors.Is(err, io.EOF) {
		return 0, ErrMalformed
	}
	s.offset++
	return b, err
}

func (s *scanner) header() (tag byte, length int64, err error) {
	if tag, err = s.byte(); err != nil {
		return 0, 0, err
	}
	first, err := s.byte()
	switch {
	case err != nil:
		return 0, 0, err
	case first < longLength:
		length = int64(first)
	case first == longLength && tag&constructed != 0:
		return tag, indefinite, nil
	case first == longLength, first > longLength+7:
		return 0, 0, ErrMalformed
	}
	for range int(first) - longLength {
		digit, err := s.byte()
		if err != nil {
			return 0, 0, err
		}
		length = length<<8 | int64(digit)
	}
	if length > s.data.Size()-s.offset {
		return 0, 0, ErrMalformed
	}
	return tag, length, nil
}

func (s *scanner) skip(n int64) {
	s.offset += n
	if n <= int64(s.r.Buffered()) {
		_, _ = s.r.Discard(int(n)) // buffered bytes cannot fail
		return
	}
	s.r.Reset(io.NewSectionReader(s.data, s.offset, s.data.Size()-s.offset))
}

func (s *scanner) element(depth int) (element, error) {
	if depth > maxDepth || s.elements > maxElements {
		return element{}, ErrMalformed
	}
	start := s.offset
	tag, length, err := s.header()
	if err != nil {
		return element{}, err
	}
	if tag&longTag == longTag || tag == tagEnd && length != 0 {
		return element{}, ErrMalformed
	}
	var children []element
	if tag&constructed == 0 {
		s.skip(length)
	} else {
		children, err = s.children(tag, length, depth+1)
	}
	return element{data: s.data, tag: tag, start: start, end: s.offset, children: children}, err
}

func (s *scanner) children(parent byte, length int64, depth int) (all []element, _ error) {
	holdsChunks := parent == tagOctets|constructed || parent == tagField0
	end := s.offset + length
	for length == indefinite || s.offset < end {
		child, err := s.element(depth)
		switch {
		case err != nil:
			return nil, err
		case child.tag == tagEnd && length == indefinite:
			return all, nil
		case holdsChunks && child.tag == tagOctets:
			continue
		}
		s.elements++
		all = append(all, child)
	}
	if s.offset != end {
		return nil, ErrMalformed
	}
	return all, nil
}

// chunkReader joins the primitive values inside an element. The parser has checked their nesting.
type chunkReader struct {
	*scanner
	left int64 // of the current chunk
}

// Read implements [io.Reader].
func (c *chunkReader) Read(p []byte) (int, error) {
	for c.left == 0 {
		if c.offset == c.data.Size() {
			return 0, io.EOF
		}
		tag, length, err := c.header()
		if err != nil {
			return 0, err
		}
		if tag&constructed == 0 {
			c.left = length
		}
	}
	n, err := io.ReadFull(c.r, p[:min(int64(len(p)), c.left)])
	c.left -= int64(n)
	c.offset += int64(n)
	return n, err
}
