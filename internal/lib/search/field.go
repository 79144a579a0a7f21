package search

import (
	"bytes"
	"hash/crc32"
	"slices"
	"strings"
	"unicode/utf8"
)

// Kind says how a field can match.
type Kind int

const (
	// Text matches in any part. An ID in it matches only from its start, with at least MinIDPrefix characters.
	Text Kind = iota
	// Verbatim matches in any part, even within an ID.
	Verbatim
	// Whole matches only a term that is the whole value, and never if that is a number.
	Whole
)

// MinIDPrefix is the length of the shortest prefix that finds an ID.
const MinIDPrefix = 8

// Field is a searchable value.
type Field struct {
	Name, Value string
	Kind        Kind
}

// Folded text has neither control characters nor uppercase letters, so an encoded ID or digest can use them.
const (
	idDigits    = 0x10 // for 0 to 9
	idDash      = 0x1a
	idStart     = 0x1b
	digestStart = 0x1c
)

// idShapes are the forms of random IDs: a UUID, and a date and time with a random suffix. In a shape, d stands for
// a digit, x for a hexadecimal one and a for a letter or digit.
var idShapes = []string{"xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx", "dddddddd-dddddd-aaaaaaaaaaaa"}

// idHead is the position of the first dash in every shape.
const idHead = 8

// Append appends the field's encoded form, which has no bytes below 0x10.
func (f Field) Append(b []byte) []byte {
	start := len(b)
	b = appendFolded(b, f.Value)
	switch f.Kind {
	case Text:
		return encodeIDs(b, start)
	case Whole:
		if whole := wholeOf(string(b[start:])); whole != "" {
			return appendDigest(b[:start], whole)
		}
		return b[:start]
	default:
		return b
	}
}

// IDNeedle returns the needle for the IDs that start with a prefix of any length.
func IDNeedle(prefix string) string {
	b := appendFolded(nil, prefix)
	return string(encodeID(b, 0, len(b)))
}

// needlesOf returns the forms in which folded text can occur in fields of the kinds Verbatim and Text.
func needlesOf(text string) []string {
	encoded := encodeIDs([]byte(text), 0)
	needles := []string{text, string(encoded)}
	for i := 0; i+MinIDPrefix <= len(encoded); i++ {
		if rest := encoded[i:]; slices.ContainsFunc(idShapes, func(shape string) bool { return fits(rest, shape) }) {
			needles = append(needles, string(encodeID(encoded, i, len(encoded))))
			break
		}
	}
	return slices.Compact(needles)
}

// encodeIDs encodes the complete IDs in the folded text b[start:].
func encodeIDs(b []byte, start int) []byte {
	for ; start+idHead < len(b); start++ {
		skip := bytes.IndexByte(b[start+idHead:], '-')
		if skip < 0 {
			break
		}
		start += skip
		for _, shape := range idShapes {
			if end := start + len(shape); end <= len(b) && fits(b[start:end], shape) {
				b, start = encodeID(b, start, end), end
				break
			}
		}
	}
	return b
}

// fits reports whether text is an ID of the given shape, or the start of one.
func fits(text []byte, shape string) bool {
	if len(text) > len(shape) {
		return false
	}
	for i, c := range text {
		digit := c-'0' <= 9
		var ok bool
		switch shape[i] {
		case 'd':
			ok = digit
		case 'x':
			ok = digit || c-'a' <= 'f'-'a'
		case 'a':
			ok = digit || c-'a' <= 'z'-'a'
		default:
			ok = c == shape[i]
		}
		if !ok {
			return false
		}
	}
	return true
}

// encodeID encodes b[start:end], which makes b one byte longer.
func encodeID(b []byte, start, end int) []byte {
	for i, c := range b[start:end] {
		switch {
		case c-'0' <= 9:
			b[start+i] = idDigits + c - '0'
		case c-'a' <= 'z'-'a':
			b[start+i] = c - 'a' + 'A'
		case c == '-':
			b[start+i] = idDash
		}
	}
	return slices.Insert(b, start, idStart)
}

// wholeOf returns folded text without the brackets of a mail's ID or the quotes of an ETag, or "" for a number.
func wholeOf(text string) string {
	text = strings.Trim(text, `<>" `)
	if !strings.ContainsFunc(text, func(r rune) bool { return r < '0' || r > '9' }) {
		return ""
	}
	return text
}

// appendDigest appends a short form of a whole value. Values that share it only cost an index a needless lookup.
func appendDigest(b []byte, whole string) []byte {
	b = append(b, digestStart)
	for sum, i := crc32.ChecksumIEEE([]byte(whole)), 0; i < 8; sum, i = sum>>4, i+1 {
		b = append(b, 'A'+byte(sum&0xf))
	}
	return b
}

func fold(text string) string { return string(appendFolded(nil, text)) }

// appendFolded appends text in lowercase and as valid UTF-8, with spaces for control characters.
func appendFolded(b []byte, text string) []byte {
	start := len(b)
	b = append(b, text...)
	ascii := true
	for i, c := range b[start:] {
		switch {
		case c-'A' <= 'Z'-'A':
			b[start+i] = c + 'a' - 'A'
		case c < ' ':
			b[start+i] = ' '
		case c >= utf8.RuneSelf:
			ascii = false
		}
	}
	if ascii {
		return b
	}
	return append(b[:start], bytes.ToLower(b[start:])...)
}
