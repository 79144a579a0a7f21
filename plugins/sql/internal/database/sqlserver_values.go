package database

import (
	"fmt"
	"regexp"
	"strings"
	"time"
	"unicode/utf16"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/outline"
)

// fitSQLServer refuses values that SQL Server alters without an error, and rewrites ambiguous dates.
func (s *Statement) fitSQLServer(i int, v Value) (Value, error) {
	t := s.target(i)
	isBlank := v.Kind == Text && strings.TrimSpace(v.Text) == ""
	switch {
	case t.limit > 0 && sqlServerLength(v) > t.limit:
		return v, fmt.Errorf("%w by truncating it to %s(%d); correct the message, or increase that length", ErrAltered, t.typeName, t.limit)
	case isBlank && t.isNumber() && s.placeholders[i].Usage == outline.Matched:
		return v, fmt.Errorf("%w, because empty text matches the number 0; correct the message", ErrAltered)
	case t.typeName == "datetime", t.typeName == "smalldatetime":
		return unambiguousDatetime(v), nil
	case t.dayFirst && isAmbiguousDate(v.Text):
		s.described.Load().warn("date-order:"+s.Names[i], fmt.Sprintf("SQL Server does not report the type of parameter :%s, and the login's language swaps its month and day in a datetime column; "+
			"check the written dates, and give the parameter a type, as in CAST(:%[1]s AS datetime2)", s.Names[i]))
	}
	return v, s.checkNumber(i, v)
}

// sqlServerLength ignores trailing spaces, as the server does for a column.
func sqlServerLength(v Value) int {
	switch v.Kind {
	case Binary:
		return len(v.Text)
	case Bool:
		return 1
	}
	return len(utf16.Encode([]rune(strings.TrimRight(v.Text, " "))))
}

// yearFirst matches a date and an optional time without an offset. Its groups are the year, month,
// day, time, milliseconds, and AM or PM.
var yearFirst = regexp.MustCompile(`^\s*(\d{4})[-/.](\d\d?)[-/.](\d\d?)(?:(?:T| +)([\d:]+)(?:(\.\d{1,3})\d*)?( *[AaPp][Mm])?)?Z?\s*$`)

func isAmbiguousDate(text string) bool {
	return yearFirst.MatchString(text) && !strings.Contains(text, "T")
}

// unambiguousDatetime writes a time as YYYYMMDD hh:mm:ss.mmm, which datetime reads alike in every
// language. SET DATEFORMAT would also change the meaning of 01/03/2026 in messages and procedures.
func unambiguousDatetime(v Value) Value {
	if t, err := time.Parse(time.RFC3339Nano, v.Text); err == nil && v.Kind == Instant {
		return Value{Text, t.UTC().Format("20060102 15:04:05.000")}
	}
	m := yearFirst.FindStringSubmatch(v.Text)
	if m == nil {
		return v
	}
	text := fmt.Sprintf("%s%02s%02s %s", m[1], m[2], m[3], strings.Join(m[4:], ""))
	return Value{Text, strings.TrimSpace(text)}
}
