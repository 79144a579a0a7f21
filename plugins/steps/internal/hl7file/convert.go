package hl7file

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/declared"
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

func hasSeveral(content io.Reader) bool {
	r, err := NewReader(content)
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
	r, err := NewReader(content)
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
		if segment, err := m.convert(r.envelope, o.IsUTF8, e); err != nil {
			return sdk.At(fmt.Sprintf("message %d, segment %d", n, segment), err)
		}
	}
}

// convert returns the number of the segment at which it has stopped.
func (m *Message) convert(batch envelope, isUTF8 bool, e *segments.Encoder) (number int, _ error) {
	var headers []segments.Raw
	for _, line := range [][]byte{batch.fileHeader, batch.batchHeader} {
		if len(line) <= len("BHS|") {
			continue
		}
		// A batch header declares its own separators as MSH does, but no character set.
		h := newMessage("", append([]byte("MSH"), line[3:]...))
		h.charset = m.charset
		h.charsetName = m.charsetName
		header, _, err := h.decode(string(line[:3]), isUTF8, e.Charsets)
		if err != nil {
			return 1, fmt.Errorf("read %s: %w", line[:3], err)
		}
		headers = append(headers, header)
	}
	msh, body, err := m.decode("MSH", isUTF8, e.Charsets)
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
func (m *Message) decode(tag string, isUTF8 bool, found segments.Charsets) (header segments.Raw, body string, err error) {
	if m.Problem != nil {
		return header, "", m.Problem
	}
	// With alternate character sets, the field as a whole is unknown.
	field := declarationOf(m.header.Field(charsetField))
	var content string
	switch {
	case isUTF8:
		content = string(m.Content)
	case field.IsUnknown() && !declared.IsPlainUTF8(m.Content):
		err = declared.ErrCharset
	default:
		content, err = declared.DecodeStrictly(m.Content, m.charset)
	}
	if err != nil {
		return header, "", fmt.Errorf("the message %w", err)
	}
	found.Observe(declarationOf(m.charsetName), m.Content, content)
	first, body, _ := strings.Cut(content, "\r")
	fields := m.header[1] + strings.TrimPrefix(first, "MSH"+m.header[1]+m.header[2])
	return segments.Raw{Tag: tag, Elements: []byte(fields), Syntax: m.syntax(found)}, body, nil
}

func (m *Message) syntax(found segments.Charsets) *segments.Syntax {
	all := segments.Separators{segments.Element: m.header[1]}
	for i, name := range delimiterNames {
		all[name] = m.delimiter(i)
	}
	// Hexadecimal escapes are written back as text, so they may be the only sign of the character set.
	isUndetermined := m.charsetName == "" && segments.IsASCII(m.Content)
	resolve := func(code string) string {
		resolved := m.resolveOrMark(code)
		if digits, ok := strings.CutPrefix(code, "X"); ok && isUndetermined && resolved != "" {
			raw, _ := hex.DecodeString(digits) // it was resolved
			found.Observe(declarationOf(""), raw, resolved)
		}
		return resolved
	}
	return &segments.Syntax{
		Separators: all,
		Index:      func(b []byte, separator string) int { return bytes.IndexByte(b, separator[0]) },
		Text:       func(b []byte) (string, error) { return m.unescape(string(b), resolve), nil },
	}
}

func (m *Message) resolveOrMark(code string) string {
	if formatCode.MatchString(code) {
		return formatMark + code + formatMark
	}
	return m.resolve(code)
}
