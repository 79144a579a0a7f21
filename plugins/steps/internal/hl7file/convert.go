package hl7file

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/segments"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/trailers"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// formatMark replaces the escape character around formatting, such as \H\, which has no text of
	// its own. Writing can then tell it from text with backslashes.
	formatMark  = "␛"
	formatCodes = `H|N|\.(?:fi|nf|ce)|\.(?:sp|sk|in|ti) ?[+-]?\d*|[CM][[:xdigit:]]{4,6}|Z[[:alnum:]]+`
)

var formatCode = regexp.MustCompile(`^(?:` + formatCodes + `)$`)

// delimiterNames has the names of the characters in MSH-2.
var delimiterNames = []string{
	component: segments.Component, repetition: segments.Repetition, escape: segments.Escape,
	subcomponent: segments.Subcomponent, truncation: segments.Truncation,
}

func hasSeveral(content io.Reader, given *text.Charset) bool {
	r, err := NewReader(content, given)
	if err != nil {
		return false
	}
	r.Trailers = &trailers.Policy{Accept: true}
	if _, err := r.Next(); err != nil {
		return false
	}
	_, err = r.Next()
	return err == nil
}

func convert(content io.Reader, o segments.ReadOptions, e *segments.Encoder) error {
	r, err := NewReader(content, o.Charset)
	if err != nil {
		return err
	}
	r.Trailers = o.Trailers
	for n := 1; ; n++ {
		m, err := r.Next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if segment, err := m.convert(r.envelope, e); err != nil {
			return sdk.At(fmt.Sprintf("message %d, segment %d", n, segment), err)
		}
	}
}

// convert returns the number of the segment at which it has stopped.
func (m *Message) convert(batch envelope, e *segments.Encoder) (number int, _ error) {
	if m.Problem != nil {
		return 1, m.Problem
	}
	var headers []segments.Raw
	for _, line := range [][]byte{batch.fileHeader, batch.batchHeader} {
		if len(line) <= len("BHS|") {
			continue
		}
		// A batch header declares its own separators as MSH does, but no character set.
		h := newMessage("", append([]byte("MSH"), line[3:]...), m.given)
		h.declaration, h.decoder = m.declaration, m.decoder
		header, _, err := h.decode(string(line[:3]), e.Charsets)
		if err != nil {
			return 1, fmt.Errorf("read %s: %w", line[:3], err)
		}
		headers = append(headers, header)
	}
	msh, body, err := m.decode("MSH", e.Charsets)
	if err != nil {
		return 1, err
	}
	if err := e.Begin(msh.Syntax.Separators, append(headers, msh)); err != nil {
		return 1, err
	}
	number = 1
	for line := range strings.SplitSeq(body, "\r") {
		if line = strings.TrimLeft(line, blank); line == "" {
			continue
		}
		number++
		if hasSegmentAfterLF(line, m.header[1]) {
			return number, errMixedEndings
		}
		tag, fields, _ := strings.Cut(line, m.header[1])
		if err := e.Segment(segments.Raw{Tag: tag, Elements: []byte(fields), Syntax: msh.Syntax}); err != nil {
			return number, err
		}
	}
	return number, e.End()
}

var (
	tagAfterLF      = regexp.MustCompile(`\n[ \t]*[A-Z][A-Z0-9]{2}$`)
	errMixedEndings = errors.New("a lone LF is followed by what may be another segment or more text; " +
		`ask the sender to end all segments with CR, and to write line breaks in text as \.br\`)
)

func hasSegmentAfterLF(line, separator string) bool {
	for field := range strings.SplitAfterSeq(line, separator) {
		if text, ok := strings.CutSuffix(field, separator); ok && tagAfterLF.MatchString(text) {
			return true
		}
	}
	return false
}

// decode returns the first segment without the fields that declare separators, and the others.
func (m *Message) decode(tag string, found segments.Charsets) (header segments.Raw, body string, err error) {
	if m.Problem != nil {
		return header, "", m.Problem
	}
	// With alternate character sets, the field as a whole is unknown.
	field := declarationOf(m.header.Field(charsetField))
	content, err := m.decoder.Decode(m.Content)
	if err = cmp.Or(field.CheckShifts(m.Content, m.given), err); err != nil {
		return header, "", err
	}
	found.Observe(m.declaration, m.Content, m.decoder.Charset)
	first, body, _ := strings.Cut(content, "\r")
	fields := m.header[1] + strings.TrimPrefix(first, "MSH"+m.header[1]+m.header[2])
	return segments.Raw{Tag: tag, Elements: []byte(fields), Syntax: m.syntax()}, body, nil
}

func (m *Message) syntax() *segments.Syntax {
	all := segments.Separators{segments.Element: m.header[1]}
	for i, name := range delimiterNames {
		all[name] = m.delimiter(i)
	}
	return &segments.Syntax{
		Separators: all,
		Index:      func(b []byte, separator string) int { return bytes.IndexByte(b, separator[0]) },
		Text: func(b []byte) (string, error) {
			value, err := m.unescape(string(b), m.resolveOrMark)
			if err != nil {
				return "", fmt.Errorf("has an escape that cannot be decoded: %w", err)
			}
			return value, nil
		},
	}
}

func (m *Message) resolveOrMark(code string) (string, error) {
	if formatCode.MatchString(code) {
		return formatMark + code + formatMark, nil
	}
	return m.resolve(code)
}
