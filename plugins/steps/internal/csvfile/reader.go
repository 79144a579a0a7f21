package csvfile

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/sdk"
)

// MaxRecordBytes is the maximum size of a record, in UTF-8.
const MaxRecordBytes = 1 << 20

// Record is one record of a file.
type Record struct {
	// Fields holds the values. A CRLF inside a quoted value is returned as LF.
	Fields []string
	// Line is the line in the file on which the record starts, counted from 1.
	Line int
	// Sheet is set if the record comes from a spreadsheet. Line is then its row.
	Sheet string
	// Raw is the record's text in UTF-8, with its line ending if it has one. It is valid until the
	// next call to Read.
	Raw []byte
}

// Position returns the record's position for [sdk.At].
func (r Record) Position() string {
	if r.Sheet != "" {
		return fmt.Sprintf("sheet %.40q, row %d", r.Sheet, r.Line)
	}
	return fmt.Sprintf("line %d", r.Line)
}

// unit returns the word for what Line counts, which also completes skip_lines and skip_rows.
func (r Record) unit() string {
	if r.Sheet != "" {
		return "row"
	}
	return "line"
}

// FieldCountError reports a record whose number of fields differs from that of the first record.
type FieldCountError struct{ Got, Want int }

func (e *FieldCountError) Error() string {
	return fmt.Sprintf("expected %d fields but found %d; check the record for a missing value, or a delimiter in an unquoted value", e.Want, e.Got)
}

// Reader reads the records of a CSV file. Its errors have a position; see [sdk.At].
type Reader struct {
	decoded   *text.Reader
	input     *recorder
	csv       parser
	settings  Settings
	header    Record
	origin    origin
	skipped   int // lines before the csv.Reader's first line
	nextLine  int // the line after the last record
	width     int
	delimiter rune
	// trim means that every record ends in an extra delimiter.
	trim   bool
	counts sdk.RecordCounts
	err    error
}

// NewReader determines the file's layout and reads its header. An empty file has no header and no
// records.
func NewReader(source io.Reader, s Settings) (*Reader, error) {
	charset, err := text.Lookup(s.Encoding)
	if err != nil {
		return nil, err
	}
	r := &Reader{decoded: text.NewReader(source, charset), settings: s}
	if r.delimiter, err = s.inputDelimiter(); err != nil {
		return nil, err
	}
	if s.isWritten() && s.hasKnownDelimiter() && s.SkipLines == 0 {
		r.origin = s.origin
		err = r.start(r.decoded, layout{delimiter: r.delimiter})
	} else {
		err = r.detectAndStart()
	}
	if err != nil {
		return nil, err
	}
	return r, nil
}

func (r *Reader) detectAndStart() error {
	input := NewLineReader(r.decoded)
	lastSkipped, err := r.skipPreamble(input, r.settings.SkipLines)
	if err != nil {
		return err
	}
	start, err := io.ReadAll(io.LimitReader(input, sampleBytes))
	if err := cmp.Or(checkText(start), err); err != nil {
		return err
	}
	l, err := sample{start, r.settings, r.skipped}.layout(r.delimiter)
	if err != nil {
		return err
	}
	if err := r.start(io.MultiReader(bytes.NewReader(start), input), l); err != nil {
		return err
	}
	return cmp.Or(r.checkSkipped(lastSkipped), r.settings.checkAssumedHeader(l.records))
}

// start reads the table up to its first record.
func (r *Reader) start(table io.Reader, l layout) error {
	s := r.settings
	if l.spaced {
		table = s.newSpaceRemover(table, l.delimiter)
	}
	r.input, r.delimiter = &recorder{source: table}, l.delimiter
	r.csv, r.nextLine = newCSVReader(r.input, r.delimiter, s), r.skipped+1
	if !s.startsWithHeader() && !s.skipHeader {
		if s.HasNames() {
			r.header, r.width = Record{Fields: s.known.Columns, Line: 1}, len(s.known.Columns)
		}
		return nil
	}
	header, err := r.next()
	if errors.Is(err, io.EOF) {
		return nil
	} else if err != nil || s.skipHeader {
		return err
	}
	if header.Raw = bytes.Clone(header.Raw); l.trimHeader {
		header.removeLastDelimiter(r.delimiter)
	}
	r.header, r.width, r.trim = header, len(header.Fields), l.trimRecords
	return nil
}

// skipPreamble skips Excel's "sep=" line, which takes precedence over the configured delimiter,
// and then the title lines. It returns the last of those.
func (r *Reader) skipPreamble(input *bufio.Reader, titleLines int) ([]byte, error) {
	start, _ := input.Peek(16) // the next read returns the error again
	if len(start) > 0 {
		r.skip(titleLines)
	}
	line, _, _ := strings.Cut(string(start), "\n")
	line = strings.Trim(line, "\r\"")
	if len(line) == len("sep=;") && strings.EqualFold(line[:4], "sep=") {
		if delimiter, err := ParseDelimiter(line[4:]); err == nil {
			r.delimiter = delimiter
			titleLines++
		}
	}
	r.skipped = titleLines
	last, err := skipLines(input, titleLines)
	if r.settings.SkipLines == 0 {
		last = nil
	}
	return last, err
}

// SkipLines discards n lines for the setting skip_lines. Input with fewer lines is an error, unless
// it is empty.
func SkipLines(input *bufio.Reader, n int) error {
	_, err := skipLines(input, n)
	return err
}

// skipLines returns the last line, or only its end if it is long.
func skipLines(input *bufio.Reader, n int) (last []byte, err error) {
	if _, err := input.Peek(1); errors.Is(err, io.EOF) {
		return nil, nil
	}
	for skipped := 0; skipped < n; {
		last, err = input.ReadSlice('\n')
		switch {
		case err == nil:
			skipped++
		case errors.Is(err, io.EOF):
			return nil, fmt.Errorf("the content ends within the first %d lines, which are skipped; check skip_lines, and that lines end in LF or CRLF", n)
		case !errors.Is(err, bufio.ErrBufferFull):
			return nil, err
		}
	}
	return bytes.Clone(last), nil
}

// Header returns the header. Its Fields are nil if the file has none. Its Raw stays valid, and is
// nil if the names come from an earlier step.
func (r *Reader) Header() Record { return r.header }

// Delimiter returns the configured or detected delimiter.
func (r *Reader) Delimiter() rune { return r.delimiter }

// Text returns the decoder, which knows the file's character set and whether it has a BOM.
func (r *Reader) Text() *text.Reader { return r.decoded }

// Counts accounts for the records and lines so far. Out is the number of valid records.
func (r *Reader) Counts() sdk.RecordCounts { return r.counts }

func (r *Reader) skip(lines int) {
	r.counts.In += int64(lines)
	r.counts.Skipped += int64(lines)
}

// Read returns the next record, or io.EOF. It skips blank rows. If the error wraps a
// [*FieldCountError], the record is valid and the caller can continue; other errors are final.
func (r *Reader) Read() (Record, error) {
	record, err := r.next()
	if err != nil {
		return record, err
	}
	r.counts.In++
	r.width = cmp.Or(r.width, len(record.Fields))
	if r.trim && record.endsInDelimiter(r.delimiter) {
		if len(record.Fields) != r.width+1 {
			return record, sdk.At(record.Position(), &FieldCountError{Got: len(record.Fields) - 1, Want: r.width})
		}
		record.removeLastDelimiter(r.delimiter)
	}
	if len(record.Fields) != r.width {
		return record, sdk.At(record.Position(), &FieldCountError{Got: len(record.Fields), Want: r.width})
	}
	r.counts.Out++
	return record, nil
}

// next returns the next row that is not blank.
func (r *Reader) next() (Record, error) {
	for {
		record, err := r.parse()
		if err != nil || !IsBlankRow(record.Raw, r.delimiter) {
			return record, err
		}
		r.skip(1)
	}
}

func (r *Reader) parse() (Record, error) {
	if r.err != nil {
		return Record{}, r.err
	}
	fields, err := r.csv.Read()
	taken := r.input.take(r.csv.InputOffset())
	raw := trimEmptyLines(taken)
	r.skip(bytes.Count(taken[:len(taken)-len(raw)], []byte{'\n'}))
	switch {
	case r.input.err != nil && err != nil:
		err = r.input.err // a parse error may only be its consequence
	case bytes.HasPrefix(raw, byteOrderMark) && r.repeatsHeader(raw):
		return Record{}, nil // like a blank row
	case bytes.HasPrefix(raw, byteOrderMark) && r.header.Raw != nil:
		err = sdk.At(Record{Line: r.nextLine}.Position(), errJoined)
	case err == nil && len(raw) > MaxRecordBytes:
		err = errTooLong
	case err == nil && string(raw) == "\x1a":
		err = io.EOF // the end-of-file mark of DOS programs
	case err == nil && r.csv.LazyQuotes:
		if err = checkLooseQuotes(raw, r.delimiter); err != nil {
			line, _ := r.csv.FieldPos(0)
			err = &csv.ParseError{StartLine: line, Line: line, Err: err}
		}
	}
	if err != nil {
		r.err = r.explain(err)
		if r.width == 0 && !bytes.ContainsRune(raw, r.delimiter) && errors.As(err, new(*csv.ParseError)) {
			r.err = fmt.Errorf("%w; if this line is a title, set skip_lines", r.err)
		}
		return Record{}, r.err
	}
	if rest, ok := bytes.CutPrefix(raw, byteOrderMark); ok {
		raw, fields[0] = rest, fields[0][len(byteOrderMark):]
	}
	if bytes.HasSuffix(raw, []byte("\r\r\n")) { // CRLF that was written in text mode on Windows
		last := len(fields) - 1
		fields[last] = strings.TrimRight(fields[last], "\r")
	}
	line, _ := r.csv.FieldPos(0)
	record := Record{Fields: fields, Line: r.skipped + line, Raw: raw}
	r.nextLine = record.Line + bytes.Count(raw, []byte{'\n'})
	r.origin.locate(&record)
	return record, nil
}

// byteOrderMark starts a later line only if several files were joined.
var (
	byteOrderMark = []byte("\ufeff")
	errJoined     = errors.New("another file starts here with a byte order mark, but not with the same header; ask the sender for separate files")
)

func (r *Reader) repeatsHeader(raw []byte) bool {
	ending := "\r\n" + string(r.delimiter)
	return bytes.Equal(bytes.TrimRight(raw[len(byteOrderMark):], ending), bytes.TrimRight(r.header.Raw, ending))
}

func trimEmptyLines(b []byte) []byte {
	for bytes.HasPrefix(b, []byte("\n")) || bytes.HasPrefix(b, []byte("\r\n")) {
		b = b[1:]
	}
	return b
}

var errTooLong = fmt.Errorf("the record is larger than the limit of %d MiB; check for a missing closing quotation mark", MaxRecordBytes>>20)

func (r *Reader) explain(err error) error {
	var parse *csv.ParseError
	switch {
	case errors.Is(err, errTooLong):
		return sdk.At(Record{Line: r.nextLine}.Position(), err)
	case !errors.As(err, &parse):
		return err
	case errors.Is(err, csv.ErrBareQuote):
		return sdk.At(Record{Line: r.skipped + parse.Line}.Position(),
			errors.New("an unquoted field contains a quotation mark; quote the field and double the mark, or set loose_quotes"))
	}
	return sdk.At(Record{Line: r.skipped + parse.StartLine}.Position(),
		errors.New("a quoted field is not closed, or has text after its closing quotation mark; check the quoting and the delimiter, and that the file is complete, or set literal_quotes if the sender never quotes fields"))
}

// recorder keeps the bytes of the record that is being parsed, and limits their number.
type recorder struct {
	source   io.Reader
	recorded bytes.Buffer
	offset   int64 // of recorded in the source
	err      error // other than io.EOF
}

func (r *recorder) Read(p []byte) (int, error) {
	// encoding/csv reads only when it needs more for the current record.
	if r.recorded.Len() > MaxRecordBytes {
		r.err = errTooLong
		return 0, r.err
	}
	n, err := r.source.Read(p)
	r.recorded.Write(p[:n])
	if err != nil && !errors.Is(err, io.EOF) {
		r.err = err
	}
	return n, err
}

// take returns the bytes up to an offset in the source. They are valid until the next Read.
func (r *recorder) take(offset int64) []byte {
	n := int(offset - r.offset)
	r.offset = offset
	return r.recorded.Next(n)[:n:n]
}
