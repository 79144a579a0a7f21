package xlsx

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/csvfile"
	"github.com/fairlead-io/fairlead/sdk"
)

var errUncalculated = errors.New("the formula has no calculated result; open and save the workbook in Excel or LibreOffice, or ask the sender for values")

// table is the shape of one sheet's data.
type table struct {
	settings
	book  *workbook
	sheet string
	// isHiddenSheet is false for the sheet that the settings name.
	isHiddenSheet bool
	// skipped and rows count the rows with data above and below skip_rows.
	skipped, rows int64
	// dropped counts the rows that hidden_cells leaves out, and hidden is its error.
	dropped int64
	hidden  error
	layout  layout
	// columns lists the columns of the output.
	columns []int
	// numbers lists the rows of the output.
	numbers csvfile.Rows
	// above and top are the rows on which the header is checked.
	above, top []sheetRow
	zeros      zeroFormulas
}

type sheetRow struct {
	number int
	cells  []cell
}

// survey reads a whole sheet to find its columns.
func survey(book *workbook, sheet string, s settings) (*table, error) {
	t, used := &table{settings: s, book: book, sheet: sheet}, map[int]bool{}
	t.isHiddenSheet = book.hidden[sheet] && !strings.EqualFold(sheet, s.Sheet)
	var err error
	t.layout, err = book.eachRow(sheet, func(row int, cells []cell) error {
		if row <= s.SkipRows {
			t.skipped++
			t.above = t.above[:min(len(t.above), csvfile.SampleRecords)] // the first rows, and the last
			t.above = append(t.above, sheetRow{row, slices.Clone(cells)})
			return nil
		}
		if cells = t.withoutHidden(row, cells); countFilled(cells) == 0 {
			t.dropped++
			return nil
		}
		for _, c := range cells {
			if c.filled {
				used[c.column] = true
				t.noteFormula(row, c)
			}
		}
		if len(t.top) < csvfile.SampleRecords {
			t.top = append(t.top, sheetRow{row, slices.Clone(cells)})
		}
		t.numbers.Add(row)
		t.rows++
		return nil
	})
	if !s.hasHeader() && len(used) > 0 { // only its position identifies a column
		for column := range slices.Max(slices.Collect(maps.Keys(used))) {
			used[column+1] = true
		}
	}
	t.columns = slices.Sorted(maps.Keys(used))
	return t, err
}

// withoutHidden applies hidden_cells to a row.
func (t *table) withoutHidden(row int, cells []cell) []cell {
	isHidden := func(c cell) bool { return c.filled && (c.hiddenRow || c.hiddenColumn || t.isHiddenSheet) }
	switch i := slices.IndexFunc(cells, isHidden); {
	case i < 0, t.HiddenCells == "keep":
	case t.HiddenCells == "drop":
		return slices.DeleteFunc(cells, isHidden)
	case t.hidden == nil:
		t.hidden = atCell(t.sheet, row, cells[i].column, errHidden)
	}
	return cells
}

func (t *table) records() int64 {
	if t.hasHeader() {
		return max(t.rows-1, 0)
	}
	return t.rows
}

// check returns an error if the settings do not describe the sheet.
func (t *table) check() error {
	switch {
	case !t.hasHeader():
		return nil
	case t.rows == 0:
		return sdk.At(sheetPosition(t.sheet), errors.New("skip_rows skips all of the sheet's data; check the file and that setting"))
	}
	var above, rows []csvfile.Record
	for _, row := range t.above {
		above = append(above, t.asRecord(row))
	}
	for _, row := range t.top {
		rows = append(rows, t.asRecord(row))
	}
	return csvfile.Settings{Header: t.Header}.CheckSheet(above, rows)
}

func (t *table) asRecord(row sheetRow) csvfile.Record {
	record := csvfile.Record{Sheet: t.sheet, Line: row.number, Fields: make([]string, len(t.columns))}
	for _, c := range row.cells {
		if i, used := slices.BinarySearch(t.columns, c.column); used && c.filled {
			value, _ := t.book.exactValue(c) // writeCSV reports invalid cells
			record.Fields[i] = cmp.Or(value, c.value)
		}
	}
	return record
}
