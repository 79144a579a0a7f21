package database

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// ErrAltered is wrapped by the error for a value that the server would silently convert or truncate.
var ErrAltered = errors.New("the server would alter the value")

// target is the column, variable or procedure parameter that a value is assigned to or compared with.
type target struct {
	// typeName is in lower case and has no length. It is empty if the type is unknown.
	typeName string
	// limit is the length at which the server silently truncates the value, or 0.
	limit int
	// rounds means that the value ends up in an integer, so that a fraction would be lost.
	rounds bool
	// scale is the number of decimal places that the column keeps, if hasScale is set.
	scale    int
	hasScale bool
	// guessesOrder means that the server reads a date, and the user has not stated its order.
	guessesOrder bool
	// dropsZone means that the server ignores the zone of a time, without an error or a warning.
	dropsZone bool
	// castLater means that the value is text until the statement casts it, as in NULLIF(:at, '')::timestamp.
	castLater bool
	// column is the MySQL column that receives the value, in upper case, if it is known.
	column string
	// mayRound means that the server expects an integer, although a fraction may be valid, as in qty * :price.
	mayRound bool
	// untyped means that the type matters, but the server neither knows nor gets it.
	untyped bool
	// inIntegerMath means that the server calculates with an integer, which the user may not intend.
	inIntegerMath bool
	// cast is the type that PostgreSQL gets with each value, if any.
	cast string
	// dayFirst means that the type is unknown, and the login reads 2026-03-01 as January 3.
	dayFirst bool
	// nullType is the result of [deducedType.nullType].
	nullType string
}

var (
	textTypes     = wordSet("char nchar varchar nvarchar varbinary tinytext text mediumtext longtext")
	integerTypes  = wordSet("tinyint smallint mediumint int bigint")
	fractionTypes = wordSet("decimal numeric float double real money smallmoney")
	dateTypes     = wordSet("date timestamp timestamptz datetime datetime2 smalldatetime datetimeoffset")
)

func (t target) isText() bool   { return textTypes[t.typeName] }
func (t target) isNumber() bool { return integerTypes[t.typeName] || fractionTypes[t.typeName] }

// description holds the target of each placeholder.
type description struct {
	targets []target
	// columns has the columns of a MySQL statement's tables, by their names in upper case.
	columns   map[string]target
	isMariaDB bool
	// zone is the time zone that columns without one are taken to have.
	zone *time.Location
	warn func(code, text string)

	mu sync.Mutex
	// doubtful has the parameters of reportDoubt.
	doubtful []string
}

// Describe asks the server for the types that a statement's parameters are converted to, so that
// [Statement.Bind] can check their values. It reports whether the types have changed. warn gets the
// alerts about values that cannot be checked. SQLite needs no such checks.
func (db *DB) Describe(ctx context.Context, s *Statement, warn func(code, text string)) (changed bool, err error) {
	if len(s.Names) == 0 && s.driver != Postgres {
		return false, nil
	}
	ctx, cancel := db.Bound(ctx)
	defer cancel()
	d := &description{zone: time.UTC, warn: warn}
	switch s.driver {
	case Postgres:
		err = db.describePostgres(ctx, s, d)
	case MySQL:
		err = db.describeMySQL(ctx, s, d)
	case SQLServer:
		d.targets, err = db.sqlServerTargets(ctx, s, warn)
	default:
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("look up the parameters' types: %w", err)
	}
	old := s.described.Swap(d)
	return old == nil || !slices.Equal(old.targets, d.targets) || old.zone.String() != d.zone.String(), nil
}

func (s *Statement) target(i int) target {
	if d := s.described.Load(); d != nil {
		return d.targets[i]
	}
	return target{}
}

// fit returns the value to bind to placeholder i, or an error if the server would alter it.
func (s *Statement) fit(i int, v Value) (Value, error) {
	if v.Kind == Null || s.testsFor(i, v.Text) {
		return v, nil
	}
	v, err := s.fitTime(i, v)
	if err != nil {
		return v, err
	}
	v = s.fitInteger(i, v)
	switch s.driver {
	case MySQL:
		v, err = s.fitMySQL(i, v)
	case Postgres:
		err = s.checkNumber(i, v)
	case SQLServer:
		v, err = s.fitSQLServer(i, v)
	}
	if t := s.target(i); err == nil && t.hasScale && exceedsScale(v.Text, t.scale) {
		err = fmt.Errorf("%w by rounding it to %d decimal places; correct the message, or write ROUND(:%s, %[2]d) in the statement", ErrAltered, t.scale, s.Names[i])
	}
	return v, err
}

// exceedsScale ignores the error of floating-point arithmetic, in which 19.99 * 100 is not 1999.
func exceedsScale(text string, scale int) bool {
	f, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	f *= math.Pow10(scale)
	return err == nil && math.Abs(f-math.Round(f)) > max(1e-6, math.Abs(f)*1e-15)
}

// testsFor reports whether the statement handles this value itself, as in :id = 'all' OR id = :id, or in NULLIF(:id, 'all').
func (s *Statement) testsFor(i int, text string) bool {
	for j := range s.placeholders {
		operand := s.placeholders[j].Operand
		if strings.HasPrefix(operand, "'") && s.Names[j] == s.Names[i] && strings.EqualFold(strings.Trim(operand, "'"), text) {
			return true
		}
	}
	return text != "" && strings.EqualFold(s.placeholders[i].Sentinel, text)
}
