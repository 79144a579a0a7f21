package csvfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/fairlead-io/fairlead/sdk"
)

// The layout is determined from the start of the file.
const (
	sampleBytes   = 64 << 10
	SampleRecords = 50
)

// sample is the start of a file, after the skipped lines.
type sample struct {
	data     []byte
	settings Settings
	skipped  int
}

// layout is a sample as parsed with one delimiter.
type layout struct {
	delimiter rune
	records   []Record
	// width is the most frequent number of fields above 1, and matches is its frequency.
	width, matches int
	// The header, or each record after it, ends in an extra delimiter.
	trimHeader, trimRecords bool
	// spaced means that the spaces after a delimiter belong to it.
	spaced bool
}

func (s sample) parse(delimiter rune) layout {
	l := layout{delimiter: delimiter}
	if delimiter != ',' && !bytes.ContainsRune(s.data, delimiter) {
		return l
	}
	isPartial := len(s.data) == sampleBytes
	if l.spaced = s.hasSpacedHeader(delimiter); l.spaced {
		s.data, _ = io.ReadAll(s.settings.newSpaceRemover(bytes.NewReader(s.data), delimiter)) // memory cannot fail
	}
	r := newCSVReader(bytes.NewReader(s.data), delimiter, s.settings)
	for len(l.records) < SampleRecords {
		start := r.InputOffset()
		fields, err := r.Read()
		isCut := isPartial && r.InputOffset() == int64(len(s.data))
		if err != nil || isCut && len(l.records) > 0 {
			break // an error is reported when the record is read; the last record may be cut off
		}
		if raw := s.data[start:r.InputOffset()]; !IsBlankRow(raw, delimiter) {
			line, _ := r.FieldPos(0)
			l.records = append(l.records, Record{Fields: fields, Line: s.skipped + line, Raw: raw})
		}
	}
	if s.settings.startsWithHeader() {
		l.trimDelimiters()
	}
	frequency := map[int]int{}
	for _, record := range l.records {
		n := len(record.Fields)
		if frequency[n]++; n > 1 && frequency[n] > l.matches {
			l.width, l.matches = n, frequency[n]
		}
	}
	return l
}

// fits reports whether the first record has the usual number of fields.
func (l layout) fits() bool { return l.matches > 0 && len(l.records[0].Fields) == l.width }

// layout returns the layout for the configured delimiter, or detects one for 0. It returns an
// error if the file would be misread.
func (s sample) layout(configured rune) (layout, error) {
	var l layout
	var err error
	if configured == 0 {
		l, err = s.detect()
	} else {
		l = s.parse(configured)
		err = s.checkConfigured(l)
	}
	if err != nil {
		return l, err
	}
	return l, s.checkTitle(l, configured == 0)
}

// checkText refuses content whose start is not text with lines.
func checkText(start []byte) error {
	switch {
	case bytes.HasPrefix(start, []byte("PK\x03\x04")):
		return errors.New("the content is a zip archive or an Excel workbook, not CSV; decompress it, or save it as CSV")
	case bytes.IndexByte(start[:min(len(start), 8)], 0) >= 0:
		return errors.New("the content has NUL bytes, so it is binary or UTF-16; check the file and the encoding setting")
	}
	line, _, _ := bytes.Cut(start, []byte{'\n'})
	before, after, _ := bytes.Cut(line, []byte{'\r'})
	if len(bytes.TrimLeft(after, "\r")) > 0 && bytes.Count(before, []byte{'"'})%2 == 0 {
		return errors.New("the first line has a CR without LF, unlike later lines; if it is a line ending, add a charset step with line_endings: lf before this step")
	}
	return nil
}

// detect chooses the delimiter that gives the most records the same number of fields. It must be
// the only such delimiter, and no other may split the first record as well as it does.
func (s sample) detect() (layout, error) {
	var layouts []layout
	for _, delimiter := range commonDelimiters {
		layouts = append(layouts, s.parse(delimiter))
	}
	slices.SortStableFunc(layouts, func(a, b layout) int { return b.matches - a.matches })
	best := layouts[0]
	for _, other := range layouts[1:] {
		if other.matches > 0 && (other.matches == best.matches || other.fits() && !best.fits()) {
			err := fmt.Errorf("the delimiter could be %s or %s; set delimiter", delimiterName(best.delimiter), delimiterName(other.delimiter))
			if s.settings.HasHeader() && !(best.fits() && other.fits()) {
				err = fmt.Errorf("%w, or skip_lines if this line is a title", err)
			}
			return best, sdk.At(best.records[0].Position(), err)
		}
	}
	return best, nil
}

// checkConfigured refuses a table that has another delimiter, which would be read as one column.
func (s sample) checkConfigured(l layout) error {
	if l.fits() || !s.settings.HasHeader() {
		return nil
	}
	for _, delimiter := range commonDelimiters {
		if other := s.parse(delimiter); other.fits() && other.matches > l.matches {
			return sdk.At(other.records[0].Position(), fmt.Errorf(
				"the delimiter is set to %s, but the file uses %s; change or remove the delimiter setting",
				delimiterName(l.delimiter), delimiterName(delimiter)))
		}
	}
	return nil
}

// trimDelimiters finds a delimiter that ends the header but no record, or every record but not the
// header, and removes its empty field. One record is not enough, because it looks the same as a
// record with an unquoted delimiter and an empty last value.
func (l *layout) trimDelimiters() {
	if len(l.records) < 2 {
		return
	}
	header, rest := &l.records[0], l.records[1:]
	n := len(header.Fields)
	switch {
	case header.endsInDelimiter(l.delimiter):
		l.trimHeader = n > 2 && header.filled() == n-1 && !slices.ContainsFunc(rest, func(r Record) bool { return len(r.Fields) != n-1 })
		if l.trimHeader {
			header.Fields = header.Fields[:n-1]
		}
	case len(rest) > 1 && n > 1:
		l.trimRecords = !slices.ContainsFunc(rest, func(r Record) bool { return len(r.Fields) != n+1 || !r.endsInDelimiter(l.delimiter) })
		for i := 0; l.trimRecords && i < len(rest); i++ {
			rest[i].Fields = rest[i].Fields[:n]
		}
	}
}
