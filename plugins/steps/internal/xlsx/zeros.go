package xlsx

import "fmt"

// zeroFormulas finds a sheet whose writer may have stored zeros in place of its formulas' results.
type zeroFormulas struct {
	// first locates the first formula whose result may be a placeholder.
	first error
	// calculated means that another formula has a real result.
	calculated bool
	// doubtful means that a writer that calculates also stores such zeros.
	doubtful bool
}

func (t *table) noteFormula(row int, c cell) {
	uncalculated := t.book.recalculates || t.book.manual
	if !c.formula || !uncalculated && !c.streamed {
		return
	}
	switch {
	case c.value == "0" && t.book.recalculates:
	case c.value == "0" && t.book.manual, c.value == "0.0" && c.streamed:
		t.zeros.doubtful = true
	default:
		t.zeros.calculated = true
		return
	}
	if t.zeros.first == nil {
		t.zeros.first = atCell(t.sheet, row, c.column, fmt.Errorf("%w; if every result really is 0, set zero_formulas: keep", errUncalculated))
	}
}

// checkZeros applies zero_formulas to a sheet.
func (s *step) checkZeros(t *table, messageID string) error {
	switch {
	case t.zeros.first == nil, t.zeros.calculated, s.ZeroFormulas == "keep":
		return nil
	case s.ZeroFormulas == "fail", !t.zeros.doubtful:
		return t.zeros.first
	}
	const format = "all formulas in sheet %.40q of message %s were read as 0, but may never have been calculated; " +
		"set zero_formulas to keep if the sender calculates them, and to fail otherwise"
	s.log.Warn("accepted a sheet whose formulas are all 0", "message", messageID, "sheet", t.sheet)
	s.Raise(fmt.Sprintf(format, t.sheet, messageID))
	return nil
}
