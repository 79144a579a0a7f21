package database

import (
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/outline"
)

var (
	volatileWords     = strings.Fields("OVER CURRENT_TIMESTAMP CURRENT_DATE CURRENT_TIME LOCALTIME LOCALTIMESTAMP UTC_TIMESTAMP 'NOW'")
	volatileFunctions = strings.Fields(`NOW CLOCK_TIMESTAMP STATEMENT_TIMESTAMP TRANSACTION_TIMESTAMP SYSDATE CURDATE CURTIME GETDATE GETUTCDATE
		SYSDATETIME SYSUTCDATETIME SYSDATETIMEOFFSET RANDOM RAND RANDOMBLOB UUID NEWID GEN_RANDOM_UUID UUID_GENERATE_V4`)
)

// VolatileColumns returns the names, in upper case, of the selected expressions that use the clock, a
// random value or a window function. Their values can change although the row does not.
func (s *Statement) VolatileColumns() (names []string) {
	for _, item := range s.volatileItems() {
		names = append(names, s.namesOf(item)...)
	}
	return names
}

// VolatileInputs returns the names, in upper case, that the expression of a volatile column may read as
// columns. It omits the definition of a window.
func (s *Statement) VolatileInputs(column string) (names []string) {
	for _, item := range s.volatileItems() {
		if !slices.Contains(s.namesOf(item), strings.ToUpper(column)) {
			continue
		}
		if s.driver == SQLServer && len(item) > 1 && item[1].Text == "=" {
			item = item[2:]
		} else if strings.EqualFold(unquoteName(item[len(item)-1]), column) {
			item = item[:len(item)-1]
		}
		for i, l := range item {
			if l.Text == "OVER" {
				break
			}
			if outline.IsName(l.Text) && (i+1 == len(item) || item[i+1].Text != "(") {
				names = append(names, unquoteName(l))
			}
		}
	}
	return names
}

func unquoteName(l outline.Token) string { return strings.Trim(l.Text, "\"`[]'") }

func (s *Statement) volatileItems() (items [][]outline.Token) {
	all := append(s.tokens(s.Source), outline.Token{Text: "FROM"})
	for i, opening := range all {
		if opening.Text != "SELECT" && opening.Text != "RETURNING" {
			continue
		}
		for start, end := i+1, i+1; end < len(all); end++ {
			l := all[end]
			last := l.Depth < opening.Depth || l.Depth == opening.Depth && l.Text == "FROM" && all[end-1].Text != "DISTINCT"
			if !last && (l.Depth != opening.Depth || l.Text != ",") {
				continue
			}
			if item := all[start:end]; isVolatile(item) {
				items = append(items, item)
			}
			if start = end + 1; last {
				break
			}
		}
	}
	return items
}

func isVolatile(item []outline.Token) bool {
	for i, l := range item {
		if slices.Contains(volatileWords, l.Text) || i > 0 && l.Text == "(" && slices.Contains(volatileFunctions, item[i-1].Text) {
			return true
		}
	}
	return false
}

// namesOf returns the names that a selected expression can have.
func (s *Statement) namesOf(item []outline.Token) []string {
	first, last := item[0], item[len(item)-1]
	switch before := item[max(len(item)-2, 0)].Text; {
	case s.driver == SQLServer && len(item) > 1 && item[1].Text == "=":
		return []string{unquoteName(first)}
	case last.Text != ")" && !strings.Contains("+-*/|<>=.", before):
		return []string{unquoteName(last)}
	case s.driver == Postgres && len(item) > 1 && item[1].Text == "(":
		return []string{first.Text}
	}
	return []string{strings.ToUpper(s.Source[first.Start:last.End])}
}

// Filters reports whether a query has a condition or a join, so that a row can enter its result
// after it was written.
func (s *Statement) Filters() bool {
	return slices.ContainsFunc(s.Words, func(w string) bool { return w == "WHERE" || w == "JOIN" || w == "HAVING" || w == "APPLY" })
}

// Destroys reports whether a statement may discard a column's value. Only an UPDATE is known not to, if it
// leaves the column alone, derives it from its old value, or stamps it with the time.
func (s *Statement) Destroys(column string) bool {
	if slices.Index(s.Words, "UPDATE") != 0 || slices.Contains(s.Words, "DELETE") {
		return true
	}
	isColumn := func(l outline.Token) bool { return l.Text[0] != '\'' && strings.EqualFold(unquoteName(l), column) }
	for _, item := range s.assignments() {
		equals := slices.IndexFunc(item, func(l outline.Token) bool { return l.Text == "=" })
		if equals < 0 || !slices.ContainsFunc(item[:equals], isColumn) {
			continue
		}
		return !isVolatile(item) && !slices.ContainsFunc(item[equals:], isColumn)
	}
	return false
}

// assignments returns the items of an UPDATE's SET clause.
func (s *Statement) assignments() (items [][]outline.Token) {
	start := 0
	all := s.tokens(s.Source)
	for i, l := range all {
		switch {
		case l.Depth > 0:
		case l.Text == "SET":
			start = i + 1
		case start == 0:
		case l.Text == ",":
			items = append(items, all[start:i])
			start = i + 1
		case l.Text == "WHERE", l.Text == "FROM":
			return append(items, all[start:i])
		}
	}
	return append(items, all[start:])
}
