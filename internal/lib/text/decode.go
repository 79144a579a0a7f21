package text

import (
	"bytes"
	"encoding/binary"
	"errors"
	"unicode/utf16"
	"unicode/utf8"

	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/transform"
)

// decoder appends the UTF-8 form of src[:n] to dst. It stops before an incomplete character at the
// end of src, or before an invalid one, in which case valid is false.
type decoder func(dst, src []byte) (out []byte, n int, valid bool)

func (c *Charset) newDecoder() decoder {
	switch {
	case c.table != nil:
		return c.table().decode
	case c.multibyte != nil:
		return c.newMultibyteDecoder()
	case c.unit == 1:
		return decodeUTF8
	}
	return c.decodeWide
}

func (t *table) decode(dst, src []byte) ([]byte, int, bool) {
	for i, b := range src {
		r := t.runes[b]
		if r == undefined {
			return dst, i, false
		}
		dst = utf8.AppendRune(dst, r)
	}
	return dst, len(src), true
}

func decodeUTF8(dst, src []byte) ([]byte, int, bool) {
	n := wholeRunes(src)
	if utf8.Valid(src[:n]) {
		return append(dst, src[:n]...), n, true
	}
	for n = 0; ; {
		r, size := utf8.DecodeRune(src[n:])
		if r == utf8.RuneError && size <= 1 {
			return append(dst, src[:n]...), n, false
		}
		n += size
	}
}

// wholeRunes returns the length of b without an incomplete UTF-8 sequence at its end.
func wholeRunes(b []byte) int {
	for i := len(b) - 1; i >= 0 && i > len(b)-utf8.UTFMax; i-- {
		if utf8.RuneStart(b[i]) && !utf8.FullRune(b[i:]) {
			return i
		}
	}
	return len(b)
}

// decodeWide decodes UTF-16 or UTF-32.
func (c *Charset) decodeWide(dst, src []byte) ([]byte, int, bool) {
	n := 0
	for len(src)-n >= c.unit {
		r, size := c.codeUnit(src[n:]), c.unit
		if c.unit == 2 && utf16.IsSurrogate(r) {
			if size = 4; len(src)-n < size {
				break
			}
			if r = utf16.DecodeRune(r, c.codeUnit(src[n+2:])); r == utf8.RuneError {
				return dst, n, false
			}
		}
		if !utf8.ValidRune(r) {
			return dst, n, false
		}
		dst, n = utf8.AppendRune(dst, r), n+size
	}
	return dst, n, true
}

func (c *Charset) codeUnit(b []byte) rune {
	switch {
	case c.unit == 2 && c.bigEndian:
		return rune(binary.BigEndian.Uint16(b))
	case c.unit == 2:
		return rune(binary.LittleEndian.Uint16(b))
	case c.bigEndian:
		return rune(binary.BigEndian.Uint32(b))
	}
	return rune(binary.LittleEndian.Uint32(b))
}

// newMultibyteDecoder feeds x/text one character at a time, because x/text reports an invalid one
// only as U+FFFD in its output, without an offset.
func (c *Charset) newMultibyteDecoder() decoder {
	const maxSequence = 4
	replacement := []byte("\ufffd")
	d, char := c.multibyte.NewDecoder(), make([]byte, 4*utf8.UTFMax)
	return func(dst, src []byte) ([]byte, int, bool) {
		n := 0
		for size := 1; n+size <= len(src); {
			sequence := src[n : n+size]
			written, read, err := d.Transform(char, sequence, false)
			if read == 0 && errors.Is(err, transform.ErrShortSrc) && size < maxSequence {
				size++
				continue
			}
			// Only GB18030 can encode U+FFFD itself.
			literal := c.multibyte == simplifiedchinese.GB18030 && string(sequence) == "\x84\x31\xa4\x37"
			if read == 0 || bytes.Contains(char[:written], replacement) && !literal {
				return dst, n, false
			}
			dst, n, size = append(dst, char[:written]...), n+read, 1
		}
		return dst, n, true
	}
}
