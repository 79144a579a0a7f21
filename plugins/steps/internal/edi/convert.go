package edi

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/segments"
	"github.com/fairlead-io/fairlead/sdk"
)

// The first versions with a repetition separator, in ISA12 and UNB1_2.
const (
	x12Repeats     = "00402"
	edifactRepeats = "4"
)

// unconvertible segments change the syntax of the input after them.
var unconvertible = []string{"UNO", "ISX"}

// converter passes the segments that a Reader visits to an encoder. The Reader checks their order.
type converter struct {
	reader     *Reader
	encoder    *segments.Encoder
	options    segments.ReadOptions
	extensions []segments.Raw // of the current ISA
	syntax     *segments.Syntax
	separators segments.Separators // those of syntax, in UTF-8
	inMessage  bool
}

func (d *Dialect) hasSeveral(content io.Reader, given *text.Charset) bool {
	r, err := NewReader(content, d, given)
	if err != nil {
		return false
	}
	r.Lenient = true
	if _, err := r.Next(); err != nil {
		return false
	}
	_, err = r.Next()
	return err == nil
}

func (d *Dialect) convert(content io.Reader, o segments.ReadOptions, e *segments.Encoder) error {
	r, err := NewReader(content, d, o.Charset)
	if err != nil {
		return err
	}
	c := &converter{reader: r, encoder: e, options: o}
	r.Trailers = o.Trailers
	var failed error
	r.Visit = func(s Segment) {
		if failed == nil {
			failed = sdk.At(r.position(), c.visit(s))
		}
	}
	for {
		m, err := r.Next()
		switch {
		case failed != nil:
			return failed
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case m.Problem != nil:
			return sdk.At(m.Position, m.Problem)
		}
		c.inMessage = false
		if err := e.End(); err != nil {
			return err
		}
	}
}

func (c *converter) visit(s Segment) error {
	d := c.reader.dialect
	switch {
	case slices.Contains(unconvertible, s.Tag):
		return fmt.Errorf("%s segments cannot be converted; route this message to a port without convert", s.Tag)
	case len(s.rawElement(0)) > len(s.Tag):
		return fmt.Errorf("the tag %s has components; ask the sender not to use explicit nesting", s.Tag)
	case len(c.reader.open) == 0:
		c.syntax = c.newSyntax(s)
		c.extensions = nil
	case d == X12 && extendsISA(s.Tag):
		return c.addExtension(s)
	case c.inMessage && d.isEnvelope(s.Tag):
	case c.inMessage && d == X12 && binaryElements[s.Tag] > 0:
		return c.binarySegment(s)
	case c.inMessage:
		return c.encoder.Segment(c.raw(s))
	case s.Tag == d.levels[message].header:
		c.inMessage = true
		return c.encoder.Begin(c.separators, append(c.headers(), c.raw(s)))
	case s.Tag == "TA1":
		if err := c.encoder.Begin(c.separators, c.headers()); err != nil {
			return err
		}
		return c.encoder.Segment(c.raw(s))
	}
	return nil
}

func (c *converter) addExtension(s Segment) error {
	repeats := slices.ContainsFunc(c.extensions, func(e segments.Raw) bool { return e.Tag == s.Tag })
	if c.inMessage || repeats {
		return fmt.Errorf("%s may appear only once, after ISA; ask the sender for a corrected copy", s.Tag)
	}
	c.extensions = append(c.extensions, c.raw(s.clone()))
	return nil
}

func (c *converter) headers() (all []segments.Raw) {
	for _, e := range c.reader.open {
		all = append(all, c.raw(e.first))
	}
	if c.reader.dialect == X12 {
		all[interchange].Elements = c.isaValues(c.reader.open[interchange].first)
	}
	return slices.Insert(all, group, c.extensions...)
}

// isaValues returns ISA's elements without padding, and without those that declare separators.
func (c *converter) isaValues(isa Segment) (b []byte) {
	for n := 1; n < isaComponent; n++ {
		if n != isaRepetition || c.syntax.Separators[segments.Repetition] == "" {
			b = append(b, isa.written(n)...)
		}
		b = append(b, isa.separators.element...)
	}
	return b
}

func (c *converter) raw(s Segment) segments.Raw {
	elements := bytes.TrimPrefix(s.body[len(s.Tag):], []byte(s.separators.element))
	return segments.Raw{Tag: s.Tag, Elements: elements, Syntax: c.syntax}
}

func (c *converter) newSyntax(header Segment) *segments.Syntax {
	p := header.separators
	all := segments.Separators{
		segments.Element: p.element, segments.Component: p.component, segments.Terminator: string(header.shortEnding()),
		segments.Repetition: repetitionOf(header), segments.Decimal: p.decimal,
	}
	if p.release != 0 {
		all[segments.Escape] = string([]byte{p.release})
	}
	declaration := declarationOf(header)
	c.separators = segments.Separators{}
	for _, name := range all.Names() {
		c.separators[name] = c.decodeSeparator(declaration, all[name])
	}
	decode := func(raw []byte) (string, error) {
		b := p.unescape(raw)
		if !segments.IsASCII(b) {
			c.encoder.Charsets.Observe(declaration, b, header.decoder.Charset)
		}
		decoded, err := header.decoder.Decode(b)
		if err = cmp.Or(declaration.CheckShifts(b, c.reader.given), err); err != nil {
			return "", fmt.Errorf("cannot be decoded: %w", err)
		}
		return decoded, nil
	}
	return &segments.Syntax{Separators: all, Index: p.index, Text: decode}
}

// decodeSeparator needs no declaration, because a separator is a byte and not text. In ISO 8859-1,
// every byte is the character with its own code.
func (c *converter) decodeSeparator(d segments.Declaration, raw string) string {
	charset := text.UTF8
	if !utf8.ValidString(raw) {
		charset, _ = text.Lookup("iso-8859-1")
	}
	charset = cmp.Or(c.reader.given, charset)
	c.encoder.Charsets.Observe(d, []byte(raw), charset)
	decoded, err := d.Decoder(charset.Unchecked()).Decode([]byte(raw))
	if err != nil {
		return string(rune(raw[0])) + raw[1:]
	}
	return decoded
}

// repetitionOf returns an interchange's repetition separator, or "".
func repetitionOf(header Segment) (separator string) {
	switch {
	case header.Tag == "ISA" && header.element(isaVersion) >= x12Repeats:
		separator = header.written(isaRepetition)
	case header.Tag == "UNB" && header.rawValue(Field{element: 1, component: 2}) >= edifactRepeats:
		separator = header.separators.repetition
	}
	// Senders of later X12 versions still write the U of earlier ones.
	if separator == "" || isAlphanumeric(separator[0]) || separator == header.separators.component {
		return ""
	}
	return separator
}

// standardLevels returns the levels with the minimum widths of their control numbers.
func (d *Dialect) standardLevels(digits [3]int) (levels [3]segments.Level) {
	for i, l := range d.levels {
		levels[i] = segments.Level{Header: l.header, Trailer: l.trailer, Control: l.control, RepeatsControl: true, Digits: digits[i]}
	}
	return levels
}
