package main

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/internal/lib/errtext"
	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
)

const (
	// columnGap is the space between two columns.
	columnGap = 2
	// minCellWidth and minHeaderWidth are the minimum widths to which cells and headers are truncated.
	minCellWidth, minHeaderWidth = 12, 4
)

// narrow fits a table to a terminal. It drops columns from the right until the rest fit when
// truncated: first empty columns, then columns of zeros, then columns without highlighting. The
// first column is never truncated, because users type those names. Every row must be as long as
// the header.
func narrow(header []string, rows [][]cell, limit int) ([]string, [][]cell) {
	header = slices.Clone(header)
	for i := range rows {
		rows[i] = slices.Clone(rows[i])
	}
	for _, stage := range []struct {
		minWidth int             // width to which cells are truncated before a column is dropped
		keeps    func(cell) bool // reports whether a cell is worth keeping its column for
	}{
		{1 << 20, func(c cell) bool { return c.text != "-" }},
		{1 << 20, func(c cell) bool { return c.text != "-" && c.text != "0" }},
		{minCellWidth, func(c cell) bool { return c.style != plain && c.style != dim }},
	} {
		for i := len(header) - 1; i > 0 && lineWidth(widthsOf(header, rows), stage.minWidth) > limit; i-- {
			if slices.ContainsFunc(rows, func(row []cell) bool { return stage.keeps(row[i]) }) {
				continue
			}
			header = slices.Delete(header, i, i+1)
			for r := range rows {
				rows[r] = slices.Delete(rows[r], i, i+1)
			}
		}
	}
	if lineWidth(widthsOf(header, rows), minCellWidth) > limit {
		for i, width := range widthsOf(make([]string, len(header)), rows) {
			header[i] = plaintext.Fit(header[i], max(width, minHeaderWidth))
		}
	}
	truncateCells(rows, widthsOf(header, rows), limit)
	return header, rows
}

// truncateCells truncates the widest columns until a line has at most limit characters.
func truncateCells(rows [][]cell, width []int, limit int) {
	for lineWidth(width, 1<<20) > limit && len(width) > 1 {
		widest := 1
		for i := 2; i < len(width); i++ {
			if width[i] > width[widest] {
				widest = i
			}
		}
		if width[widest] <= minCellWidth {
			break
		}
		width[widest]--
	}
	for _, row := range rows {
		for i := range row {
			row[i].text = plaintext.Fit(row[i].text, width[i])
		}
	}
}

// widthsOf returns the width of each column, in characters.
func widthsOf(header []string, rows [][]cell) []int {
	width := make([]int, len(header))
	for i, h := range header {
		width[i] = utf8.RuneCountInString(h)
		for _, row := range rows {
			width[i] = max(width[i], utf8.RuneCountInString(row[i].text))
		}
	}
	return width
}

// lineWidth returns the length of a line in which every column but the first is truncated to
// maxWidth characters.
func lineWidth(width []int, maxWidth int) int {
	total := width[0]
	for _, w := range width[1:] {
		total += columnGap + min(w, maxWidth)
	}
	return total
}

const (
	// maxErrorWidth is the width to which errors in tables are truncated.
	maxErrorWidth = 60
	// maxFootnotes is the number of errors that a terminal shows in full below a table.
	maxFootnotes = 10
)

// errorColumns are the columns with free text of any length.
var errorColumns = []string{"REASON", "ERROR", "LAST-ERROR", "PROBLEM"}

// unescapeErrors makes the JSON and XML in the error columns readable.
func unescapeErrors(header []string, rows [][]cell) {
	for i, name := range header {
		if !slices.Contains(errorColumns, name) {
			continue
		}
		for _, row := range rows {
			row[i].text = errtext.Readable(row[i].text)
		}
	}
}

// rowError is the full text in an error column, and the first cell of its row.
type rowError struct{ row, text string }

// truncateErrors limits the width of the error columns, and returns their original texts.
func truncateErrors(header []string, rows [][]cell) (errs []rowError) {
	for i, name := range header {
		if !slices.Contains(errorColumns, name) {
			continue
		}
		for _, row := range rows {
			if row[i].text != "-" {
				errs = append(errs, rowError{row[0].text, row[i].text})
				row[i].text = plaintext.Fit(row[i].text, maxErrorWidth)
			}
		}
	}
	return errs
}

// footnotes prints each error that is not yet on the page in full, such as in its cell or in an
// alert.
func (p *page) footnotes(errs []rowError) {
	if len(errs) == 0 {
		return
	}
	oneLine := func(text string) string { return strings.Join(strings.Fields(text), " ") }
	shown, seen, printed := oneLine(p.String()), map[string]bool{}, 0
	for _, e := range errs {
		if seen[e.text] {
			continue
		}
		seen[e.text] = true
		if strings.Contains(shown, oneLine(e.text)) {
			continue
		}
		if printed++; p.terminal && printed > maxFootnotes {
			p.linef(dim, "  Use -o wide to see all errors in full.")
			return
		}
		p.paragraph(plain, "  ", e.row+": "+e.text)
	}
}
