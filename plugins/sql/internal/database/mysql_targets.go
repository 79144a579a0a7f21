package database

import (
	"context"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/outline"
)

// describeMySQL finds the targets in the catalog, because the driver does not describe parameters.
func (db *DB) describeMySQL(ctx context.Context, s *Statement, d *description) error {
	isCall := len(s.Words) > 0 && s.Words[0] == "CALL"
	query := "SELECT column_name, data_type FROM information_schema.columns WHERE table_schema IN (DATABASE()%s) AND table_name IN (''%[1]s)"
	if isCall {
		query = "SELECT ordinal_position, data_type FROM information_schema.parameters WHERE routine_type = 'PROCEDURE' AND specific_schema IN (DATABASE()%s) AND specific_name IN (''%[1]s)"
	}
	names := s.identifiers() // any of them may be a schema, table or procedure
	sets, err := db.Read(ctx, db, fmt.Sprintf(query, strings.Repeat(", ?", len(names))), slices.Concat(names, names), 16<<20)
	if err != nil {
		return err
	}
	byName := map[string]target{}
	for _, row := range sets[0].Rows {
		name, t := strings.ToUpper(row[0].Text), target{typeName: row[1].Text}
		if other, repeated := byName[name]; repeated {
			t = commonTarget(t, other)
		}
		byName[name] = t
	}
	targets := make([]target, len(s.placeholders))
	for i, p := range s.placeholders {
		name := p.Operand
		if isCall {
			name = strconv.Itoa(p.Argument)
		}
		targets[i] = byName[name]
		if p.Destination != "" || p.Usage != outline.Stored {
			name = p.Destination
		}
		targets[i].rounds = integerTypes[byName[name].typeName]
		// A JSON number has its own type, but text is calculated in floating point and compared as text.
		needsType := p.Verbatim && !p.Converted && !targets[i].rounds || p.Operand == ":?"
		targets[i].untyped = needsType && s.declaredKind(i) == Null
	}
	d.targets = targets
	d.columns = byName
	return db.QueryRowContext(ctx, "SELECT VERSION() LIKE '%MariaDB%'").Scan(&d.isMariaDB)
}

func (s *Statement) identifiers() (names []any) {
	seen := map[string]bool{}
	for _, l := range s.tokens(s.Source) {
		if name := outline.Unquote(s.Source[l.Start:l.End]); outline.IsName(l.Text) && !seen[name] {
			names, seen[name] = append(names, name), true
		}
	}
	return names
}

// textOrNumber is the type of a name that belongs to a text column and to a numeric one.
const textOrNumber = "text or number"

// commonTarget returns a target whose checks are valid for two columns of the same name.
func commonTarget(a, b target) target {
	switch {
	case a == b, a.isText() && b.isText(), integerTypes[a.typeName] && integerTypes[b.typeName]:
		return a
	case mySQLTimeTypes[a.typeName] && mySQLTimeTypes[b.typeName]:
		return a
	case a.isNumber() && b.isNumber():
		return target{typeName: "decimal"}
	case (a.mayBeText() || a.isNumber()) && (b.mayBeText() || b.isNumber()):
		return target{typeName: textOrNumber}
	}
	return target{}
}

func (t target) mayBeText() bool { return t.isText() || t.typeName == textOrNumber }

var (
	mySQLTimeTypes = wordSet("datetime timestamp")
	// mySQLTime matches a time without words such as PM, which MySQL ignores without a warning.
	mySQLTime = regexp.MustCompile(`^[\dT[:punct:]\s]*(Z|UTC|GMT)?\s*$`)
)

// fitMySQL handles the conversions that neither strict mode nor [DB.CheckWarnings] reveals.
func (s *Statement) fitMySQL(i int, v Value) (Value, error) {
	t := s.target(i)
	switch {
	case t.rounds && hasFraction(v.Text):
		return v, errRounded
	case v.Kind == Text && mySQLTimeTypes[t.typeName] && !mySQLTime.MatchString(v.Text):
		return v, fmt.Errorf("%w, which is not a time such as 2026-01-31 21:30:00; correct the message, or use STR_TO_DATE in the statement", ErrAltered)
	case v.Kind == Bool && t.mayBeText(): // as the number 0, false would match nearly any text
		return Value{Text, map[string]string{"false": "0", "true": "1"}[v.Text]}, nil
	case v.Kind == Text && t.isNumber() && s.hasTextAlternative(i):
		if _, isNumber := parseDecimal(strings.TrimSpace(v.Text)); !isNumber {
			return Value{}, nil // NULL matches no number
		}
	}
	return v, nil
}

// hasFraction ignores the error of floating-point arithmetic, in which 19.99 * 100 is not 1999.
func hasFraction(text string) bool {
	f, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	return err == nil && math.Abs(f-math.Round(f)) > max(1e-9, math.Abs(f)*1e-15)
}

// hasTextAlternative reports whether the value may match a text column instead, as in
// id = :key OR code = :key.
func (s *Statement) hasTextAlternative(i int) bool {
	if p := s.placeholders[i]; p.Usage != outline.Matched || p.Operator != "=" || !slices.Contains(s.Words, "OR") {
		return false
	}
	for j, p := range s.placeholders {
		comparesText := p.Pattern || p.Usage == outline.Matched && s.target(j).isText()
		if comparesText && s.Names[j] == s.Names[i] {
			return true
		}
	}
	return false
}
