package layout

import (
	"bufio"
	"errors"
	"io"

	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
	"github.com/fairlead-io/fairlead/internal/queue/batchstore"
)

func newline(s batchconfig.Settings) string { return plaintext.LineEnding(s.LineEndings) }

// endsLine reports whether c, which was just read, is an LF or starts a CRLF. It consumes the rest.
func endsLine(c byte, in *bufio.Reader) bool {
	if c == '\r' {
		if next, _ := in.Peek(1); string(next) == "\n" { // the next read repeats any error
			c, _ = in.ReadByte()
		}
	}
	return c == '\n'
}

// convertLines keeps a lone CR, which separates the segments of HL7.
func convertLines(w *bufio.Writer, r message, s batchconfig.Settings) (e batchstore.Envelope, err error) {
	in, ended := bufio.NewReader(text.NewReader(r, r.charset)), true
	for err == nil {
		var c byte
		if c, err = in.ReadByte(); err != nil {
			break
		}
		if ended = endsLine(c, in); ended {
			_, err = w.WriteString(newline(s))
		} else {
			err = w.WriteByte(c)
		}
	}
	if errors.Is(err, io.EOF) && !ended {
		_, err = w.WriteString(newline(s))
	}
	return e, unlessEOF(err)
}
