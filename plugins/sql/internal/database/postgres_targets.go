package database

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/outline"
)

var postgresTypes = map[Kind]struct {
	name string
	oid  uint32
}{
	Text: {"text", pgtype.TextOID}, Binary: {"bytea", pgtype.ByteaOID}, JSON: {"json", pgtype.JSONOID},
	Integer: {"bigint", pgtype.Int8OID}, Decimal: {"numeric", pgtype.NumericOID},
	Bool: {"boolean", pgtype.BoolOID}, Instant: {"timestamptz", pgtype.TimestamptzOID},
}

// postgresTypeNames has the types whose values are checked.
var postgresTypeNames = map[uint32]string{
	pgtype.Int2OID: "smallint", pgtype.Int4OID: "int", pgtype.Int8OID: "bigint", moneyOID: "money",
	pgtype.DateOID: "date", pgtype.TimeOID: "time", pgtype.TimestampOID: "timestamp", pgtype.TimestamptzOID: "timestamptz",
}

func isIntegerOID(oid uint32) bool { return integerTypes[postgresTypeNames[oid]] }

// typing is the result of compiling a statement with some of its parameters' types given.
type typing struct {
	// given has 0 for each type that the server must deduce.
	given, deduced []uint32
	err            error
}

// lacksType reports whether the statement may compile once another type is given.
func (t typing) lacksType() bool {
	const indeterminateType, ambiguousFunction, typeMismatch = "42P18", "42725", "42804"
	e, ok := errors.AsType[*pgconn.PgError](t.err)
	return ok && (e.Code == indeterminateType || e.Code == ambiguousFunction || e.Code == typeMismatch)
}

// typeProbe asks PostgreSQL which types a statement accepts.
type typeProbe struct {
	*Statement
	db *DB
	// failure is the first error that says nothing about the statement. It voids all results.
	failure error
}

func (p *typeProbe) compile(ctx context.Context, given []uint32) typing {
	t := typing{given: given, err: p.failure}
	if t.err != nil {
		return t
	}
	t.deduced, t.err = p.db.parameterTypes(ctx, p.SQL, given)
	if t.err != nil && (p.db.IsTransient(t.err) || p.db.Classify(t.err) == Unknown) {
		p.failure = t.err
	}
	return t
}

// with compiles the statement with another type for placeholder i.
func (p *typeProbe) with(ctx context.Context, t typing, i int, oid uint32) typing {
	given := slices.Clone(t.given)
	given[i] = oid
	return p.compile(ctx, given)
}

func (db *DB) postgresTargets(ctx context.Context, s *Statement) ([]target, error) {
	p := &typeProbe{Statement: s, db: db}
	t := p.applyDeclared(ctx)
	switch {
	case p.failure != nil:
		return nil, p.failure
	case t.lacksType():
		return nil, fmt.Errorf("%w; declare the parameters under types, or CAST them (in order: :%s)", t.err, strings.Join(s.Names, ", :"))
	case t.err != nil:
		return nil, t.err
	}
	targets := make([]target, len(s.Names))
	for i, name := range s.Names {
		kind := s.declaredKind(i)
		if t.deduced[i] == pgtype.ByteaOID && kind != Binary { // it would interpret backslashes, and not decode base64
			return nil, fmt.Errorf("parameter :%s is bytea; set types: {%[1]s: binary} on the port", name)
		}
		if kind == Null && t.deduced[i] == pgtype.Float8OID { // ROUND and ABS prefer it to numeric
			if exact := p.with(ctx, t, i, pgtype.NumericOID); exact.err == nil {
				t, kind = exact, Decimal
			}
		}
		if kind == Decimal && t.given[i] != 0 {
			switch uncast := p.with(ctx, t, i, 0); {
			case uncast.err != nil:
			case uncast.deduced[i] == pgtype.Float4OID && !s.placeholders[i].Verbatim: // the real 19.99 differs from the numeric
				t = uncast
			case s.placeholders[i].IsDirect(): // the cast must not hide a lost fraction
				targets[i].rounds = isIntegerOID(uncast.deduced[i])
			}
		}
		targets[i].typeName = postgresTypeNames[t.deduced[i]]
		switch t.given[i] {
		case 0:
			if t.deduced[i] == moneyOID { // in some locales, its own parser takes the point for a thousands separator
				targets[i].cast = "numeric::money"
			}
			targets[i].untyped = p.defaultsToText(ctx, t, i)
			targets[i].mayRound = isIntegerOID(t.deduced[i])
			targets[i].inIntegerMath = targets[i].mayRound && kind != Integer && s.mayDivide(i)
		case pgtype.Int4OID:
			targets[i].cast = "int"
		default:
			targets[i].cast = postgresTypes[kind].name
		}
	}
	return targets, p.failure
}

// mayDivide reports whether placeholder i is part of a calculation, in a statement with a division.
func (s *Statement) mayDivide(i int) bool {
	place := s.placeholders[i]
	inExpression := place.Nested || place.IsEquality() // the latter as in a = (:n) / 2
	if place.Usage != outline.Computed || !inExpression || place.Destination != "" {
		return false
	}
	return hasToken(s.tokens(s.SQL), "/")
}

// applyDeclared gives each parameter its declared type, unless the server rejects that type in its place,
// as it does bigint for a procedure's int.
func (p *typeProbe) applyDeclared(ctx context.Context) typing {
	t := p.compile(ctx, make([]uint32, len(p.Names)))
	wanted := make([]uint32, len(p.Names))
	for i := range wanted {
		// Like a quoted literal, text and binary take the column's type, such as citext.
		if kind := p.declaredKind(i); kind != Text && kind != Binary {
			wanted[i] = postgresTypes[kind].oid
		}
	}
	if all := p.compile(ctx, wanted); all.err == nil {
		return all
	}
	for progress := true; progress; {
		progress = false
		for i := range wanted {
			oid := postgresTypes[p.declaredKind(i)].oid
			if t.given[i] == oid || wanted[i] == 0 && t.err == nil {
				continue
			}
			next := p.with(ctx, t, i, oid)
			if oid == pgtype.Int8OID && t.err != nil && t.given[i] == 0 && !next.improves(t) {
				next = p.with(ctx, t, i, pgtype.Int4OID) // there is date + int, but no date + bigint
			}
			if next.improves(t) {
				t, progress = next, true
			}
		}
	}
	return t
}

// improves reports whether t compiles, or has at least got past the error of before.
func (t typing) improves(before typing) bool {
	now, _ := errors.AsType[*pgconn.PgError](t.err)
	old, _ := errors.AsType[*pgconn.PgError](before.err)
	if now == nil || old == nil {
		return t.err == nil
	}
	isSameErrorElsewhere := now.Message == old.Message && now.Position != old.Position
	return isSameErrorElsewhere || t.lacksType() && *now != *old
}

// defaultsToText reports whether placeholder i may get a number, and is text only for lack of a type.
func (p *typeProbe) defaultsToText(ctx context.Context, t typing, i int) bool {
	kind, place := p.declaredKind(i), p.placeholders[i]
	switch {
	case t.deduced[i] != pgtype.TextOID, kind != Null && !kind.isNumber():
		return false
	case place.Usage == outline.Selected && place.Nested:
		return true // a subquery's column
	case place.Destination != "", place.IsDirect() && place.Operand == "":
		return false // it is only stored, which saves a probe for each column of a wide table
	}
	// A text column or function would reject a number in an expression, and other parameters would not
	// follow its type.
	asNumber := p.with(ctx, t, i, pgtype.NumericOID)
	if asNumber.err != nil {
		return false
	}
	asNumber.deduced[i] = t.deduced[i]
	return place.Usage == outline.Computed || !slices.Equal(asNumber.deduced, t.deduced)
}

func (b *binding) castPostgres(i int, v Value) {
	name := b.target(i).cast
	_, err := strconv.ParseInt(v.Text, 10, 64)
	exceedsBigint := name != "" && v.Kind == Integer && err != nil
	if exceedsBigint {
		name = "numeric"
	}
	if name != "" {
		b.casts[i] = fmt.Sprintf("($%d::%s)", i+1, name)
	}
}

// typedSQL returns a PostgreSQL statement with the casts that [DB.Describe] has chosen.
func (s *Statement) typedSQL() string {
	query, _, _ := s.Bind(func(string) (Value, error) { return Value{}, nil }) // NULL passes every check
	return query
}
