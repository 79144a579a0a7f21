package convert

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/formula"
	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/csvfile"
	"github.com/fairlead-io/fairlead/sdk"
)

type csvReader struct {
	records *csvfile.Reader
	last    csvfile.Record
	unread  bool // last has not been returned yet
	names   []string
	values  []value
}

func (s settings) newCSVReader(content io.Reader) (*csvReader, error) {
	records, err := csvfile.NewReader(content, s.Expecting(s.sources()))
	if err != nil {
		return nil, err
	}
	r := &csvReader{records: records, last: records.Header()}
	if !s.HasNames() {
		if r.last, err = records.Read(); err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}
		r.unread = err == nil
	}
	if r.last.Fields == nil {
		return r, nil // the file is empty
	}
	r.names, err = s.columnNames(r.last.Fields)
	return r, sdk.At(r.position(), err)
}

// columnNames returns the names of the columns, given the file's first record.
func (s settings) columnNames(first []string) ([]string, error) {
	switch {
	case len(first) > maxColumns && s.otherFields() != "drop":
		return nil, errTooManyColumns
	case s.positional() && len(first) != len(s.Fields):
		return nil, fmt.Errorf("the record has %d fields, but fields lists %d; without a header, list every field", len(first), len(s.Fields))
	case s.positional():
		return s.fieldNames(), nil
	}
	names := make([]string, len(first))
	for i, name := range first {
		if names[i] = strings.TrimSpace(name); !s.HasNames() || names[i] == "" {
			names[i] = "field" + strconv.Itoa(i+1)
		} else if len(name) > maxNameBytes {
			return nil, errNameTooLong
		}
	}
	text.Respell(names, s.sources())
	for _, f := range s.Fields {
		if f.Name != "" && !f.Optional && !slices.Contains(names, f.source()) {
			return nil, fmt.Errorf("the header has no column %q; check the spelling in fields, and that this line is the header", f.source())
		}
	}
	return names, nil
}

func (s settings) sources() (all []string) {
	for _, f := range s.Fields {
		all = append(all, f.source())
	}
	return all
}

func (s settings) fieldNames() []string {
	names := make([]string, len(s.Fields))
	for i, f := range s.Fields {
		names[i] = f.Name
	}
	return names
}

func (r *csvReader) columns() []string { return r.names }
func (r *csvReader) skipped() int64    { return r.records.Counts().Skipped }
func (r *csvReader) position() string  { return r.last.Position() }

func (r *csvReader) next() (_ []value, err error) {
	if !r.unread {
		if r.last, err = r.records.Read(); err != nil {
			return nil, err
		}
	}
	r.unread, r.values = false, r.values[:0]
	for _, text := range r.last.Fields {
		r.values = append(r.values, value{kindString, text})
	}
	return r.values, nil
}

// csvFormatter does not use encoding/csv, whose writer drops CRs from values in CRLF mode, and
// turns a record with one empty value into an empty line, which readers skip.
type csvFormatter struct {
	header                       []value
	delimiter, separator, ending string
	// special holds the characters for which a value is quoted.
	special  string
	formulas formula.Policy
	columns  []column
}

func (s settings) outputDelimiter() (rune, error) {
	return csvfile.ParseDelimiter(cmp.Or(s.OutputDelimiter, s.Delimiter, ","))
}

// describeCSV adds the output's dialect to its format.
func (s settings) describeCSV(f *sdk.Format, columns []column) {
	delimiter, _ := s.outputDelimiter() // Validate has checked it
	switch f.Delimiter, f.Header = string(delimiter), s.HasHeader(); {
	case s.HasHeader():
	case len(s.Fields) == 0:
		f.Assumed = true // a header may have been copied as a record
	default:
		for _, c := range columns {
			f.Columns = append(f.Columns, c.Name)
		}
	}
}

func (s settings) newCSVFormatter(columns []column) (*csvFormatter, error) {
	delimiter, err := s.outputDelimiter()
	f := &csvFormatter{
		delimiter: string(delimiter), separator: s.separator(), ending: s.lineEnding(),
		special: string(delimiter) + "\"\r\n", formulas: formula.PolicyOf(s.SpreadsheetSafe), columns: columns,
	}
	if s.HasHeader() {
		for i, c := range columns {
			name, err := f.formulas.Apply(c.Name)
			if err != nil {
				return nil, fmt.Errorf("the name of column %d %w", i+1, err)
			}
			f.header = append(f.header, value{kindString, name})
		}
	}
	return f, err
}

func (f *csvFormatter) begin(b []byte) []byte {
	if f.header == nil {
		return b
	}
	return f.appendLine(b, f.header)
}

func (f *csvFormatter) record(b []byte, values []value) (_ []byte, err error) {
	if len(values) == 0 {
		return nil, errors.New("no record has any fields; check record or path")
	}
	for i, v := range values {
		if values[i].text, err = f.formulas.Apply(v.text); err != nil {
			return nil, fmt.Errorf("field %q %w", f.columns[i].Name, err)
		}
	}
	return f.appendLine(b, values), nil
}

func (f *csvFormatter) end(b []byte) ([]byte, error) { return b, nil }

func (f *csvFormatter) appendLine(b []byte, values []value) []byte {
	// Without quotes, a reader would skip a blank row, and take U+FEFF for a byte order mark.
	quoteFirst := strings.HasPrefix(values[0].text, "\ufeff") ||
		!slices.ContainsFunc(values, func(v value) bool { return !csvfile.IsBlankRow([]byte(v.text), ' ') })
	for i, v := range values {
		if i > 0 {
			b = append(b, f.delimiter...)
		}
		text := v.flat(f.separator)
		if strings.ContainsAny(text, f.special) || i == 0 && quoteFirst {
			text = `"` + strings.ReplaceAll(text, `"`, `""`) + `"`
		}
		b = append(b, text...)
	}
	return append(b, f.ending...)
}
