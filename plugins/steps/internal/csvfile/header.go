package csvfile

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/sdk"
)

const month = `(?i:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*`

// namedDate matches 27 Feb 2018, 27-FEB-18 and Feb 27, 2018, with or without a time.
const namedDate = `^ *(\d\d?[-./ ]*` + month + `|` + month + ` \d\d?,)[-./ ]*\d\d[\d: ]*$`

var (
	// labelPattern matches 2026, and the ranges 31-60 and 90+.
	labelPattern = regexp.MustCompile(`^[ (]*((19|20)\d\d|\d{1,3} ?(\+|- ?\d{1,3}))[ )]*$`)
	// amountPattern matches $12.50, (12.50) and 12,50 EUR, but not the unit £000.
	amountPattern    = regexp.MustCompile(`^[-+(\pZ\p{Sc}]*([1-9][\d.,'\pZ]*|0[.,]\d+|[\d.,]+[.,]\d\d [A-Z]{3}|[A-Z]{3} [\d.,]+[.,]\d\d)[-)\pZ\p{Sc}]*$`)
	timestampPattern = regexp.MustCompile(`^\d{4}-\d\d-\d\dT\d\d:|` + namedDate)
)

// isValue reports whether a field is a number, date or time, and so unlikely to be a column name.
// Years and ranges are common names.
func isValue(field string) bool {
	isNumeric := strings.Trim(field, "0123456789+-.,:/ ") == "" && strings.ContainsAny(field, "0123456789")
	return (isNumeric || amountPattern.MatchString(field)) && !labelPattern.MatchString(field) || timestampPattern.MatchString(field)
}

func (r Record) hasValues() bool { return slices.ContainsFunc(r.Fields, isValue) }

// filled counts the fields that are not empty. The first always counts, because R and pandas leave
// that column unnamed.
func (r Record) filled() int {
	n := 1
	for _, field := range r.Fields[1:] {
		if field != "" {
			n++
		}
	}
	return n
}

// checkTitle refuses a file whose table may start below the first record. It gives a value for
// skip_lines only if it has found the real header, because a wrong value would discard records.
func (s sample) checkTitle(l layout, detected bool) error {
	if l.matches == 0 {
		return nil
	}
	first := l.records[0]
	var problem string
	switch {
	case l.fits() && s.settings.startsWithHeader():
		if l.mayHavePaddedTitle() {
			problem = "the header has unnamed columns that hold values; name them"
		}
	case l.fits():
		return nil
	case len(first.Fields) == 1 && detected:
		problem = fmt.Sprintf("this line has one field, but later lines have %d; set delimiter if the file has only one column", l.width)
	case l.matches > 1 || len(l.records) == 2:
		problem = fmt.Sprintf("this line has %d fields, but later lines have %d; check for a missing value, or an extra delimiter in a value or at the end of a line", len(first.Fields), l.width)
	default:
		return nil
	}
	switch line := l.headerBelowTitle(); {
	case line > 0 && s.settings.startsWithHeader():
		problem = fmt.Sprintf("this %[1]s looks like a title above a table with %[2]d columns; if %[1]s %[3]d is the header, set skip_%[1]ss: %[4]d",
			first.unit(), l.width, line, s.settings.SkipLines+line-s.skipped-1)
	case problem == "":
		return nil
	case first.filled() == 1 && !first.hasValues():
		problem += fmt.Sprintf(", or set skip_%[1]ss if this %[1]s is a title", first.unit())
	}
	return sdk.At(first.Position(), errors.New(problem))
}

// headerBelowTitle returns the line of a record that is fuller than those above it, has only names,
// and is where a column's values begin. It returns 0 if there is none.
func (l layout) headerBelowTitle() int {
	most := 0
	for i, r := range l.records[:len(l.records)-1] {
		if len(r.Fields) != l.width || r.filled() <= most {
			continue
		}
		if most = r.filled(); i == 0 || r.hasValues() {
			continue
		}
		if next := l.records[i+1]; next.hasValues() && !slices.ContainsFunc(l.records[:i], next.resembles) {
			return r.Line
		}
	}
	return 0
}

// resembles reports whether other has values in at least half of the columns where r has them, and
// fills about as many.
func (r Record) resembles(other Record) bool {
	balance := 0
	for i, field := range r.Fields {
		switch {
		case !isValue(field):
		case i < len(other.Fields) && isValue(other.Fields[i]):
			balance++
		default:
			balance--
		}
	}
	return balance >= 0 && other.filled() >= r.filled()-1
}

// mayHavePaddedTitle reports whether the first record may be a title that a spreadsheet has padded
// with empty fields, rather than a header beside which some rows have notes.
func (l layout) mayHavePaddedTitle() bool {
	named := l.records[0].filled()
	var fuller []Record
	for _, r := range l.records[1:] {
		if len(r.Fields) == l.width && r.filled() > named {
			fuller = append(fuller, r)
		}
	}
	if len(fuller) == 0 {
		return false
	}
	usual := 2*len(fuller) >= len(l.records)
	if fuller[0].hasValues() {
		return usual && (named == 1 || fuller[0].filled() > named+1)
	}
	return usual || named == 1 || fuller[0].filled() > named+1 || fuller[0].Line == l.records[1].Line
}

// checkSkipped refuses a file in which skip_lines has skipped the start of the table, as happens
// when a sender leaves out the usual title.
func (r *Reader) checkSkipped(lastSkipped []byte) error {
	if len(lastSkipped) == 0 {
		return nil
	}
	fields, _ := newCSVReader(bytes.NewReader(lastSkipped), r.delimiter, r.settings).Read()
	return r.header.checkBelow(Record{Fields: fields})
}

// checkBelow refuses a header that looks like a record of a table to which a skipped record belongs.
func (r Record) checkBelow(skipped Record) error {
	if !r.hasValues() || len(skipped.Fields) != len(r.Fields) {
		return nil
	}
	if skipped.filled() < r.filled() && !r.resembles(skipped) {
		return nil
	}
	return sdk.At(r.Position(), fmt.Errorf("this %[1]s looks like a record instead of the header, and the skipped %[1]s above it belongs to the table; lower skip_%[1]ss", r.unit()))
}

// checkAssumedHeader refuses a first record with values, unless something shows that it is the header.
func (s Settings) checkAssumedHeader(records []Record) error {
	if s.Header != nil || s.known.Header || !s.startsWithHeader() || len(records) < 2 {
		return nil
	}
	first := records[0]
	isExpected := func(name string) bool { return name != "" && text.IndexName(s.expected, strings.TrimSpace(name)) >= 0 }
	if !first.hasValues() || first.namesPeriods(records[1:]) || slices.ContainsFunc(first.Fields, isExpected) {
		return nil
	}
	return sdk.At(first.Position(), fmt.Errorf("this %s has a number or date, so it looks like a record instead of a header; set header: false, or header: true if it does name the columns", first.unit()))
}

// checkAlone refuses a header without records if it looks like a record itself.
func (r Record) checkAlone() error {
	if !r.hasValues() {
		return nil
	}
	return sdk.At(r.Position(), fmt.Errorf("the only %s looks like a record instead of a header; add the header, or set header: false", r.unit()))
}

// CheckEmpty returns an error if the header of a file without records is more likely a record, or
// an error text that was saved in place of the file.
func (r *Reader) CheckEmpty() error {
	switch h := r.header; {
	case h.Raw == nil || r.settings.isWritten():
	case h.hasValues():
		return h.checkAlone()
	case strings.ContainsAny(h.Fields[0], "<{:") || len(h.Fields) == 1 && len(strings.Fields(h.Fields[0])) > 2:
		return sdk.At(h.Position(), errors.New("the file's only line does not look like a CSV header; check that the sender did not save an error message instead"))
	}
	return nil
}

// ErrOnlyHeader is the error for a file that must have records, but has only one line.
var ErrOnlyHeader = errors.New("the file has no records, and on_empty does not allow that; if its only line is a record instead of a header, set header: false")
