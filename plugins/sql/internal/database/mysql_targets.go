package database

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/outline"
)

// These are queries for [DB.readColumns]. An invisible column has no position in its table.
const (
	mySQLColumns = `SELECT column_name, data_type, numeric_scale, IF(INSTR(extra, 'INVISIBLE'), '', table_name), table_schema
		FROM information_schema.columns WHERE table_schema IN (DATABASE()%s) AND table_name IN (''%[1]s) ORDER BY ordinal_position`
	mySQLArguments = `SELECT ordinal_position, data_type, numeric_scale, '', '' FROM information_schema.parameters
		WHERE routine_type = 'PROCEDURE' AND specific_schema IN (DATABASE()%s) AND specific_name IN (''%[1]s)`
)

// describeMySQL finds the targets in the catalog, because the driver does not describe parameters.
func (db *DB) describeMySQL(ctx context.Context, s *Statement, d *description) error {
	isCall := len(s.Words) > 0 && s.Words[0] == "CALL"
	query := mySQLColumns
	if isCall {
		query = mySQLArguments
	}
	names := s.identifiers()
	columns, err := db.readColumns(ctx, fmt.Sprintf(query, strings.Repeat(", ?", len(names))), slices.Concat(names, names))
	if err != nil {
		return err
	}
	targets := make([]target, len(s.placeholders))
	for i, p := range s.placeholders {
		name := p.Operand
		if isCall {
			name = strconv.Itoa(p.Argument)
		}
		operand := columns.byName[name]
		t := &targets[i]
		t.typeName, t.column = operand.typeName, columns.destination(p)
		stored := columns.byName[t.column]
		if p.Destination == "" && p.Usage == outline.Stored {
			stored = operand
		}
		t.rounds = integerTypes[stored.typeName]
		t.scale, t.hasScale = stored.scale, stored.hasScale
		t.guessesOrder = dateTypes[operand.typeName] || dateTypes[stored.typeName] || dateTypes[p.CastType]
		// A JSON number has its own type, but text is calculated in floating point and compared as text.
		needsType := p.Verbatim && !p.Converted && !t.rounds || p.Operand == ":?"
		t.untyped = needsType && s.declaredKind(i) == Null
	}
	d.targets = targets
	d.columns = columns.byName
	return db.QueryRowContext(ctx, "SELECT VERSION() LIKE '%MariaDB%'").Scan(&d.isMariaDB)
}

var (
	mySQLTimeTypes = wordSet("datetime timestamp")
	// mySQLTime matches a time without words such as PM, which MySQL ignores without a warning.
	mySQLTime = regexp.MustCompile(`^[\dT[:punct:]\s]*(Z|UTC|GMT)?\s*$`)
)

// fitMySQL handles the conversions that neither strict mode nor [DB.CheckWarnings] reveals.
func (s *Statement) fitMySQL(i int, v Value) (Value, error) {
	t := s.target(i)
	switch {
	case t.rounds && exceedsScale(v.Text, 0):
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
