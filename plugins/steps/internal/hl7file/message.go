package hl7file

import (
	"bytes"
	"errors"
	"strings"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/korean"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/traditionalchinese"

	"github.com/fairlead-io/fairlead/plugins/internal/hl7"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/declared"
)

const propertyPrefix = "hl7."

// charsets maps the values of MSH-18 to character sets. The others are read as UTF-8 or ISO 8859-1.
var charsets = map[string]encoding.Encoding{
	"8859/2": charmap.ISO8859_2, "8859/3": charmap.ISO8859_3, "8859/4": charmap.ISO8859_4, "8859/5": charmap.ISO8859_5,
	"8859/6": charmap.ISO8859_6, "8859/7": charmap.ISO8859_7, "8859/8": charmap.ISO8859_8, "8859/9": charmap.ISO8859_9,
	"8859/15": charmap.ISO8859_15, "GB 18030-2000": simplifiedchinese.GB18030, "BIG-5": traditionalchinese.Big5, "KS X 1001": korean.EUCKR,
}

// Message is one HL7 message.
type Message struct {
	Position string
	// Content has a carriage return after each segment.
	Content []byte
	// Problem is set if the message cannot be used.
	Problem error

	header      hl7.Header
	charset     encoding.Encoding
	charsetName string // the first repetition of MSH-18
	decoded     string // Content in UTF-8, once it is needed
}

func newMessage(position string, content []byte) *Message {
	m := &Message{Position: position, Content: append(hl7.Normalize(content), '\r')}
	if m.header, m.Problem = hl7.ParseHeader(m.Content); m.Problem != nil {
		return m
	}
	m.charsetName = strings.TrimSpace(piece(m.header.Field(charsetField), m.delimiter(repetition), 1))
	m.charset = charsets[m.charsetName]
	if bytes.Contains(m.Content[1:], []byte("MSH"+m.header[1]+m.header[2]+m.header[1])) {
		m.Problem = errors.New("another MSH starts in the middle of a segment; the message is truncated, or files were joined without a line break")
	}
	return m
}

// PropertyNames lists the properties of a message.
func PropertyNames() []string { return hl7.PropertyNames(propertyPrefix) }

// Properties returns the header's values, or nil if the header is invalid.
func (m *Message) Properties() map[string]string {
	if m.header == nil {
		return nil
	}
	return m.header.Properties(propertyPrefix, func(value string) string { return declared.Decode([]byte(value), m.charset) })
}
