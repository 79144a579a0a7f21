package csvfile

import (
	"bytes"
	"encoding/csv"
)

// checkLooseQuotes returns [csv.ErrQuote] if a record may have swallowed the records after it.
// With LazyQuotes, a field such as `"Big" box` continues until some later field ends in a quote.
func checkLooseQuotes(record []byte, delimiter rune) error {
	separator := []byte(string(delimiter))
	for rest := bytes.TrimRight(record, "\r\n"); len(rest) > 0; _, rest, _ = bytes.Cut(rest, separator) {
		if rest[0] != '"' {
			continue
		}
		n, stray := quotedLength(rest, separator)
		if n == 0 || stray && bytes.ContainsRune(rest[:n], '\n') {
			return csv.ErrQuote
		}
		rest = rest[n:]
	}
	return nil
}

// quotedLength returns the length of the quoted field at the start of b, or 0 if it is not closed.
// stray reports whether it contains a quote that is not doubled.
func quotedLength(b, separator []byte) (n int, stray bool) {
	for i := 1; i < len(b); i++ {
		switch after := b[i+1:]; {
		case b[i] != '"':
		case len(after) == 0 || bytes.HasPrefix(after, separator):
			return i + 1, stray
		case after[0] == '"':
			i++
		default:
			stray = true
		}
	}
	return 0, stray
}
