package convert

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/csvfile"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/fixedfile"
	"github.com/fairlead-io/fairlead/sdk"
)

type fixedReader struct {
	settings settings
	records  fixedfile.Reader
	values   []value
	// omitted counts the title lines and empty lines.
	omitted int64
}

func (s settings) newFixedReader(content io.Reader) (*fixedReader, error) {
	decoded := text.NewReader(content, s.inputCharset())
	ruler, err := fixedfile.NewRuler(s.WidthUnit, cmp.Or(s.widthCharset, decoded.Charset()))
	if err != nil {
		return nil, err
	}
	var input *bufio.Reader
	if s.Unterminated { // a CR is then data
		input = bufio.NewReader(decoded)
	} else {
		input = csvfile.NewLineReader(decoded)
	}
	titles := int64(s.SkipLines)
	if _, err := input.Peek(1); err != nil {
		titles = 0
	}
	return &fixedReader{
		settings: s, values: make([]value, len(s.Fields)), omitted: titles,
		records: fixedfile.Reader{Input: input, Length: s.recordLength(), Ruler: ruler, Lines: !s.Unterminated, Count: s.SkipLines},
	}, csvfile.SkipLines(input, s.SkipLines)
}

func (r *fixedReader) columns() []string { return r.settings.fieldNames() }
func (r *fixedReader) skipped() int64    { return r.omitted }
func (r *fixedReader) position() string  { return r.records.Position() }

func (r *fixedReader) next() ([]value, error) {
	record, err := r.records.Next()
	for err == nil && len(record) == 0 {
		r.omitted++
		record, err = r.records.Next()
	}
	if errors.Is(err, fixedfile.ErrLongLine) && r.records.Count == r.settings.SkipLines+1 {
		return nil, fmt.Errorf("%w; set unterminated if it has none, or skip_lines if this line is a title", err)
	} else if err != nil {
		return nil, err
	}
	rest, ruler := string(record), r.records.Ruler
	if width := ruler.Width(rest); width < r.records.Length && !r.settings.PadShortLines {
		return nil, sdk.At(r.position(), fmt.Errorf(
			"the line has %d %s, but the fields total %d; check the widths and the encoding, that the file is complete, and that the sender keeps trailing spaces",
			width, ruler.Unit(), r.records.Length))
	}
	for i, f := range r.settings.Fields {
		cell, width := ruler.Cut(rest, f.Width)
		if width > f.Width {
			return nil, sdk.At(r.position(), fmt.Errorf("field %q ends inside a multibyte character; check the widths and the encoding", f.Name))
		}
		if rest = rest[len(cell):]; f.Name == "" {
			continue
		}
		if at := strings.IndexFunc(cell, fixedfile.IsControl); at >= 0 {
			c, _ := utf8.DecodeRuneInString(cell[at:])
			return nil, sdk.At(r.position(), fmt.Errorf(
				"field %q has the control character %U; check the widths and unterminated, or ask the sender for text if it is a packed decimal or binary", f.Name, c))
		}
		r.values[i] = value{kindString, f.cell().Unpad(cell)}
	}
	return r.values, nil
}

type fixedFormatter struct {
	columns           []column
	separator, ending string
	ruler             fixedfile.Ruler
}

func (s settings) newFixedFormatter(columns []column, charset *text.Charset) (*fixedFormatter, error) {
	ruler, err := fixedfile.NewRuler(s.WidthUnit, charset)
	f := &fixedFormatter{columns: columns, separator: s.separator(), ruler: ruler}
	if !s.Unterminated {
		f.ending = s.lineEnding()
	}
	return f, err
}

func (f *fixedFormatter) begin(b []byte) []byte        { return b }
func (f *fixedFormatter) end(b []byte) ([]byte, error) { return b, nil }

func (f *fixedFormatter) record(b []byte, values []value) (_ []byte, err error) {
	for i, v := range values {
		cell := f.columns[i].cell()
		switch v.kind {
		case kindNumber:
			v.text, err = cell.FormatNumber(v.text, f.separator)
		case kindBoolean:
			v.text = cell.FormatBoolean(v.text)
		}
		if err == nil {
			b, err = cell.Append(b, v.text, f.ruler)
		}
		if err != nil {
			return nil, fmt.Errorf("field %q %w", cell.Name, err)
		}
	}
	return append(b, f.ending...), nil
}
