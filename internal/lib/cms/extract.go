package cms

import (
	"errors"
	"io"
)

// ErrNotSigned is returned by [ExtractSigned] for another kind of message.
var ErrNotSigned = errors.New("the S/MIME content is encrypted or compressed")

// ExtractSigned returns the unverified content of a signed message, or nil if it has only signatures or
// certificates. Unlike [Parse], it checks only the path to the content, and ignores damage elsewhere.
func ExtractSigned(data *io.SectionReader) (io.Reader, error) {
	w := &walker{scanner: newScanner(data)}
	w.enter(tagSequence) // ContentInfo
	if contentType := w.take(tagOID); w.err == nil && contentType.oid() != oidSigned {
		return nil, ErrNotSigned
	}
	w.enter(tagField0)
	w.enter(tagSequence)        // SignedData
	w.take(tagInteger)          // version
	w.take(tagSet)              // digest algorithms
	end := w.enter(tagSequence) // EncapsulatedContentInfo
	w.take(tagOID)              // content type
	if w.atEnd(end) {
		return nil, w.err
	}
	w.enter(tagField0)
	start := w.offset
	w.skipOctets(0)
	if w.err != nil {
		return nil, w.err
	}
	return element{data: data, start: start, end: w.offset}.open(), nil
}

// walker follows one path through BER. It stops at the first error.
type walker struct {
	*scanner
	err error
}

func (w *walker) require(ok bool) {
	if !ok && w.err == nil {
		w.err = ErrMalformed
	}
}

// next reads a header. end is the offset after the value, or indefinite.
func (w *walker) next() (tag byte, end int64) {
	var length int64
	if w.err == nil {
		tag, length, w.err = w.header()
	}
	if length == indefinite {
		return tag, indefinite
	}
	return tag, w.offset + length
}

func (w *walker) enter(want byte) (end int64) {
	tag, end := w.next()
	w.require(tag == want)
	return end
}

// take skips an element, and returns its position.
func (w *walker) take(tag byte) element {
	start := w.offset
	w.skipTo(w.enter(tag), 0)
	return element{data: w.data, tag: tag, start: start, end: w.offset}
}

// atEnd reports whether an element has no more children. It consumes the terminator, if any.
func (w *walker) atEnd(end int64) bool {
	if w.err != nil {
		return true
	}
	if end != indefinite {
		w.require(w.offset <= end)
		return w.offset >= end
	}
	if next, _ := w.r.Peek(2); string(next) != "\x00\x00" {
		return false
	}
	w.skip(2)
	return true
}

func (w *walker) skipTo(end int64, depth int) {
	if end != indefinite {
		w.skip(end - w.offset)
		return
	}
	w.require(depth <= maxDepth)
	for !w.atEnd(end) {
		_, child := w.next()
		w.skipTo(child, depth+1)
	}
}

// skipOctets checks an octet string, which may be split into nested chunks.
func (w *walker) skipOctets(depth int) {
	tag, end := w.next()
	if tag == tagOctets {
		w.skipTo(end, depth)
		return
	}
	w.require(tag == tagOctets|constructed && depth <= maxDepth)
	for !w.atEnd(end) {
		w.skipOctets(depth + 1)
	}
}
