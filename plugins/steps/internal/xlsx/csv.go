package xlsx

import (
	"encoding/csv"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/xuri/excelize/v2"

	"github.com/fairlead-io/fairlead/internal/lib/formula"
	"github.com/fairlead-io/fairlead/internal/lib/text"
)

// writeCSV writes the table with the same number of fields in every record.
func (t *table) writeCSV(to io.Writer) error {
	r := &recordReader{table: t, displayed: map[int]bool{}, merged: map[int]mergedCell{}, record: make([]string, len(t.columns))}
	if len(t.AsDisplayed) > 0 {
		var err error
		if r.display, err = newDisplay(t.book); err != nil {
			return err
		}
	}
	for _, letters := range t.AsDisplayed {
		if column, err := excelize.ColumnNameToNumber(letters); err == nil && !t.hasHeader() {
			r.displayed[column] = true
		}
	}
	w := csv.NewWriter(to)
	_, err := t.book.eachRow(t.sheet, func(row int, cells []cell) error {
		if row <= t.SkipRows {
			return nil
		}
		r.noteMerged(row, cells)
		if cells = t.withoutHidden(row, cells); countFilled(cells) == 0 {
			return nil
		}
		err := r.read(row, cells)
		if err == nil && t.hasHeader() && row == t.top[0].number {
			err = r.useAsHeader()
		}
		if err != nil {
			return err
		}
		return w.Write(r.record)
	})
	if w.Flush(); err != nil {
		return err
	}
	return w.Error()
}

type recordReader struct {
	*table
	display   *display
	displayed map[int]bool       // by column
	merged    map[int]mergedCell // by column
	record    []string
}

// mergedCell is the first cell of a range that spans several rows.
type mergedCell struct {
	cell
	firstRow, lastRow int
}

func (r *recordReader) noteMerged(row int, cells []cell) {
	for _, c := range cells {
		isDropped := c.hiddenColumn && r.HiddenCells == "drop" // a hidden row's value shows in the rest of its range
		if last := r.layout.merges[cellAddress{row, c.column}]; last > 0 && c.filled && !isDropped && r.MergedCells != "first" {
			r.merged[c.column] = mergedCell{c, row, last}
		}
	}
}

func (r *recordReader) read(row int, cells []cell) (err error) {
	size := 0
	for i, column := range r.columns {
		var c cell
		if at, ok := slices.BinarySearchFunc(cells, column, func(c cell, column int) int { return c.column - column }); ok {
			c = cells[at]
		}
		if m := r.merged[column]; !c.filled && m.firstRow < row && row <= m.lastRow {
			if c = m.cell; r.MergedCells != "repeat" {
				return atCell(r.sheet, row, column, errMerged)
			}
		}
		r.record[i], err = r.value(c)
		if size += len(r.record[i]); size > maxRowBytes {
			err = errLongRow
		}
		if err != nil {
			return atCell(r.sheet, row, column, err)
		}
		if r.record[i], err = formula.PolicyOf(r.SpreadsheetSafe).Apply(r.record[i]); err != nil {
			return atCell(r.sheet, row, column, fmt.Errorf("the text %w", err))
		}
	}
	return nil
}

func (r *recordReader) value(c cell) (string, error) {
	if c.uncalculated {
		return "", errUncalculated
	}
	if r.displayed[c.column] && c.value != "" {
		if shown, err := r.display.text(c); shown != "" || err != nil {
			return shown, err
		}
	}
	isError := c.kind == "e" && c.filled
	if isError && r.ErrorCells != "keep" {
		return "", fmt.Errorf("the cell has the error %.20s; correct it, or set error_cells: keep to pass errors on as text", c.value)
	}
	return r.book.exactValue(c)
}

// useAsHeader names the unnamed columns, and finds those of as_displayed.
func (r *recordReader) useAsHeader() error {
	for i, name := range r.record {
		if r.record[i] = strings.TrimSpace(name); r.record[i] == "" {
			r.record[i] = "column_" + columnLetters(r.columns[i])
		}
		r.displayed[r.columns[i]] = slices.Contains(r.AsDisplayed, r.record[i])
	}
	for _, name := range r.AsDisplayed {
		if i := text.IndexName(r.record, name); i >= 0 {
			r.displayed[r.columns[i]] = true
		} else if !r.SplitSheets { // sheets have different columns
			return fmt.Errorf("%s has no column %q, which as_displayed lists; check the header", sheetPosition(r.sheet), name)
		}
	}
	return nil
}
