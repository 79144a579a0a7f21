package csvfile

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/sdk"
)

// The layout is determined from the start of the file.
const (
	sampleBytes   = 64 << 10
	sampleRecords = 50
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
}

func (s sample) parse(delimiter rune) layout {
	l := layout{delimiter: delimiter}
	if delimiter != ',' && !bytes.ContainsRune(s.data, delimiter) {
		return l
	}
	r := newCSVReader(bytes.NewReader(s.data), delimiter, s.settings)
	frequency := map[int]int{}
	for len(l.records) < sampleRecords {
		fields, err := r.Read()
		if err != nil || r.InputOffset() == sampleBytes && len(l.records) > 0 {
			break // an error is reported when the record is read; the last record may be cut off
		}
		line, _ := r.FieldPos(0)
		l.records = append(l.records, Record{Fields: fields, Line: s.skipped + line})
		n := len(fields)
		if frequency[n]++; n > 1 && frequency[n] > l.matches {
			l.width, l.matches = n, frequency[n]
		}
	}
	return l
}

// fits reports whether the first record has the usual number of fields.
func (l layout) fits() bool { return l.matches > 0 && len(l.records[0].Fields) == l.width }

// delimiter returns the delimiter to use, which is configured unless that is 0. It returns an
// error if the file would be misread.
func (s sample) delimiter(configured rune) (rune, error) {
	var l layout
	var err error
	if configured == 0 {
		l, err = s.detect()
	} else {
		l = s.parse(configured)
		err = s.checkConfigured(l)
	}
	if err != nil {
		return 0, err
	}
	return l.delimiter, s.checkTitle(l, configured == 0)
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
		return errors.New("lines end in CR without LF; add a charset step with line_endings: lf before this step")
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
			return best, sdk.At(best.records[0].Position(), fmt.Errorf(
				"the delimiter could be %s or %s; set delimiter, or skip_lines if this line is a title",
				delimiterName(best.delimiter), delimiterName(other.delimiter)))
		}
	}
	return best, nil
}

// checkConfigured refuses a table that has another delimiter, which would be read as one column.
func (s sample) checkConfigured(l layout) error {
	if l.fits() || !s.settings.Header {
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

// checkTitle refuses a file whose table starts below the first record.
func (s sample) checkTitle(l layout, detected bool) error {
	if l.matches == 0 {
		return nil
	}
	first := l.records[0]
	start, alternative := 0, ""
	switch {
	case l.fits() && s.settings.Header:
		start = l.afterPaddedTitle()
		alternative = "; if it is a header with unnamed columns, name them, or skip it and set header: false"
	case l.fits():
	case len(first.Fields) == 1 && detected:
		start = l.firstWithWidth()
		alternative = ", or set delimiter if the file has only one column"
	case l.matches > 1 || len(l.records) == 2:
		start = l.firstWithWidth()
		alternative = ", or correct the number of fields on this line"
	}
	if start <= 0 {
		return nil
	}
	line := l.records[start].Line
	skip := s.settings.SkipLines + line - s.skipped - 1
	return sdk.At(first.Position(), fmt.Errorf(
		"this line looks like a title above a table with %d columns that starts on line %d; set skip_lines: %d%s", l.width, line, skip, alternative))
}

func (l layout) firstWithWidth() int {
	return slices.IndexFunc(l.records, func(r Record) bool { return len(r.Fields) == l.width })
}

// afterPaddedTitle returns the index of the first record that fills the most columns. It is not 0
// if a spreadsheet has padded a title with empty fields. The first column does not count, because
// R and pandas leave it unnamed.
func (l layout) afterPaddedTitle() int {
	index, most := 0, 0
	for i, r := range l.records {
		filled := 0
		for _, field := range r.Fields[1:] {
			if field != "" {
				filled++
			}
		}
		if len(r.Fields) == l.width && filled > most {
			index, most = i, filled
		}
	}
	return index
}
