package edi

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"maps"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/internal/window"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/segments"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/trailers"
	"github.com/fairlead-io/fairlead/sdk"
)

// Message is one message, or an X12 interchange acknowledgment (TA1).
type Message struct {
	// Start and End are the message's offsets in the output of [segments.Decode].
	Start, End int64
	Position   string
	// Header and Trailer make the message an interchange of its own.
	Header, Trailer []byte
	// Properties holds the envelope's values, such as edi.st01. Empty ones are omitted.
	Properties map[string]string
	// Problem is set if the message's own trailer is missing or wrong.
	Problem error

	group int // the number of its group in the interchange, or 0
}

// Reader reads the messages of one or more interchanges.
type Reader struct {
	// Visit, if set, is called for each segment.
	Visit func(Segment)
	// Lenient continues after a group or interchange with a wrong trailer. The caller must get the
	// verdict on their messages from a [Checker].
	Lenient bool
	// Trailers may accept wrong numbers in trailers. A message then gets a corrected one in its Trailer.
	Trailers *trailers.Policy

	onMessage func(header Segment)
	onTrailer func(level int, count string, problem error)

	scanner
	open    []envelope // the interchange, and the group if there is one
	pending *Segment   // read, but not yet handled
	// undecodable is the first error in a property. It is no reason for a Checker to reject anything.
	undecodable error
}

// envelope is an open interchange or group.
type envelope struct {
	level
	first      Segment
	control    string
	contents   int // groups or messages so far
	grouped    bool
	properties map[string]string
	// opening is the header as written. closing is a trailer with a count of 1, and closingEmpty one
	// with a count of 0.
	opening, closing, closingEmpty []byte
}

// NewReader returns a reader for interchanges in the dialect d. given overrides the character set
// that they declare, unless it is nil.
func NewReader(r io.Reader, d *Dialect, given *text.Charset) (*Reader, error) {
	r, given, err := segments.Decode(r, given)
	if err != nil {
		return nil, err
	}
	return &Reader{scanner: scanner{in: window.New(r, nil), dialect: d, given: given}}, nil
}

// Next returns the next message, or io.EOF after the last complete interchange. An error is final.
// A wrong count in a group's or interchange's trailer is an error, because messages may be missing.
func (r *Reader) Next() (*Message, error) {
	for {
		if len(r.open) == 0 {
			if err := r.openInterchange(); err != nil {
				return nil, err
			}
		}
		if m, err := r.advance(); m != nil || err != nil {
			return m, cmp.Or(r.undecodable, err)
		}
	}
}

// advance reads a message, or one envelope segment of the open interchange.
func (r *Reader) advance() (*Message, error) {
	s, err := r.read()
	if err != nil {
		return nil, err
	}
	levels, inner, inGroup := &r.dialect.levels, &r.open[len(r.open)-1], len(r.open) > 1
	switch {
	case s.Tag == inner.trailer:
		_, problem := r.checkTrailer(s, inner.level, inner.contents, inner.control)
		return nil, r.closeEnvelope(s.element(1), problem)
	case inGroup && (s.Tag == inner.header || s.Tag == levels[interchange].trailer):
		r.unread(s)
		return nil, r.closeEnvelope("", inner.errNoTrailer())
	case s.Tag == levels[group].header && (inner.grouped || inner.contents == 0):
		inner.contents, inner.grouped = inner.contents+1, true
		r.open = append(r.open, r.newEnvelope(levels[group], s, nil))
	case s.Tag == levels[message].header && (inGroup || r.dialect == EDIFACT && !inner.grouped):
		inner.contents++
		return r.readMessage(s)
	case s.Tag == "TA1" && r.dialect == X12 && !inGroup:
		m := r.newMessage(s)
		m.Trailer = inner.closingEmpty
		return m, nil
	case extendsISA(s.Tag) && r.dialect == X12 && !inGroup && inner.contents == 0 && len(inner.opening) < MaxSegmentBytes:
		inner.opening = append(inner.opening, s.raw...)
	default:
		return nil, r.errorf("unexpected %s segment inside %s; an envelope segment is missing or out of order", s.Tag, inner.header)
	}
	return nil, nil
}

// extendsISA reports whether a tag is that of an optional segment of the interchange header.
func extendsISA(tag string) bool { return tag == "ISB" || tag == "ISE" || tag == "ISX" }

func (r *Reader) closeEnvelope(count string, problem error) error {
	if problem != nil && !r.Lenient {
		return r.errorf("%w", problem)
	}
	if r.open = r.open[:len(r.open)-1]; r.onTrailer != nil {
		r.onTrailer(len(r.open), count, problem)
	}
	return nil
}

func (l level) errNoTrailer() error {
	return faultError{fmt.Errorf("%s has no %s; ask the sender for a complete copy", l.header, l.trailer), missingTrailer}
}

func (r *Reader) unread(s Segment) { r.pending = &s }

func (r *Reader) read() (Segment, error) {
	if s := r.pending; s != nil {
		r.pending = nil
		return *s, nil
	}
	s, err := r.next()
	if err == nil && r.Visit != nil {
		r.Visit(s)
	}
	return s, err
}

func (r *Reader) openInterchange() error {
	una, err := r.startInterchange()
	if err != nil {
		return err
	}
	s, err := r.read()
	if err != nil {
		return err
	}
	l := r.dialect.levels[interchange]
	if s.Tag != l.header {
		return r.errorf("expected %s, found %s; the interchange header is missing", l.header, s.Tag)
	}
	r.open = append(r.open, r.newEnvelope(l, s, una))
	return nil
}

func (l level) trailerFor(header Segment, count int) []byte {
	pieces := [][]byte{[]byte(l.trailer), []byte(strconv.Itoa(count)), header.rawElement(l.control)}
	return append(bytes.Join(pieces, []byte(header.separators.element)), header.ending()...)
}

func (r *Reader) newEnvelope(l level, header Segment, una []byte) envelope {
	e := envelope{
		level: l, first: header.clone(), control: header.element(l.control), properties: map[string]string{},
		opening: append(una, header.raw...), closing: l.trailerFor(header, 1), closingEmpty: l.trailerFor(header, 0),
	}
	r.addProperties(l, e.properties, header)
	return e
}

func (r *Reader) addProperties(l level, properties map[string]string, header Segment) {
	for _, p := range l.fields {
		value, err := header.Value(p.Field)
		if err != nil && r.undecodable == nil {
			r.undecodable = sdk.At(r.position(), err)
		}
		if value != "" {
			properties[p.name] = value
		}
	}
}

// newMessage starts a message with the segment that was just read.
func (r *Reader) newMessage(first Segment) *Message {
	m := &Message{Start: r.offset - int64(len(first.raw)), End: r.offset, Position: r.position(), Properties: make(map[string]string, 20)}
	if len(r.open) > group {
		m.group = r.open[interchange].contents
	}
	for i, e := range r.open {
		m.Header = append(m.Header, e.opening...)
		m.Trailer = append(m.Trailer, r.open[len(r.open)-1-i].closing...)
		maps.Copy(m.Properties, e.properties)
	}
	return m
}

func (r *Reader) readMessage(header Segment) (*Message, error) {
	l := r.dialect.levels[message]
	m, control := r.newMessage(header), header.element(l.control)
	r.addProperties(l, m.Properties, header)
	if r.onMessage != nil {
		r.onMessage(header)
	}
	header = header.clone()
	for segments := 2; ; segments++ {
		s, err := r.read()
		if err != nil {
			return nil, err
		}
		if s.Tag != l.trailer && r.dialect.isEnvelope(s.Tag) {
			r.unread(s)
			m.Problem = l.errNoTrailer()
			return m, nil
		}
		if m.End = r.offset; s.Tag == l.trailer {
			var mismatch string
			mismatch, m.Problem = r.checkTrailer(s, l, segments, control)
			if mismatch != "" && m.Problem == nil {
				m.End -= int64(len(s.raw))
				m.Trailer = append(l.trailerFor(header, segments), m.Trailer...)
				m.Properties[trailers.Property] = mismatch
			}
			return m, nil
		}
	}
}

func (d *Dialect) isEnvelope(tag string) bool {
	for i := range d.levels {
		if tag == d.levels[i].header || tag == d.levels[i].trailer {
			return true
		}
	}
	return false
}

// checkTrailer describes a wrong number in a trailer. The error is nil if r.Trailers accepts it.
func (r *Reader) checkTrailer(s Segment, l level, count int, control string) (mismatch string, _ error) {
	var f fault
	switch stated, err := strconv.Atoi(s.element(1)); {
	case err != nil || stated != count:
		f = wrongCount
		mismatch = fmt.Sprintf("%s has the count %.20q, but the actual count is %d", l.trailer, s.element(1), count)
	case strings.TrimLeft(s.element(2), "0") != strings.TrimLeft(control, "0"):
		f = wrongControl
		mismatch = fmt.Sprintf("%s has the control number %.20q, but %s has %.20q", l.trailer, s.element(2), l.header, control)
	default:
		return "", nil
	}
	if err := r.Trailers.Check(mismatch); err != nil {
		return mismatch, faultError{err, f}
	}
	return mismatch, nil
}
