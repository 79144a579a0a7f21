package xlsx

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/xuri/excelize/v2"

	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
	"github.com/fairlead-io/fairlead/sdk"
)

// maxRowBytes limits a row's XML, and its values.
const maxRowBytes = 4 << 20

var errLongRow = fmt.Errorf("the row exceeds the limit of %d MiB; ask the sender to shorten it", maxRowBytes>>20)

// cell is a cell as it is stored.
type cell struct {
	column, style int
	kind          string // the t attribute
	value         string
	// filled means that the cell has more than white space, or a formula whose result is unknown.
	filled, formula, uncalculated bool
	hiddenRow, hiddenColumn       bool
	// streamed means that the row has the layout of Apache POI's streaming writer: a line break before
	// its cells, or no shared texts. Only that writer stores 0.0 for a formula without a result.
	streamed bool
}

func sheetPosition(sheet string) string { return fmt.Sprintf("sheet %.40q", sheet) }

func columnLetters(column int) string {
	letters, _ := excelize.ColumnNumberToName(column) // rowScanner checks the range
	return letters
}

func atCell(sheet string, row, column int, err error) error {
	return sdk.At(fmt.Sprintf("%s, cell %s%d", sheetPosition(sheet), columnLetters(column), row), err)
}

// eachRow calls visit for each row of a sheet that has a filled cell. Rows count from 1.
func (b *workbook) eachRow(sheet string, visit func(row int, cells []cell) error) (layout, error) {
	s := &rowScanner{texts: b.texts, layout: layout{map[int]int{}, map[cellAddress]int{}}}
	return s.layout, b.scan(b.sheets[strings.ToLower(sheet)], func(t *xmlscan.Token, depth int) error {
		complete, err := s.add(t, depth)
		if err != nil {
			return sdk.At(fmt.Sprintf("%s, row %d", sheetPosition(sheet), s.row), err)
		}
		if complete && countFilled(s.cells) > 0 {
			return visit(s.row, s.cells)
		}
		return nil
	})
}

func countFilled(cells []cell) (n int) {
	for _, c := range cells {
		if c.filled {
			n++
		}
	}
	return n
}

// The depths of a sheet's elements.
const (
	dataDepth = iota + 2
	rowDepth
	cellDepth
	valueDepth
)

// rowScanner collects the cells of a row.
type rowScanner struct {
	texts                  []string
	inData, inCell, stored bool
	lineBreak              bool // in the current row, outside its cells
	row, size              int
	cells                  []cell
	content                cellText
	layout                 layout
	hiddenRow              bool
	hiddenColumns          []bool
}

// add handles a token, and reports whether it ends a row.
func (s *rowScanner) add(t *xmlscan.Token, depth int) (bool, error) {
	if t.Kind == xmlscan.Start && depth == dataDepth {
		if s.inData = starts(t, "sheetData"); s.inData && s.hiddenColumns == nil {
			s.hiddenColumns = s.layout.hiddenColumns()
		}
	}
	if !s.inData {
		s.layout.note(t)
		return false, nil
	}
	if s.inCell {
		s.content.add(t, depth)
	}
	switch s.size += len(t.Raw); {
	case s.size > maxRowBytes:
		return false, errLongRow
	case t.Kind == xmlscan.Start && (starts(t, "row") != (depth == rowDepth) || starts(t, "c") && depth != cellDepth):
		return false, damaged(errors.New("a row or cell is misplaced"))
	case !s.inCell && string(t.Raw) == "\n":
		s.lineBreak = true
	case starts(t, "row"):
		s.lineBreak, s.hiddenRow = false, isHidden(t)
		return false, s.startRow(attribute(t, "r"))
	case starts(t, "c"):
		return false, s.startCell(t)
	case t.Kind == xmlscan.Start && depth == valueDepth && s.inCell:
		c := &s.cells[len(s.cells)-1]
		s.stored = s.stored || starts(t, "v") || starts(t, "is")
		c.formula = c.formula || starts(t, "f")
	case t.Kind == xmlscan.End && depth == cellDepth-1 && s.inCell:
		return false, s.endCell()
	}
	return t.Kind == xmlscan.End && depth == rowDepth-1, nil
}

func (s *rowScanner) startRow(number string) (err error) {
	row := s.row + 1
	if number != "" {
		row, err = strconv.Atoi(number)
	}
	if err != nil || row <= s.row || row > excelize.TotalRows {
		return damaged(errors.New("the next row's number is invalid or out of order"))
	}
	s.row, s.cells, s.size = row, s.cells[:0], 0
	return nil
}

func (s *rowScanner) startCell(t *xmlscan.Token) (err error) {
	previous := 0
	if n := len(s.cells); n > 0 {
		previous = s.cells[n-1].column
	}
	c := cell{column: previous + 1, kind: attribute(t, "t")}
	if name := attribute(t, "r"); name != "" {
		c.column, _, err = excelize.CellNameToCoordinates(name)
	}
	if style := attribute(t, "s"); style != "" && err == nil {
		c.style, err = strconv.Atoi(style)
	}
	if err != nil || c.column <= previous || c.column > excelize.MaxColumns || c.style < 0 {
		return damaged(errors.New("a cell is invalid or out of order"))
	}
	c.hiddenRow, c.hiddenColumn = s.hiddenRow, s.hiddenColumns[c.column]
	s.cells = append(s.cells, c)
	s.inCell = true
	s.stored = false
	return nil
}

func (s *rowScanner) endCell() error {
	c := &s.cells[len(s.cells)-1]
	s.inCell = false
	c.value = s.content.take()
	if c.kind != "str" && c.kind != "inlineStr" {
		c.value = strings.TrimSpace(c.value)
	}
	c.streamed = s.lineBreak || len(s.texts) == 0
	c.uncalculated = c.formula && c.value == "" && !(s.stored && c.isText())
	if c.kind == "s" && c.value != "" {
		i, err := strconv.Atoi(c.value)
		if err != nil || i < 0 || i >= len(s.texts) {
			return damaged(fmt.Errorf("the text of column %s is missing", columnLetters(c.column)))
		}
		c.value = s.texts[i]
	}
	c.filled = strings.TrimSpace(c.value) != "" || c.uncalculated
	return nil
}

func (c cell) isText() bool { return c.kind == "s" || c.kind == "str" || c.kind == "inlineStr" }
