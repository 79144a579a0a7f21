package xlsx

import "fmt"

// zeroFormulas finds a sheet whose writer may have stored zeros in place of its formulas' results.
type zeroFormulas struct {
	// first locates the first formula whose result may be a placeholder.
	first error
	// calculated means that another formula has a real result.
	calculated bool
}

func (t *table) noteFormula(row int, c cell) {
	uncalculated := t.book.recalculates || t.book.manual
	if !c.formula || !uncalculated && !c.streamed {
		return
	}
	if isPlaceholder := c.value == "0" && uncalculated || c.value == "0.0" && c.streamed; !isPlaceholder {
		t.zeros.calculated = true
		return
	}
	if t.zeros.first == nil {
		t.zeros.first = atCell(t.sheet, row, c.column, fmt.Errorf("%w; if every result really is 0, set zero_formulas: keep", errUncalculated))
	}
}

// checkZeros applies zero_formulas to a sheet.
func (t *table) checkZeros() error {
	if t.zeros.calculated || t.ZeroFormulas == "keep" {
		return nil
	}
	return t.zeros.first
}
