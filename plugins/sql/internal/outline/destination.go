package outline

import (
	"strconv"
	"strings"
)

var (
	valueStart  = wordSet("( , = SELECT DISTINCT")
	valueEnd    = wordSet(") , ; AS FROM WHERE ORDER LIMIT ON UNION RETURNING WHEN")
	insertStart = wordSet("INSERT REPLACE IGNORE INTO")
	addition    = wordSet("+ -")
	// exactTypes keep every digit in PostgreSQL, unless they have a scale.
	exactTypes = wordSet("NUMERIC DECIMAL TEXT")
)

// destination returns the column, or the position in a CALL, that receives the expression from first
// to last with its fraction intact. It returns "" if there is none: :a * 100 and :a + :b may be whole
// numbers even if :a is not.
func (o outline) destination(first, last int) string {
	if typeAt, start, end, ok := o.cast(first, last); ok && o.driver == postgres && exactTypes[o.at(typeAt)] && o.at(typeAt+1) != "(" {
		return o.destination(start, end)
	}
	before, after := o.at(first-1), o.at(last+1)
	if start, ok := o.name(first-2, -1); ok && addition[before] {
		return o.incrementedColumn(first-2, start+1, last)
	}
	if end, ok := o.name(last+2, 1); ok && addition[after] {
		return o.incrementedColumn(end-1, first, end-1)
	}
	l := o.lexemes[first]
	switch clause := o.at(l.clause); {
	case !valueStart[before], after != "" && !valueEnd[after]:
		return ""
	case before == "=":
		if (clause == "SET" || clause == "UPDATE") && o.equalTo(first-2) == Stored {
			return Unquote(o.at(first - 2))
		}
	case l.parent < 0 && clause == "SELECT":
		return o.selectDestination(first)
	case l.parent >= 0 && clause == "":
		return o.listDestination(first)
	}
	return o.followColumn(first, last, o.destination)
}

// incrementedColumn returns the destination of a sum if it is the sum's other operand, as in
// qty = qty - :n. Any other column might have a fraction of its own.
func (o outline) incrementedColumn(operand, first, last int) string {
	if column := o.destination(first, last); column == Unquote(o.at(operand)) {
		return column
	}
	return ""
}

// listDestination returns the destination of the list element that starts at i.
func (o outline) listDestination(i int) string {
	open := o.lexemes[i].parent
	list := o.lexemes[open]
	position := len(o.commas(open, i))
	// NULLIF(:v, -99.9) may replace the very fraction that would be refused.
	keepsFractions := position == 0 && o.at(list.partner-2) == "," && !strings.Contains(o.at(list.partner-1), ".")
	switch function, clause := o.at(open-1), o.at(list.clause); {
	case function == "COALESCE", function == "IFNULL", function == "NULLIF" && keepsFractions:
		return o.destination(open-1, list.partner)
	case clause == "CALL":
		return strconv.Itoa(position + 1)
	case clause == "VALUES", clause == "VALUE":
		return o.insertColumn(list.clause-1, position)
	}
	return ""
}

// selectDestination returns the destination of the element of INSERT ... SELECT that starts at i.
func (o outline) selectDestination(i int) string {
	commas := o.commas(-1, i)
	for _, comma := range commas {
		if o.at(comma-1) == "*" { // an unknown number of columns
			return ""
		}
	}
	return o.insertColumn(o.lexemes[i].clause-1, len(commas))
}

// Position is the destination in an INSERT without a column list. index starts at 0.
func Position(table string, index int) string { return table + " " + strconv.Itoa(index) }

// insertColumn returns a name from the INSERT column list that closes at end, a [Position] in the
// table that ends there, or "".
func (o outline) insertColumn(end, position int) string {
	if beforeTable, ok := o.name(end, -1); ok && insertStart[o.at(beforeTable)] {
		return Position(Unquote(o.at(end)), position)
	}
	if o.at(end) != ")" {
		return ""
	}
	table := o.lexemes[end].partner - 1 // MERGE has INSERT in its place
	if beforeTable, _ := o.name(table, -1); !insertStart[o.at(beforeTable)] && o.at(table) != "INSERT" {
		return ""
	}
	return Unquote(o.element(end, position))
}
