package csvfile

import (
	"bytes"
	"io"
	"unicode/utf8"
)

// fieldState is a position in CSV text.
type fieldState uint8

const (
	atLineStart fieldState = iota
	afterDelimiter
	inPlainField
	inQuotedField
	afterQuote // which ends the field, unless it is doubled or stray
)

// spaceRemover removes the spaces after delimiters. Unlike TrimLeadingSpace in encoding/csv, it keeps
// tabs, and also applies to the raw records that split passes on.
type spaceRemover struct {
	source        io.Reader
	delimiter     byte
	literalQuotes bool
	state         fieldState
}

func (s Settings) newSpaceRemover(source io.Reader, delimiter rune) *spaceRemover {
	return &spaceRemover{source: source, delimiter: byte(delimiter), literalQuotes: s.LiteralQuotes}
}

// keeps advances by one byte, and reports whether that stays in the text.
func (r *spaceRemover) keeps(b byte) bool {
	switch {
	case r.state == inQuotedField:
		if b == '"' {
			r.state = afterQuote
		}
	case b == r.delimiter:
		r.state = afterDelimiter
	case b == '\n':
		r.state = atLineStart
	case r.state == afterQuote:
		if b != '\r' {
			r.state = inQuotedField
		}
	case b == ' ' && r.state == afterDelimiter:
		return false
	case b == '"' && r.state != inPlainField && !r.literalQuotes:
		r.state = inQuotedField
	default:
		r.state = inPlainField
	}
	return true
}

func (r *spaceRemover) Read(p []byte) (kept int, err error) {
	for n := len(p); n > 0 && kept == 0 && err == nil; {
		n, err = r.source.Read(p)
		for _, b := range p[:n] {
			if r.keeps(b) {
				p[kept] = b
				kept++
			}
		}
	}
	return kept, err
}

// hasSpacedHeader reports whether a space follows each delimiter in the header. A name does not start
// with a space, so the sender writes it as part of the delimiter. Quoted and empty names may lack it.
func (s sample) hasSpacedHeader(delimiter rune) bool {
	if !s.settings.SkipDelimiterSpaces || !s.settings.startsWithHeader() || delimiter >= utf8.RuneSelf {
		return false
	}
	r := s.settings.newSpaceRemover(nil, delimiter)
	header := bytes.TrimLeft(s.data, " \t\r\n"+string(delimiter))
	spaced := false
	for i, b := range header {
		startsName := r.state == afterDelimiter && header[i-1] == r.delimiter
		switch kept := r.keeps(b); {
		case !kept:
			spaced = true
		case r.state == atLineStart:
			return spaced
		case startsName && r.state == inPlainField && b != '\r':
			return false
		}
	}
	return spaced
}
