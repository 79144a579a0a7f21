package xlsx

import (
	"errors"
	"strconv"
	"strings"

	"github.com/xuri/excelize/v2"

	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
)

var (
	errHidden = errors.New("the cell has data, but its row, column or sheet is hidden or filtered out; set hidden_cells to keep or drop such data")
	errMerged = errors.New("the cell is merged with one in a row above; set merged_cells: repeat to give each row that value, or first if it must count only once")
)

// layout records how a sheet is displayed, where that affects its data.
type layout struct {
	// hiddenRanges has the last column of each hidden range, by its first.
	hiddenRanges map[int]int
	// merges has the last row of each merged range, by its first cell.
	merges map[cellAddress]int
}

type cellAddress struct{ row, column int }

// note handles a token outside the sheet's rows. An invalid range covers no cell.
func (l layout) note(t *xmlscan.Token) {
	switch {
	case starts(t, "col") && isHidden(t):
		first, _ := strconv.Atoi(attribute(t, "min"))
		l.hiddenRanges[first], _ = strconv.Atoi(attribute(t, "max"))
	case starts(t, "mergeCell"):
		from, to, _ := strings.Cut(attribute(t, "ref"), ":")
		column, row, _ := excelize.CellNameToCoordinates(from)
		if _, last, _ := excelize.CellNameToCoordinates(to); last > row {
			l.merges[cellAddress{row, column}] = last
		}
	}
}

// hiddenColumns returns whether each column is hidden, by its number.
func (l layout) hiddenColumns() []bool {
	hidden := make([]bool, excelize.MaxColumns+1)
	last := -1
	for column := 1; column < len(hidden); column++ {
		last = max(last, l.hiddenRanges[column])
		hidden[column] = column <= last
	}
	return hidden
}

func isHidden(t *xmlscan.Token) bool {
	hidden, _ := flag(t, "hidden")
	return hidden
}
