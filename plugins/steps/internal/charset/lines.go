package charset

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"unicode/utf8"

	"golang.org/x/text/transform"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/fixedfile"
	"github.com/fairlead-io/fairlead/sdk"
)

// lineEndings replaces LF, CRLF and CR with one kind of line ending.
type lineEndings struct {
	ending  string
	afterCR bool
}

func (l *lineEndings) Reset() { l.afterCR = false }

func (l *lineEndings) Transform(dst, src []byte, _ bool) (written, read int, _ error) {
	for i, b := range src {
		if len(dst)-written < len(l.ending) {
			return written, i, transform.ErrShortDst
		}
		switch {
		case b == '\n' && l.afterCR:
		case b == '\n' || b == '\r':
			written += copy(dst[written:], l.ending)
		default:
			dst[written] = b
			written++
		}
		l.afterCR = b == '\r'
	}
	return written, len(src), nil
}

// copyRecords converts between lines and records of a fixed length.
func (s *step) copyRecords(w io.Writer, input *bufio.Reader) error {
	records := fixedfile.Reader{Input: input, Length: cmp.Or(s.FromRecordLength, s.ToRecordLength), Lines: s.FromRecordLength == 0}
	var line []byte
	for {
		record, err := records.Next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if i := fixedfile.IndexControl(record); i >= 0 && !records.Lines {
			return sdk.At(records.Position(), fmt.Errorf(
				"column %d has the control character %U; check from_record_length, and ask the sender for a file without packed decimals or binary fields", i+1, record[i]))
		}
		line = line[:0]
		for _, c := range record {
			line = utf8.AppendRune(line, c)
		}
		for range s.ToRecordLength - len(record) {
			line = append(line, ' ')
		}
		if s.ToRecordLength == 0 {
			line = append(line, s.lineEnding()...)
		}
		if _, err := w.Write(line); err != nil {
			return sdk.At(records.Position(), err)
		}
	}
}
