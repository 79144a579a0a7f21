package hl7file

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/internal/hl7"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/segments"
)

const propertyPrefix = "hl7."

// charsets maps the values of MSH-18 to character sets.
var charsets = map[string]string{
	"UNICODE UTF-8": "utf-8", "UNICODE": "utf-8", "UTF-8": "utf-8", "ASCII": "ascii",
	"8859/1": "iso-8859-1", "8859/2": "iso-8859-2", "8859/3": "iso-8859-3", "8859/4": "iso-8859-4", "8859/5": "iso-8859-5",
	"8859/6": "iso-8859-6", "8859/7": "iso-8859-7", "8859/8": "iso-8859-8", "8859/9": "iso-8859-9", "8859/15": "iso-8859-15",
	"GB 18030-2000": "gb18030", "BIG-5": "big5", "KS X 1001": "euc-kr",
}

func declarationOf(name string) segments.Declaration {
	return segments.Declare("hl7", strings.TrimSpace(name), charsets)
}

// Message is one HL7 message.
type Message struct {
	Position string
	// Content has a carriage return after each segment.
	Content []byte
	// Problem is set if the message cannot be used.
	Problem error

	header      hl7.Header
	given       *text.Charset        // from [segments.Decode]
	declaration segments.Declaration // the first repetition of MSH-18
	decoder     *text.Decoder
}

func newMessage(position string, content []byte, given *text.Charset) *Message {
	m := &Message{Position: position, Content: append(hl7.Normalize(content), '\r'), given: given}
	if m.header, m.Problem = hl7.ParseHeader(m.Content); m.Problem != nil {
		return m
	}
	m.declaration = declarationOf(piece(m.header.Field(charsetField), m.delimiter(repetition), 1))
	m.decoder = m.declaration.Decoder(given)
	if bytes.Contains(m.Content[1:], []byte("MSH"+m.header[1]+m.header[2]+m.header[1])) {
		m.Problem = errors.New("another MSH starts in the middle of a segment; the message is truncated, or files were joined without a line break")
	}
	return m
}

// PropertyNames lists the properties of a message.
func PropertyNames() []string { return hl7.PropertyNames(propertyPrefix) }

// Properties returns the header's values, or nil if the header is invalid.
func (m *Message) Properties() (all map[string]string, err error) {
	if m.header == nil {
		return nil, nil
	}
	all = m.header.Properties(propertyPrefix, func(raw string) string {
		value, invalid := m.decoder.Decode([]byte(raw))
		if invalid != nil {
			err = fmt.Errorf("MSH: %w", invalid)
		}
		return value
	})
	return all, err
}
