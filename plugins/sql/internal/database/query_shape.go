package database

import (
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/outline"
)

// sourceToken is a token that is not blank. Its text is in upper case.
type sourceToken struct {
	text       string
	start, end int
	// depth counts the enclosing parentheses. A parenthesis does not enclose itself.
	depth int
}

func (s *Statement) sourceTokens() (all []sourceToken) {
	depth := 0
	for i := 0; i < len(s.Source); {
		kind, n := dialects[s.driver].syntax.token(s.Source, i)
		text := strings.ToUpper(s.Source[i : i+n])
		if text == ")" {
			depth--
		}
		if kind != blank {
			all = append(all, sourceToken{text, i, i + n, depth})
		}
		if i += max(n, 1); text == "(" {
			depth++
		}
	}
	return all
}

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
		if s.driver == SQLServer && len(item) > 1 && item[1].text == "=" {
			item = item[2:]
		} else if strings.EqualFold(unquoteName(item[len(item)-1]), column) {
			item = item[:len(item)-1]
		}
		for i, l := range item {
			if l.text == "OVER" {
				break
			}
			if outline.IsName(l.text) && (i+1 == len(item) || item[i+1].text != "(") {
				names = append(names, unquoteName(l))
			}
		}
	}
	return names
}

func unquoteName(l sourceToken) string { return strings.Trim(l.text, "\"`[]'") }

func (s *Statement) volatileItems() (items [][]sourceToken) {
	all := append(s.sourceTokens(), sourceToken{text: "FROM"})
	for i, opening := range all {
		if opening.text != "SELECT" && opening.text != "RETURNING" {
			continue
		}
		for start, end := i+1, i+1; end < len(all); end++ {
			l := all[end]
			last := l.depth < opening.depth || l.depth == opening.depth && l.text == "FROM" && all[end-1].text != "DISTINCT"
			if !last && (l.depth != opening.depth || l.text != ",") {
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

func isVolatile(item []sourceToken) bool {
	for i, l := range item {
		if slices.Contains(volatileWords, l.text) || i > 0 && l.text == "(" && slices.Contains(volatileFunctions, item[i-1].text) {
			return true
		}
	}
	return false
}

// namesOf returns the names that a selected expression can have.
func (s *Statement) namesOf(item []sourceToken) []string {
	first, last := item[0], item[len(item)-1]
	switch before := item[max(len(item)-2, 0)].text; {
	case s.driver == SQLServer && len(item) > 1 && item[1].text == "=":
		return []string{unquoteName(first)}
	case last.text != ")" && !strings.Contains("+-*/|<>=.", before):
		return []string{unquoteName(last)}
	case s.driver == Postgres && len(item) > 1 && item[1].text == "(":
		return []string{first.text}
	}
	return []string{strings.ToUpper(s.Source[first.start:last.end])}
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
	isColumn := func(l sourceToken) bool { return l.text[0] != '\'' && strings.EqualFold(unquoteName(l), column) }
	for _, item := range s.assignments() {
		equals := slices.IndexFunc(item, func(l sourceToken) bool { return l.text == "=" })
		if equals < 0 || !slices.ContainsFunc(item[:equals], isColumn) {
			continue
		}
		return !isVolatile(item) && !slices.ContainsFunc(item[equals:], isColumn)
	}
	return false
}

// assignments returns the items of an UPDATE's SET clause.
func (s *Statement) assignments() (items [][]sourceToken) {
	start := 0
	all := s.sourceTokens()
	for i, l := range all {
		switch {
		case l.depth > 0:
		case l.text == "SET":
			start = i + 1
		case start == 0:
		case l.text == ",":
			items = append(items, all[start:i])
			start = i + 1
		case l.text == "WHERE", l.text == "FROM":
			return append(items, all[start:i])
		}
	}
	return append(items, all[start:])
}
