package text

import (
	"bufio"
	"errors"
	"io"
	"slices"
	"unicode/utf8"
)

// enoughCharacters is the number of different UTF-8 sequences that rules out a coincidence.
const enoughCharacters = 4

// IsReallyUTF8 reports whether content that is declared to be in c is UTF-8 instead. It reads up to
// the first byte that is not valid UTF-8.
//
// Validity is not enough: CAFÉ’S in Windows-1252 is also valid UTF-8, for a phonetic symbol. The
// content must have a character that c has too, such as ü, or several different ones.
func IsReallyUTF8(content io.Reader, c *Charset) bool {
	if c.IsUnicode() || c.IsEBCDIC() {
		return false
	}
	var seen []rune
	likely := false
	for input := bufio.NewReaderSize(content, chunkSize); ; {
		chunk, err := input.Peek(chunkSize)
		n := 0
		for n < len(chunk) {
			if chunk[n] < utf8.RuneSelf {
				n++
				continue
			}
			if err == nil && !utf8.FullRune(chunk[n:]) {
				break
			}
			r, size := utf8.DecodeRune(chunk[n:])
			if n += size; size == 1 {
				return false
			}
			if !likely && !slices.Contains(seen, r) {
				seen = append(seen, r)
				likely = len(seen) == enoughCharacters || c.hasSingleByte(r)
			}
		}
		if err != nil {
			return likely && errors.Is(err, io.EOF)
		}
		_, _ = input.Discard(n) // the bytes are buffered
	}
}

func (c *Charset) hasSingleByte(r rune) (ok bool) {
	if c.table != nil {
		_, ok = c.table().encode(r)
	}
	return ok
}
