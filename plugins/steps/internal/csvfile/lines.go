package csvfile

import (
	"bufio"
	"bytes"
	"io"

	"github.com/fairlead-io/fairlead/internal/lib/text"
)

// lineSampleBytes is how much text determines the kind of line ending.
const lineSampleBytes = 16 << 10

// NewLineReader buffers text. If its lines end in CR alone, as in Excel's "CSV (Macintosh)", the
// reader returns LF instead.
func NewLineReader(decoded *text.Reader) *bufio.Reader {
	input := bufio.NewReaderSize(decoded, lineSampleBytes)
	start, _ := input.Peek(lineSampleBytes) // the next read returns the error again
	if !hasOnlyCR(start) {
		return input
	}
	return bufio.NewReaderSize(ReplaceCR(input), lineSampleBytes)
}

// hasOnlyCR reports whether CR separates lines and LF does not. Quoted values may have either.
func hasOnlyCR(start []byte) bool {
	var found, quoted bool
	for _, b := range bytes.TrimRight(start, "\r\n") {
		switch {
		case b == '"':
			quoted = !quoted
		case quoted:
		case b == '\n':
			return false
		case b == '\r':
			found = true
		}
	}
	return found
}

// ReplaceCR returns a reader that replaces CR and CRLF with LF.
func ReplaceCR(source io.Reader) io.Reader { return &crReplacer{source: source} }

type crReplacer struct {
	source  io.Reader
	afterCR bool
}

func (r *crReplacer) Read(p []byte) (int, error) {
	n, err := r.source.Read(p)
	replaced := p[:0]
	for _, b := range p[:n] {
		if b == '\r' {
			replaced = append(replaced, '\n')
		} else if b != '\n' || !r.afterCR {
			replaced = append(replaced, b)
		}
		r.afterCR = b == '\r'
	}
	return len(replaced), err
}
