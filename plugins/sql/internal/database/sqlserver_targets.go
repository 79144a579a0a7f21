package database

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	mssql "github.com/microsoft/go-mssqldb"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/outline"
)

// deducedType is a row of sp_describe_undeclared_parameters.
type deducedType struct {
	// declaration is a type such as varchar(3).
	declaration string
	// isArgument means that the value goes to a procedure or a user-defined function.
	isArgument bool
}

func sqlServerName(placeholder int) string { return "@p" + strconv.Itoa(placeholder+1) }

func (db *DB) sqlServerTargets(ctx context.Context, s *Statement, warn func(code, text string)) ([]target, error) {
	types, err := db.deduceTypes(ctx, s)
	if err != nil {
		return nil, err
	}
	dayFirst, err := db.readsDayFirst(ctx)
	if err != nil {
		return nil, err
	}
	targets := make([]target, len(s.placeholders))
	alert := ""
	for i, p := range s.placeholders {
		targets[i] = s.sqlServerTarget(i, types[sqlServerName(i)])
		if targets[i].typeName != "" {
			continue
		}
		targets[i].dayFirst = dayFirst && !p.Converted
		if p.InExec {
			alert = fmt.Sprintf("SQL Server does not report the type of parameter :%s, so a value that is too long may be truncated; move the statement into a procedure", s.Names[i])
		}
	}
	warn("truncation", alert)
	return targets, nil
}

func (s *Statement) sqlServerTarget(i int, d deducedType) target {
	p := s.placeholders[i]
	t := d.target(p.Site)
	t.nullType = d.nullType()
	t.guessesOrder = (dateTypes[t.typeName] || dateTypes[p.CastType]) && !slices.Contains(s.Words, "DATEFORMAT")
	if p.Converted {
		return t
	}
	isInteger := integerTypes[d.declaration]
	isAssigned := p.IsDirect() || p.SetsVariable
	t.dropsZone = sqlServerZoneless[t.typeName]
	if isAssigned || p.Destination != "" {
		t.scale, t.hasScale = d.scale()
	}
	t.rounds = isInteger && isAssigned
	if s.declaredKind(i) == Null {
		t.mayRound = isInteger
		t.inIntegerMath = isInteger && p.Nested && !isAssigned
		t.untyped = d.declaration == "" && !p.SetsVariable && (p.Usage == outline.Selected || p.Usage == outline.Computed)
	}
	return t
}

var sqlServerZoneless = wordSet("datetime datetime2 smalldatetime time")

// scale returns the decimal places of a type such as decimal(9,2) or money.
func (d deducedType) scale() (int, bool) {
	if strings.HasSuffix(d.declaration, "money") {
		return 4, true
	}
	_, places, _ := strings.Cut(strings.TrimSuffix(d.declaration, ")"), ",")
	scale, err := strconv.Atoi(places)
	return scale, err == nil
}

func (d deducedType) target(s outline.Site) target {
	name, length, _ := strings.Cut(strings.TrimSuffix(d.declaration, ")"), "(")
	t := target{typeName: name}
	isAssigned := d.isArgument || s.InExec || s.SetsVariable
	switch {
	case s.Verbatim:
		return target{}
	case s.Converted, !t.isText() && name != "binary":
	case isAssigned:
		t.limit, _ = strconv.Atoi(length) // max is no limit
	case s.Nested: // the function's result may still become a date
		return target{}
	}
	return t
}

// deduceTypes returns the types that the server can deduce, by placeholder. One placeholder without
// a type fails the whole analysis, so it then asks for each on its own.
func (db *DB) deduceTypes(ctx context.Context, s *Statement) (map[string]deducedType, error) {
	types, err := db.describeUndeclared(ctx, s, nil)
	if err != nil || len(types) > 0 || len(s.Names) == 1 {
		return types, err
	}
	for i := range s.Names {
		var others []string
		for j := range s.Names {
			if j != i {
				others = append(others, sqlServerName(j)+" nvarchar(4000)")
			}
		}
		one, err := db.describeUndeclared(ctx, s, others)
		if err != nil {
			return nil, err
		}
		maps.Copy(types, one)
	}
	return types, nil
}

// describeUndeclared returns no types if the server cannot analyze the statement, which may still run.
func (db *DB) describeUndeclared(ctx context.Context, s *Statement, declared []string) (map[string]deducedType, error) {
	query, args := "EXEC sp_describe_undeclared_parameters @p1", []any{s.SQL}
	if len(declared) > 0 {
		query += ", @p2"
		args = append(args, strings.Join(declared, ", "))
	}
	types := map[string]deducedType{}
	sets, err := db.Read(ctx, db, query, args, 16<<20)
	if _, fromServer := errors.AsType[mssql.Error](err); fromServer && !db.IsTransient(err) {
		return types, nil
	}
	for _, set := range sets {
		name, declaration, formal := set.Index("name"), set.Index("suggested_system_type_name"), set.Index("formal_parameter_name")
		if min(name, declaration, formal) < 0 {
			continue
		}
		for _, row := range set.Rows {
			types[row[name].Text] = deducedType{row[declaration].Text, row[formal].Text != ""}
		}
	}
	return types, err
}

// readsDayFirst reports whether the login's language swaps the month and day of a datetime.
func (db *DB) readsDayFirst(ctx context.Context) (bool, error) {
	sets, err := db.Read(ctx, db, "SELECT MONTH(CAST('2000-01-02' AS datetime))", nil, 1<<10)
	if err != nil || len(sets) == 0 || len(sets[0].Rows) == 0 {
		return false, err
	}
	return sets[0].Rows[0][0].Text == "2", nil
}
