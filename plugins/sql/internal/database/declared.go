package database

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/outline"
)

// Declare sets the types that the user has given to a port's parameters, in place of the casts of
// castPairs. Call it before [DB.Describe].
func (s *Statement) Declare(kinds map[string]Kind) {
	s.declared, s.SQL = kinds, s.uncast
	s.findPlaceholders()
	// These stay numbers in a test for equality. MySQL would compare a decimal with text in floating point.
	for i, p := range s.placeholders {
		kind := s.declaredKind(i)
		if p.Usage == outline.Matched && (kind == Integer || kind == Decimal && s.driver == SQLite) {
			s.placeholders[i].Usage = outline.Selected
		}
	}
}

// declaredKind returns the declared type of placeholder i, or Null.
func (s *Statement) declaredKind(i int) Kind { return s.declared[s.Names[i]] }

// Untyped returns the parameters whose type matters, but is unknown to the server or only its guess.
func (s *Statement) Untyped() (names []string) {
	for i, name := range s.Names {
		if t := s.target(i); (t.untyped || t.inIntegerMath) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

var (
	errUntyped    = errors.New("the server does not know its type, so it may confuse this number with text; declare it under types")
	errRejected   = errors.New("the server does not accept its declared type here; change that type to text, or CAST the parameter in the statement")
	errRounded    = fmt.Errorf("%w by rounding it to an integer; correct the message, or use ROUND in the statement", ErrAltered)
	errNotAmount  = fmt.Errorf("%w by reading it in the server's locale; send a plain number such as 1250.50", ErrAltered)
	errNotInteger = fmt.Errorf("%w, because it expects an integer here; correct the message, CAST the parameter to a decimal, or declare it as decimal under types", ErrAltered)
)

// WholeNumber returns the digits of a number such as 10.000 or 1e3. It reports false for a fraction.
func WholeNumber(text string) (string, bool) {
	d, ok := parseDecimal(text)
	return decimal{sign: d.sign, whole: d.whole}.String(), ok && strings.Trim(d.fraction, "0") == ""
}

// fitInteger removes zeros after the point, which PostgreSQL and SQL Server reject in an integer's
// text. In a calculation they stay, because 10.0 / 4 must not become 2.
func (s *Statement) fitInteger(i int, v Value) Value {
	t := s.target(i)
	if !integerTypes[t.typeName] || t.inIntegerMath || s.driver == MySQL || v.Kind != Text && v.Kind != Decimal {
		return v
	}
	if s.driver == SQLServer && v.Kind == Decimal { // it is bound as a decimal
		return v
	}
	if whole, ok := WholeNumber(v.Text); ok {
		v.Text = whole
	}
	return v
}

// checkNumber compares a number with the type that PostgreSQL or SQL Server has deduced.
func (s *Statement) checkNumber(i int, v Value) error {
	t := s.target(i)
	d, isNumber := parseDecimal(strings.TrimSpace(v.Text))
	if s.driver == Postgres && t.typeName == "money" && !isNumber && strings.TrimSpace(v.Text) != "" {
		return errNotAmount
	}
	if !v.Kind.isNumber() && (v.Kind != Text || s.driver != Postgres || !t.mayRound) {
		return nil
	}
	isWhole := strings.Trim(d.fraction, "0") == ""
	switch {
	case t.rounds && !isWhole:
		return errRounded
	case t.mayRound && s.driver == Postgres && d.fraction != "": // its own error names no parameter
		return errNotInteger
	case t.mayRound && !isWhole:
		return errNotInteger
	case t.inIntegerMath: // validation reports it
	case t.untyped && s.declaredKind(i) != Null:
		return errRejected
	case t.untyped:
		return errUntyped
	}
	return nil
}

// reportDoubt adds a parameter to the alert about values that were sent without a reliable type.
func (d *description) reportDoubt(name string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if slices.Contains(d.doubtful, name) {
		return
	}
	d.doubtful = append(d.doubtful, name)
	const format = "the server has no reliable type for :%s, so it may drop fractions or confuse numbers with text; " +
		"check the written rows, and declare each parameter under types, or CAST it if it is already declared"
	d.warn("types", fmt.Sprintf(format, strings.Join(d.doubtful, ", :")))
}
