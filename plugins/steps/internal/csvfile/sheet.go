package csvfile

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/sdk"
)

// These properties locate the records of CSV that was read from a spreadsheet.
const (
	SheetProperty = "xlsx.sheet"
	// RowsProperty lists the rows of the header and the records, as in "3-5,7-90".
	RowsProperty = "xlsx.rows"
)

// CheckSheet applies the header checks of CSV files to a sheet. rows are its first rows with data,
// from 1 to [SampleRecords], all of the same width. skipped are the rows with data above them.
//
// The first row is the header, unless it is a record (it has numbers or dates)
// or a title (it leaves columns unnamed that hold more than notes).
func (s Settings) CheckSheet(skipped, rows []Record) error {
	header := rows[0]
	for _, above := range header.mayContinue(skipped) {
		if err := header.checkBelow(above); err != nil && !header.namesPeriods(rows[1:]) {
			return err
		}
	}
	if len(rows) == 1 {
		return header.checkAlone()
	}
	l := layout{records: rows, width: len(header.Fields), matches: len(rows)}
	if l.hasNotes() && l.headerBelowTitle() == 0 {
		return nil
	}
	return cmp.Or(sample{settings: s}.checkTitle(l, false), s.checkAssumedHeader(rows))
}

// mayContinue returns the skipped rows whose table r may belong to: the row directly above it, or
// across an empty row, those that could be a header.
func (r Record) mayContinue(skipped []Record) []Record {
	if last := len(skipped) - 1; last >= 0 && skipped[last].Line == r.Line-1 {
		return skipped[last:]
	}
	return slices.DeleteFunc(slices.Clone(skipped), Record.hasValues)
}

// hasNotes reports whether a sheet's unnamed columns look like notes beside its table: the header
// names most columns, or the table is one column with few values beside it.
func (l layout) hasNotes() bool {
	if header := l.records[0]; 2*header.filled() > l.width && !header.hasValues() {
		return true
	}
	if l.width != 2 || l.records[1].filled() > 1 {
		return false
	}
	notes := 0
	for _, r := range l.records {
		notes += r.filled() - 1
	}
	return 3*notes < len(l.records)
}

var datePattern = regexp.MustCompile(`^\d{4}-\d\d\b|` + namedDate)

// namesPeriods reports whether all values of a row are dates or months above columns of plain numbers, as in
// the header of a forecast.
func (r Record) namesPeriods(below []Record) bool {
	hasNumbers := false
	for i, name := range r.Fields {
		if !isValue(name) {
			continue
		}
		for _, row := range below {
			if i >= len(row.Fields) || !datePattern.MatchString(name) || datePattern.MatchString(row.Fields[i]) {
				return false
			}
			hasNumbers = hasNumbers || isValue(row.Fields[i])
		}
	}
	return hasNumbers
}

// Rows is a list of ascending row numbers.
type Rows struct{ ranges []rowRange }

type rowRange struct{ first, last int }

// maxRanges keeps the list within the size of a property. Later records are reported by line.
const maxRanges = sdk.MaxStepPropertyBytes / len("1048576-1048576,")

// Add appends a row.
func (r *Rows) Add(row int) {
	if n := len(r.ranges); n > 0 && r.ranges[n-1].last == row-1 {
		r.ranges[n-1].last = row
	} else if n < maxRanges {
		r.ranges = append(r.ranges, rowRange{row, row})
	}
}

// String returns the value of [RowsProperty].
func (r Rows) String() string {
	var all []string
	for _, one := range r.ranges {
		all = append(all, fmt.Sprintf("%d-%d", one.first, one.last))
	}
	return strings.Join(all, ",")
}

// origin assigns the rows of a sheet to successive records.
type origin struct {
	sheet   string
	rest    string // of RowsProperty
	current rowRange
}

func (o *origin) locate(r *Record) {
	if o.current.first++; o.current.first > o.current.last && !o.nextRange() {
		return
	}
	r.Sheet = o.sheet
	r.Line = o.current.first
}

func (o *origin) nextRange() bool {
	if o.rest == "" {
		return false
	}
	var next string
	next, o.rest, _ = strings.Cut(o.rest, ",")
	from, to, _ := strings.Cut(next, "-")
	first, firstErr := strconv.Atoi(from)
	last, lastErr := strconv.Atoi(to)
	o.current = rowRange{first, last}
	return cmp.Or(firstErr, lastErr) == nil
}

// WithRows returns settings with which positions name the sheet and row that a record came from.
func (s Settings) WithRows(in *sdk.StepInput) Settings {
	s.origin = origin{sheet: in.Context[SheetProperty], rest: in.Context[RowsProperty]}
	return s
}

// ClearRows removes [RowsProperty]. Steps that write CSV call it, because their records may differ.
func ClearRows(in *sdk.StepInput, out *sdk.StepOutput) {
	if in.Context[RowsProperty] != "" {
		out.Set(RowsProperty, "")
	}
}
