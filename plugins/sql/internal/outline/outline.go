// Package outline guesses from the words of a statement how it uses each parameter. It has no side
// effects.
//
// It is not a parser, and is wrong for some statements. Do not teach it more syntax: ask the server
// instead, and use these guesses to warn or refuse.
package outline

import (
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Usage is what a statement does with a parameter. It decides how a number is bound.
type Usage int

// The usages.
const (
	// Stored: the value goes straight into a column, a procedure or a text function. Its digits are
	// exact as text, and the server converts them to the type that it needs.
	Stored Usage = iota
	// Matched: the value is tested for equality with a column. As a number, 42 would match '0042'.
	Matched
	// Selected: the value becomes a column of a subquery or result.
	Selected
	// Computed: the value is part of a calculation or comparison.
	Computed
)

// Placeholder is a parameter's place in a statement.
type Placeholder struct {
	Start, End int
	Usage      Usage
	// PairedBy is the operator between this parameter and the next, if those are its only operands.
	PairedBy string
	Site
}

// IsArithmeticPair reports whether PairedBy is an arithmetic operator.
func (p Placeholder) IsArithmeticPair() bool { return arithmetic[p.PairedBy] }

// IsEquality reports whether Operator is =, <> or a synonym.
func (p Placeholder) IsEquality() bool { return equality[p.Operator] }

// IsDirect reports whether the value goes straight into a column or an argument, or is added to its
// column. The type that a server deduces for it is then the type in which it is stored.
func (p Placeholder) IsDirect() bool {
	if p.Nested {
		return p.Destination != "" && p.Verbatim
	}
	return p.Destination != "" || p.Usage == Stored
}

// The values of the driver property.
const (
	postgres  = "postgres"
	mySQL     = "mysql"
	sqlServer = "sqlserver"
	sqlite    = "sqlite"
)

func wordSet(words string) map[string]bool {
	set := map[string]bool{}
	for word := range strings.FieldsSeq(words) {
		set[word] = true
	}
	return set
}

var (
	arithmetic     = wordSet("+ - * / % DIV MOD")
	multiplication = wordSet("* / %")
	inequality     = wordSet("< > <= >= !< !> BETWEEN")
	equality       = wordSet("= == <> != <=> IS")
	textOperators  = wordSet("| :: LIKE GLOB REGEXP MATCH COLLATE")
	conditionStart = wordSet("WHERE AND OR ON NOT WHEN HAVING IF (")
	textFunctions  = wordSet("CAST TRY_CAST CONVERT TRY_CONVERT PARSE TRY_PARSE CONCAT CONCAT_WS REPLACE SUBSTR SUBSTRING TRIM LTRIM RTRIM LENGTH LEN INSTR UPPER LOWER PRINTF JSON JSONB")
	// choices return one of their arguments.
	choices = wordSet("COALESCE IFNULL NULLIF IIF IF")
)

// Token is a token other than a space or comment. Its text is in upper case.
type Token struct {
	Text       string
	Start, End int
	// Depth counts the enclosing parentheses. A parenthesis does not enclose itself.
	Depth int
}

// lexeme is a token, or an operator of several. Every placeholder has the text ":?".
type lexeme struct {
	text       string
	start, end int
	// parent is the enclosing "(" or CASE, or -1. partner links that token and its ")" or END.
	parent, partner int
	// clause is the latest keyword of clauseWords with the same parent, or -1.
	clause int
}

var clauseWords = wordSet("SELECT VALUES VALUE SET UPDATE WHERE FROM EXEC EXECUTE CALL RETURNING ;")

// outline is as much of a statement's structure as is needed to find each parameter's usage.
type outline struct {
	driver  string
	lexemes []lexeme
	inserts bool
}

func newOutline(d string, tokens []Token) outline {
	o := outline{driver: d}
	parent, clause, count := -1, -1, 0
	for _, t := range tokens {
		token, n := t.Text, len(o.lexemes)
		if n > 0 && strings.Trim(o.at(n-1)+token, "<>=!") == "" {
			o.lexemes[n-1].text += token
			continue
		}
		l := lexeme{text: token, start: t.Start, end: t.End, parent: parent, partner: n, clause: clause}
		switch number := strconv.Itoa(count + 1); {
		case d == postgres && o.at(n-1) == "$" && token == number:
			o.lexemes[n-1].text, o.lexemes[n-1].end = ":?", t.End
			count++
			continue
		case d == sqlServer && token == "@P"+number, token == "?" && (d == mySQL || d == sqlite):
			l.text = ":?"
			count++
		case token == "(", token == "CASE":
			parent, clause = n, -1
		case token == ")" && o.at(parent) == "(", token == "END" && o.at(parent) == "CASE":
			o.lexemes[parent].partner, l.partner = n, parent
			parent, clause = o.lexemes[parent].parent, o.lexemes[parent].clause
		case token == "VALUE" && clause >= 0, token == "VALUES" && d == mySQL && clause >= 0: // a column; a function
		case clauseWords[token]:
			clause = n
		case token == "INTO", token == "INSERT":
			o.inserts = true
		}
		o.lexemes = append(o.lexemes, l)
	}
	return o
}

func (o outline) at(i int) string {
	if i < 0 || i >= len(o.lexemes) {
		return ""
	}
	return o.lexemes[i].text
}

// Placeholders describes a driver's placeholders, given a statement's tokens.
func Placeholders(driver string, tokens []Token) (all []Placeholder) {
	o := newOutline(driver, tokens)
	for i, l := range o.lexemes {
		if l.text == ":?" {
			all = append(all, Placeholder{l.start, l.end, o.usage(i, i), o.pairedBy(i), o.site(i)})
		}
	}
	return all
}

func (o outline) pairedBy(i int) string {
	before, operator, after := o.at(i-1), o.at(i+1), o.at(i+3)
	paired := false
	switch {
	case o.at(i+2) != ":?", textOperators[before], textOperators[after], before == "^", after == "^", before == ">>":
	case operator == "*", operator == "/":
		paired = !multiplication[before]
	case operator == "+", operator == "-":
		paired = !arithmetic[before] && !multiplication[after]
	case inequality[operator] && operator != "BETWEEN", equality[operator]:
		paired = (conditionStart[before] || before == "," || before == "SELECT") && !arithmetic[after]
	}
	if paired {
		return operator
	}
	return ""
}

// usage classifies the expression from first to last, whose value is a parameter's.
func (o outline) usage(first, last int) Usage {
	before, after := o.at(first-1), o.at(last+1)
	switch {
	case textOperators[before], textOperators[after]:
		return Stored
	case arithmetic[before], arithmetic[after], inequality[before], inequality[after]:
		return Computed
	case equality[before]:
		return o.equalTo(first - 2)
	case equality[after]:
		if end, ok := o.name(last+2, 1); ok && o.at(end) != "(" && !arithmetic[o.at(end)] {
			return Matched
		}
		return Computed
	case before == "AND", before == "WHEN", before == "CASE", after == "IN", after == "NOT":
		return Computed
	}
	l := o.lexemes[first]
	switch {
	case o.at(l.clause) == "SELECT" && (l.parent >= 0 || !o.inserts):
		return Selected
	case l.parent < 0:
		return Stored
	}
	return o.inside(l.parent, before == "," || after == ",")
}

// inside classifies a value that stands alone in parentheses, in a list, or as a result of CASE.
func (o outline) inside(open int, inList bool) Usage {
	group, function := o.lexemes[open], o.at(open-1)
	clause := o.at(group.clause)
	switch {
	case group.text == "CASE" || choices[function]:
		if o.driver != sqlite {
			return Computed // the server derives one type from all alternatives
		}
		if group.text != "CASE" {
			open--
		}
		return o.usage(open, group.partner)
	case (clause == "VALUES" || clause == "VALUE") && group.parent >= 0:
		return Selected
	case clause == "VALUES", clause == "VALUE", clause == "CALL", textFunctions[function]:
		return Stored
	case function == "IN" && o.at(open-2) == "NOT":
		return o.equalTo(open - 3)
	case function == "IN":
		return o.equalTo(open - 2)
	case IsName(function) && !conditionStart[function] && !clauseWords[function]:
		return Computed
	case inList && function == "=" && clause == "SET": // SET (a, b) = (:a, :b)
		return Stored
	case inList && equality[function]:
		return Matched
	}
	return o.usage(open, group.partner)
}

// equalTo classifies the right side of a comparison or assignment whose left side ends at i.
func (o outline) equalTo(i int) Usage {
	before, ok := o.name(i, -1)
	switch word := o.at(before); {
	case ok && conditionStart[word] && !strings.HasPrefix(o.at(i), "@"):
		return Matched
	case ok && !conditionStart[word] && !arithmetic[word] && (word == "," || IsName(word)):
		return Stored
	}
	return Computed
}

// name skips a qualified name in either direction, and returns the index beyond it.
func (o outline) name(i, step int) (int, bool) {
	for IsName(o.at(i)) && o.at(i+step) == "." {
		i += 2 * step
	}
	return i + step, IsName(o.at(i))
}

// IsName reports whether a token can name a column, table or variable.
func IsName(token string) bool {
	if token == "" || token == "END" || token[0] >= '0' && token[0] <= '9' {
		return false
	}
	first, _ := utf8.DecodeRuneInString(token)
	return unicode.IsLetter(first) || unicode.IsDigit(first) || strings.ContainsRune("_@\"`[", first)
}
