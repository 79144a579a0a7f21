package database

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	mssql "github.com/microsoft/go-mssqldb"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/outline"
)

// findPlaceholders completes a parsed statement.
func (s *Statement) findPlaceholders() {
	if len(s.Names) == 0 {
		return
	}
	s.placeholders = outline.Placeholders(string(s.driver), s.tokens(s.SQL))
	if len(s.placeholders) != len(s.Names) { // one adjoins a word, which the server will reject
		s.placeholders = make([]outline.Placeholder, len(s.Names))
	}
}

// castPairs casts :a + :b to numbers, because PostgreSQL cannot deduce their types, and a receive
// location cannot declare them.
func (s *Statement) castPairs() {
	if s.driver != Postgres {
		return
	}
	casts := map[int]string{}
	for i, p := range s.placeholders {
		if p.IsArithmeticPair() {
			casts[i] = s.SQL[p.Start:p.End] + "::numeric"
		}
	}
	if len(casts) > 0 {
		s.SQL = s.replace(casts)
		s.findPlaceholders()
		s.castPairs()
	}
}

// replace returns the SQL with other text for some placeholders.
func (s *Statement) replace(texts map[int]string) string {
	if len(texts) == 0 {
		return s.SQL
	}
	var b strings.Builder
	copied := 0
	for i, p := range s.placeholders {
		if text, ok := texts[i]; ok {
			b.WriteString(s.SQL[copied:p.Start] + text)
			copied = p.End
		}
	}
	return b.String() + s.SQL[copied:]
}

// Bind returns the SQL to run and its arguments, given the value of each name. No driver can bind
// a decimal, so its digits are bound as text, and the SQL converts them where a number is needed.
func (s *Statement) Bind(value func(name string) (Value, error)) (query string, args []any, err error) {
	if len(s.Names) == 0 && s.driver == SQLServer {
		return s.SQL, unusedArgument(), nil
	}
	b := binding{Statement: s, args: make([]any, len(s.Names)), casts: map[int]string{}}
	for i, name := range s.Names {
		v, err := value(name)
		if err == nil {
			err = b.add(i, v)
		}
		if err != nil {
			return "", nil, fmt.Errorf("parameter :%s: %w", name, err)
		}
	}
	return b.declarations + s.replace(b.casts), b.args, nil
}

// binding is one execution of a statement.
type binding struct {
	*Statement
	args         []any
	casts        map[int]string
	declarations string
}

func (b *binding) add(i int, v Value) (err error) {
	if v, err = b.fit(i, v); err != nil {
		return err
	}
	b.args[i] = v.Arg(b.driver)
	switch {
	case b.driver == Postgres:
		b.castPostgres(i, v)
	case v.Kind == Null && b.driver == SQLServer:
		b.null(i)
	case v.Kind == Instant && b.driver == MySQL:
		b.casts[i] = "CAST(? AS datetime(6))"
	case v.Kind.isNumber():
		err = b.number(i, v)
	}
	return err
}

// decimalLimits holds the maximum precision and scale of each server's decimal type.
var decimalLimits = map[Driver]struct{ precision, scale int }{MySQL: {65, 30}, SQLServer: {38, 38}}

func (b *binding) number(i int, v Value) error {
	use := b.placeholders[i].Usage
	_, asText := b.args[i].(string)
	switch {
	case !asText && use == outline.Matched && b.driver == MySQL && b.target(i).mayBeText():
		// As a number, 42 would match '42a'. Other columns need it: text matches nothing in a BIT index.
		b.args[i] = v.Text
	case !asText && use == outline.Matched && b.driver == SQLServer:
		b.args[i] = mssql.VarChar(v.Text)
	case !asText:
	case b.isKnownNumber(i):
		return b.decimal(i, v.Text)
	case use == outline.Stored, use == outline.Matched:
		// SQL Server does not convert text with an exponent to a decimal column.
		if d, ok := parseDecimal(v.Text); ok && b.driver == SQLServer && strings.ContainsAny(v.Text, "eE") && d.fits(SQLServer) {
			b.args[i] = d.String()
		}
	case b.driver != SQLite:
		return b.decimal(i, v.Text)
	default:
		if _, exact := exactFloat(v.Text); exact || use == outline.Computed {
			b.casts[i] = "CAST(? AS REAL)" // NUMERIC would make 5.0 an integer, and 5.0 / 2 equal to 2
		}
	}
	return nil
}

// isKnownNumber reports whether the server or the declaration requires a number, whatever the usage.
// A column of unknown type still gets text, which it converts exactly or rejects.
func (b *binding) isKnownNumber(i int) bool {
	t := b.target(i)
	if b.driver == SQLite || t.mayBeText() {
		return false
	}
	return t.isNumber() || b.declaredKind(i).isNumber() && !b.placeholders[i].IsDirect()
}

// decimal gives a number the type that it would have as a literal.
func (b *binding) decimal(i int, text string) error {
	d, ok := parseDecimal(text)
	if ok && !d.fits(b.driver) {
		d.fraction = strings.TrimRight(d.fraction, "0")
	}
	if !ok || !d.fits(b.driver) {
		if b.args[i], ok = exactFloat(text); ok {
			return nil
		}
		limit := decimalLimits[b.driver]
		return fmt.Errorf("the number exceeds the server's limit of %d digits, or %d after the point; correct the message, or declare the parameter as text under types", limit.precision, limit.scale)
	}
	b.args[i] = d.String()
	name := fmt.Sprintf("decimal(%d,%d)", max(len(d.whole)+len(d.fraction), 1), len(d.fraction))
	if b.driver == MySQL {
		b.casts[i] = "CAST(? AS " + name + ")"
		return nil
	}
	// T-SQL accepts a variable in places where it accepts no expression.
	b.casts[i] = fmt.Sprintf("@fairlead_number%d", i+1)
	b.declarations += fmt.Sprintf("DECLARE %s %s = @p%d; ", b.casts[i], name, i+1)
	return nil
}

// decimal is a number without an exponent or leading zeros.
type decimal struct{ sign, whole, fraction string }

// maxExponent covers every float64, and limits the digits that a short text can expand to.
const maxExponent = 400

func parseDecimal(text string) (d decimal, ok bool) {
	mantissa, exponent, scaled := strings.Cut(strings.ToLower(text), "e")
	shift, err := strconv.Atoi(exponent)
	if scaled && err != nil || shift < -maxExponent || shift > maxExponent {
		return d, false
	}
	if rest, negative := strings.CutPrefix(mantissa, "-"); negative {
		d.sign, mantissa = "-", rest
	} else {
		mantissa = strings.TrimPrefix(mantissa, "+")
	}
	whole, fraction, _ := strings.Cut(mantissa, ".")
	digits, point := whole+fraction, len(whole)+shift
	if digits == "" || strings.Trim(digits, "0123456789") != "" {
		return d, false
	}
	digits = strings.Repeat("0", max(-point, 0)) + digits + strings.Repeat("0", max(point-len(digits), 0))
	d.whole, d.fraction = strings.TrimLeft(digits[:max(point, 0)], "0"), digits[max(point, 0):]
	return d, true
}

func (d decimal) String() string {
	return strings.TrimSuffix(d.sign+cmp.Or(d.whole, "0")+"."+d.fraction, ".")
}

func (d decimal) fits(driver Driver) bool {
	limit := decimalLimits[driver]
	return len(d.whole)+len(d.fraction) <= limit.precision && len(d.fraction) <= limit.scale
}

// exactFloat reports whether a float64 keeps all significant digits of a number.
func exactFloat(text string) (float64, bool) {
	d, ok := parseDecimal(text)
	d.fraction = strings.TrimRight(d.fraction, "0")
	f, err := strconv.ParseFloat(text, 64)
	return f, ok && err == nil && strconv.FormatFloat(f, 'f', -1, 64) == d.String()
}
