package database

import (
	"context"
	"database/sql"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// mySQLConversion is the warning for text that is only partly a number or a time.
const mySQLConversion = "1292"

// mySQLTruncated is the warning for a value of which a column has stored only the start.
const mySQLTruncated = "1265"

// mySQLTruncations are the errors for values that do not fit. IGNORE turns them into warnings.
var mySQLTruncations = wordSet("1264 1265 1366 1406")

// CheckWarnings fails with [ErrAltered] if MySQL altered one of args in the statement that has just
// run. Strict mode does not cover comparisons, so id = '7-B' finds row 7 with only a warning.
// Warnings about the table's own data are ignored. The caller must roll back after an error.
func (db *DB) CheckWarnings(ctx context.Context, tx *sql.Tx, s *Statement, args []any) error {
	if s.driver != MySQL || len(args) == 0 {
		return nil
	}
	ignores := slices.Contains(s.Words, "IGNORE")
	if s.Words[0] == "INSERT" && !ignores && !slices.Contains(s.Words, "SELECT") {
		return nil // strict mode covers it, which saves a round trip for each row
	}
	sets, err := db.Read(ctx, tx, "SHOW WARNINGS", nil, 64<<20)
	if err != nil || len(sets) == 0 {
		return err
	}
	zones := &storedZones{db: db, tx: tx, statement: s, args: args, columns: map[int]string{}}
	for _, row := range sets[0].Rows {
		level, code, text := row[0].Text, row[1].Text, row[2].Text
		switch {
		case level == "Note": // trailing spaces, or rounded decimals
		case ignores && mySQLTruncations[code]:
			err = checkTruncation(ctx, zones, code, text)
		case code == mySQLConversion:
			err = db.checkConversion(s, args, text)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func checkTruncation(ctx context.Context, zones *storedZones, code, warning string) error {
	if code == mySQLTruncated {
		_, rest, _ := strings.Cut(warning, "'")
		column, _, _ := strings.Cut(rest, "'")
		if explained, err := zones.explain(ctx, strings.ToUpper(column)); explained {
			return err
		}
	}
	return fmt.Errorf("%w to fit its column (warning %s: %s); correct the message", ErrAltered, code, warning)
}

func (db *DB) checkConversion(s *Statement, args []any, warning string) error {
	kind, _, _ := strings.Cut(warning, "'")
	for i, arg := range args {
		if !s.causedWarning(i, arg, warning) {
			continue
		}
		z, zoned := s.described.Load().parseZoned(arg)
		if !zoned || !z.isReadAs(kind) {
			return fmt.Errorf("parameter :%s: %w to compare it with another type (warning %s); correct the message or the port's types", s.Names[i], ErrAltered, mySQLConversion)
		}
		if err := db.checkComparedZone(s, i, z); err != nil {
			return err
		}
	}
	return nil
}

var (
	// unescaped matches as much of a value as every server quotes unchanged in a warning.
	unescaped     = regexp.MustCompile(`^[^'?\\[:^print:]]{0,28}`)
	leadingNumber = regexp.MustCompile(`^[-+]?(\d+\.?\d*|\.\d+)(E[-+]?\d+)?`)
)

func quotedForm(value string) string {
	return strings.ToUpper(strings.TrimSpace(unescaped.FindString(value)))
}

// causedWarning reports whether the argument of placeholder i caused a conversion warning. The
// warning identifies its cause only by quoting the converted text.
func (s *Statement) causedWarning(i int, arg any, warning string) bool {
	p, t := s.placeholders[i], s.target(i)
	kind, rest, _ := strings.Cut(warning, "'")
	quoted := quotedForm(rest)
	// Comparisons convert a column or variable to DOUBLE or DECIMAL, so INTEGER comes from a CAST.
	isCast := strings.Contains(kind, "INTEGER")
	if p.Converted || p.Pattern || p.Argument > 0 && isCast {
		return false
	}
	switch arg := arg.(type) {
	case int64: // it matched text that merely starts with this number
		mayMatchText := p.IsEquality() && p.Operand != "" && (t.typeName == "" || t.mayBeText())
		converted, _ := strconv.ParseFloat(leadingNumber.FindString(quoted), 64) // without digits, it is 0
		return (mayMatchText || p.Argument > 0) && !isCast && converted == float64(arg)
	case string:
		if t.isText() && p.Argument == 0 || s.testsFor(i, arg) || utcTime.MatchString(arg) {
			return false
		}
		if p.Nested && quoted != "" {
			return strings.Contains(strings.ToUpper(arg), quoted)
		}
		return quotedForm(arg) == quoted
	}
	return false
}

var utcTime = regexp.MustCompile(`^\d{4}-\d\d-\d\d[T ][\d:.]+ ?(Z|UTC|GMT|\+00(:?00)?)$`)
