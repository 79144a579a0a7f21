package outline

import "strings"

var (
	textTypes              = wordSet("TEXT VARCHAR NVARCHAR")
	resultStart, resultEnd = wordSet("THEN ELSE"), wordSet("WHEN ELSE END")
	// passOnFirst are the functions that return their first argument, apart from its padding.
	passOnFirst = wordSet("NULLIF TRIM BTRIM LTRIM RTRIM")
	passOnAny   = wordSet("COALESCE IFNULL ISNULL")
)

// cast returns the type and the extent of a cast whose operand is the expression from first to last.
func (o outline) cast(first, last int) (typeAt, start, end int, ok bool) {
	typeAt, open := last+2, o.lexemes[first].parent
	switch {
	case o.at(last+1) == "AS" && open == first-1 && strings.HasSuffix(o.at(open-1), "CAST"):
		return typeAt, open - 1, o.lexemes[open].partner, true
	case o.at(last+1) == "::" && o.at(typeAt+1) == "(":
		return typeAt, first, o.lexemes[typeAt+1].partner, true
	}
	return typeAt, first, typeAt, o.at(last+1) == "::" && o.at(typeAt) != ""
}

// castType returns the first type other than text that the value from first to last is cast to, or "".
func (o outline) castType(first, last int) string {
	before, after, open := o.at(first-1), o.at(last+1), o.lexemes[first].parent
	function, isArgument := o.at(open-1), (before == "(" || before == ",") && (after == ")" || after == ",")
	switch typeAt, start, end, isCast := o.cast(first, last); {
	case isCast && textTypes[o.at(typeAt)]:
		return o.castType(start, end)
	case isCast && (o.at(typeAt+1) == "WITH" || o.at(typeAt+4) == "WITH" && o.at(typeAt+1) == "("): // WITH TIME ZONE
		return strings.ToLower(o.at(typeAt)) + "tz"
	case isCast:
		return strings.ToLower(o.at(typeAt))
	case isArgument && (passOnAny[function] || passOnFirst[function] && before == "("):
		return o.castType(open-1, o.lexemes[open].partner)
	case before == "(" && after == ")" && !IsName(function), o.at(open) == "CASE" && resultStart[before] && resultEnd[after]:
		return o.castType(open, o.lexemes[open].partner)
	}
	return o.followColumn(first, last, o.castType)
}

// followColumn returns the first result of find for the uses of s.n, if the expression from first to
// last is the :n of (SELECT :n AS n) s.
func (o outline) followColumn(first, last int, find func(first, last int) string) (found string) {
	l := o.lexemes[first]
	if l.parent < 0 || o.at(l.clause) != "SELECT" || o.at(first-1) != "SELECT" && o.at(first-1) != "," || o.at(last+1) != "AS" {
		return ""
	}
	table := o.lexemes[l.parent].partner + 1
	if o.at(table) == "AS" {
		table++
	}
	for i := max(table, last) + 1; i < len(o.lexemes) && found == ""; i++ {
		if o.at(i) == o.at(table) && o.at(i+1) == "." && o.at(i+2) == o.at(last+2) {
			found = find(i, i+2)
		}
	}
	return found
}
