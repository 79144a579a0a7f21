package hl7file

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/plugins/internal/hl7"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/segments"
)

// The envelope levels, from the outside in.
const (
	fileLevel = iota
	batchLevel
	messageLevel
)

// Fields of MSH.
const (
	timeField    = 7
	typeField    = 9
	controlField = 10
	charsetField = 18
)

// Standard describes HL7 v2 for conversions.
var Standard = &segments.Standard{
	Extension: ".hl7", ContentType: hl7.ContentType, ElementFormat: "%s_%d",
	Type:                segments.Components,
	AllowsEmptySegments: true,
	Levels: [3]segments.Level{
		{Header: "FHS", Trailer: "FTS", Control: 11, Implicit: 1},
		{Header: "BHS", Trailer: "BTS", Control: 11, Implicit: 1},
		{Header: "MSH", Control: controlField, Implicit: 1},
	},
	Separators: segments.Separators{
		segments.Element: "|", segments.Component: "^", segments.Repetition: "~", segments.Escape: `\`,
		segments.Subcomponent: "&", segments.Truncation: "", segments.Terminator: "\r",
	},
	HasSeveral: hasSeveral,
	Read:       convert,
	Prepare:    prepare,
}

func prepare(m *segments.Message, now time.Time) (style segments.Style, _ error) {
	if err := m.Require(messageLevel, segments.At(typeField), segments.At(controlField)); err != nil {
		return style, err
	}
	field := m.Separators[segments.Element]
	var delimiters string
	for _, name := range delimiterNames {
		delimiters += m.Separators[name]
	}
	endsLine := strings.Trim(m.Separators[segments.Terminator], "\r\n") == ""
	if !endsLine || !hl7.DeclaresSeparators([]byte("MSH"+field+delimiters+field)) {
		return style, errors.New("HL7 requires distinct punctuation characters as separators, and a line break after a segment; correct separators")
	}
	if m.Headers[fileLevel] != nil { // FTS counts batches
		m.Headers[batchLevel] = cmp.Or(m.Headers[batchLevel], &segments.Segment{Tag: "BHS"})
	}
	for _, h := range m.Headers {
		if h == nil {
			continue
		}
		if err := cmp.Or(m.Declare(h, 1, field), m.Declare(h, 2, delimiters)); err != nil {
			return style, err
		}
	}
	msh := m.Headers[messageLevel]
	msh.Default(segments.At(timeField), now.Format("20060102150405-0700"))
	return segments.Style{Declaration: declarationOf(msh.Value(segments.At(charsetField))), Escape: newEscaper(m.Separators).escape}, nil
}

// escaper writes text with escape sequences.
type escaper struct {
	mark       string
	separators string
	codes      map[rune]string
}

func newEscaper(all segments.Separators) escaper {
	e := escaper{mark: all[segments.Escape], separators: all[segments.Element]}
	e.codes = map[rune]string{rune(e.separators[0]): "F"}
	for code, i := range escapedDelimiters {
		if delimiter := all[delimiterNames[i]]; delimiter != "" {
			e.codes[rune(delimiter[0])] = code
			e.separators += delimiter
		}
	}
	if !strings.Contains(e.separators, ".") {
		e.codes['\n'] = ".br"
	}
	return e
}

var markedFormat = regexp.MustCompile(formatMark + `(` + formatCodes + `)` + formatMark)

func (e escaper) escape(value string) (string, error) {
	var b strings.Builder
	done := 0
	for _, match := range markedFormat.FindAllStringSubmatchIndex(value, -1) {
		if code := value[match[2]:match[3]]; !strings.ContainsAny(code, e.separators) {
			e.writeText(&b, value[done:match[0]])
			b.WriteString(e.mark + code + e.mark)
			done = match[1]
		}
	}
	e.writeText(&b, value[done:])
	return b.String(), nil
}

func (e escaper) writeText(b *strings.Builder, value string) {
	for _, c := range value {
		switch code := e.codes[c]; {
		case code != "":
			b.WriteString(e.mark + code + e.mark)
		case c < ' ' && c != '\t': // these end segments and MLLP frames
			fmt.Fprintf(b, "%sX%02X%[1]s", e.mark, c)
		default:
			b.WriteRune(c)
		}
	}
}
