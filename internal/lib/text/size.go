package text

import (
	"fmt"
	"unicode/utf8"

	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/simplifiedchinese"
)

// Sizer returns a function that gives a character's encoded size in bytes. The function is not safe
// for concurrent use. A character that c lacks counts as one byte; a [Writer] reports it.
func (c *Charset) Sizer() (func(rune) int, error) {
	var in, out [8]byte
	switch {
	case c.table != nil:
		return func(rune) int { return 1 }, nil
	case c.multibyte == nil:
		return func(r rune) int { return len(c.appendRune(out[:0], r)) }, nil
	case c.multibyte == japanese.ISO2022JP, c.multibyte == simplifiedchinese.HZGB2312:
		return nil, fmt.Errorf("%s uses shift sequences, so its characters have no fixed size; count characters, or use another character set", c.name)
	}
	encoder := c.multibyte.NewEncoder()
	return func(r rune) int {
		n, _, _ := encoder.Transform(out[:], utf8.AppendRune(in[:0], r), true)
		return max(n, 1)
	}, nil
}
