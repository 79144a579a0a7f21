package outline

import "strings"

// Site describes a placeholder's surroundings, which decide how its value is checked.
type Site struct {
	// Operand is the column, variable or string that the placeholder alone is assigned to or
	// compared with, in upper case. It is ")" for a function's result, and empty if there is none.
	Operand string
	// Operator stands between the two. It is "=" for IN and INSERT.
	Operator string
	// Argument is the position in a CALL, starting at 1, or 0.
	Argument int
	// Destination is the result of [outline.destination].
	Destination string
	// Nested means that the placeholder is only part of the value: an operand or a function's argument.
	Nested bool
	// CastType is the result of [outline.castType].
	CastType string
	// Sentinel is the nonempty string that stands for NULL, as in NULLIF(:v, 'n/a'), in upper case.
	Sentinel string
	// Converted means that the statement converts the value explicitly.
	Converted bool
	// Verbatim means that the statement relies on the form of the text, as CONVERT with a style does.
	Verbatim bool
	// Pattern means that the value is part of a pattern, such as that of LIKE.
	Pattern bool
	// InExec and SetsVariable are the places where T-SQL truncates a value without an error.
	InExec, SetsVariable bool
}

var (
	converters       = wordSet("CAST TRY_CAST CONVERT TRY_CONVERT STR_TO_DATE DATE TIME YEAR MONTH DAY")
	patternOperators = wordSet("LIKE REGEXP RLIKE")
)

func (o outline) site(i int) Site {
	l := o.lexemes[i]
	before, after := o.at(i-1), o.at(i+1)
	function := o.at(l.parent - 1)
	calculated := arithmetic[before] || arithmetic[after]
	s := Site{
		CastType:  o.castType(i, i),
		Sentinel:  o.sentinel(l.parent),
		Converted: converters[function] || after == "::",
		Verbatim:  calculated || strings.HasSuffix(function, "CONVERT") && after == ",",
		Pattern:   patternOperators[before] || function == "CONCAT" && patternOperators[o.at(l.parent-2)],
		InExec:    strings.HasPrefix(o.at(l.clause), "EXEC"),
	}
	switch {
	case calculated:
		s.Nested = true
	case equality[before], inequality[before]:
		s.Operand, s.Operator = o.at(i-2), before
		s.SetsVariable = before == "=" && o.isAssignedVariable(i-2)
		if start, _ := o.name(i-2, -1); arithmetic[o.at(start)] {
			s.Operand = ""
		}
	case equality[after], inequality[after]:
		end, _ := o.name(i+2, 1)
		s.Operand, s.Operator = o.at(end-1), after
	case l.parent >= 0:
		o.completeListSite(&s, i)
	}
	s.Operand = Unquote(s.Operand)
	s.Destination = o.destination(i, i)
	return s
}

// sentinel returns the string that ends the list at open, if that list belongs to NULLIF.
func (o outline) sentinel(open int) string {
	if o.at(open-1) != "NULLIF" || !strings.HasPrefix(o.at(o.lexemes[open].partner-1), "'") {
		return ""
	}
	return strings.Trim(o.at(o.lexemes[open].partner-1), "'")
}

// Unquote removes the quotes around a name.
func Unquote(name string) string { return strings.Trim(name, "`\"") }

// completeListSite completes the site of a placeholder in parentheses or in a CASE.
func (o outline) completeListSite(s *Site, i int) {
	open := o.lexemes[i].parent
	list := o.lexemes[open]
	clause := o.at(list.clause)
	position := len(o.commas(open, i))
	switch word := o.at(open - 1); {
	case word == "IN" && o.at(open-2) == "NOT":
		s.Operand, s.Operator = o.at(open-3), "<>"
	case word == "IN":
		s.Operand, s.Operator = o.at(open-2), "="
	case clause == "CALL":
		s.Argument = position + 1
	case clause == "VALUES", clause == "VALUE":
		s.Operand, s.Operator = o.element(list.clause-1, position), "="
	case equality[word] && o.at(open-2) == ")":
		s.Operand, s.Operator = o.element(open-2, position), word
	case equality[word] && list.partner == open+2:
		s.Operand, s.Operator = o.at(open-2), word
	default:
		s.Nested = true
	}
}

// commas returns the separators before end in the list that starts at open.
func (o outline) commas(open, end int) (indexes []int) {
	for i := open + 1; i < end; i++ {
		if o.at(i) == "," && o.lexemes[i].parent == open {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// element returns the last token of an element in the list that closes at end, or "".
func (o outline) element(end, position int) string {
	if o.at(end) != ")" {
		return ""
	}
	ends := append(o.commas(o.lexemes[end].partner, end), end)
	if position >= len(ends) {
		return ""
	}
	return o.at(ends[position] - 1)
}

// isAssignedVariable reports whether the tokens up to end are like SET @a or DECLARE @a char(3).
func (o outline) isAssignedVariable(end int) bool {
	if o.at(end) == ")" {
		end = o.lexemes[end].partner - 1
	}
	if !strings.HasPrefix(o.at(end), "@") { // a type
		end--
	}
	if o.at(end) == "AS" {
		end--
	}
	return strings.HasPrefix(o.at(end), "@") && assignmentStart[o.at(end-1)]
}

var assignmentStart = wordSet("DECLARE SET SELECT ,")
