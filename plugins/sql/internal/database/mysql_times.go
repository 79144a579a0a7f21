package database

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"strings"
)

// MariaDB drops the zone of a time, and MySQL drops a Z, with the same warnings as for a damaged value.
// This file tells the two apart. It rewrites no value, because a text column must get the original.

// parseZoned reports whether the server reads arg correctly, apart from its zone. d may be nil.
func (d *description) parseZoned(arg any) (z zonedTime, ok bool) {
	text, _ := arg.(string)
	z, ok = splitZone(text)
	if !ok || d == nil {
		return z, false
	}
	if !d.isMariaDB && text[len(z.local):] != "Z" { // MySQL applies any other zone, or makes the whole time zero
		return z, false
	}
	// MariaDB would take an offset for the missing parts of the time.
	return z, z.offset == utcOffset || strings.Count(z.local, ":") == 2
}

// isReadAs reports whether a warning names a type that can hold the time, unlike DECIMAL for example.
func (z zonedTime) isReadAs(warning string) bool {
	if strings.Contains(warning, "date") {
		return z.hasDate
	}
	return strings.Contains(warning, "time")
}

func (db *DB) zoneRemedy() string {
	if db.Connection.assumesUTC() {
		return "declare the parameter as instant under types"
	}
	return "send the time in the zone of options.time_zone"
}

func (db *DB) zoneError(name string) error {
	return fmt.Errorf("parameter :%s: %w by ignoring its time zone; %s", name, ErrAltered, db.zoneRemedy())
}

// ExplainZone adds a remedy to a statement's error, if the server has refused a valid time with a zone.
func (db *DB) ExplainZone(s *Statement, args []any, err error) error {
	if db.Connection.Driver != MySQL || !db.Connection.assumesUTC() {
		return err
	}
	for i, arg := range args {
		text, _ := arg.(string)
		if _, ok := AsInstant(text); ok && strings.Contains(err.Error(), "Incorrect datetime value: '"+text+"'") {
			return fmt.Errorf("%w; :%s has a time zone, so %s", err, s.Names[i], db.zoneRemedy())
		}
	}
	return err
}

// checkComparedZone decides on a comparison in which the time at placeholder i has lost its zone. That
// is correct for a date, and the server does not report the type of an expression.
func (db *DB) checkComparedZone(s *Statement, i int, z zonedTime) error {
	d := s.described.Load()
	switch typeName := s.target(i).typeName; {
	case z.offset == utcOffset, typeName == "date", !db.Connection.assumesUTC():
	case typeName != "":
		return db.zoneError(s.Names[i])
	case d.mayHaveTimes():
		const format = "the server ignores the time zone of parameter :%s; " +
			"declare it as instant under types, or write DATE(:%[1]s) if only its date matters"
		d.warn("offset:"+s.Names[i], fmt.Sprintf(format, s.Names[i]))
	}
	return nil
}

// mayHaveTimes is false if the statement's tables have dates, but no times.
func (d *description) mayHaveTimes() bool {
	hasDates := false
	for _, column := range d.columns {
		if column.typeName == "" || mySQLTimeTypes[column.typeName] {
			return true
		}
		hasDates = hasDates || column.typeName == "date"
	}
	return !hasDates
}

// storedZones matches the truncations of one execution with the times that have lost their zones.
type storedZones struct {
	db        *DB
	tx        *sql.Tx
	statement *Statement
	args      []any
	// columns has the column that each placeholder has been matched with.
	columns map[int]string
}

// explain reports whether a column has lost only a zone. If so, it fails unless that zone is redundant.
func (m *storedZones) explain(ctx context.Context, column string) (bool, error) {
	d := m.statement.described.Load()
	if d == nil {
		return false, nil
	}
	typeName := d.columns[column].typeName
	if typeName != "date" && typeName != "time" && !mySQLTimeTypes[typeName] {
		return false, nil
	}
	for i, arg := range m.args {
		z, ok := d.parseZoned(arg)
		if !ok || z.hasDate == (typeName == "time") || !m.mayFill(i, column) {
			continue
		}
		_, checked := m.columns[i]
		m.columns[i] = column
		m.warnIfAmbiguous(d, i)
		if checked || typeName == "date" {
			return true, nil
		}
		return true, m.checkOffset(ctx, i, z)
	}
	return false, nil
}

// warnIfAmbiguous raises an alert if another parameter may have caused the truncation.
func (m *storedZones) warnIfAmbiguous(d *description, i int) {
	name := m.statement.Names[i]
	hasOthers := slices.ContainsFunc(m.statement.Names, func(other string) bool { return other != name })
	if hasOthers && m.statement.target(i).column == "" {
		const format = "the column of parameter :%s is unknown, so under IGNORE its time zone can hide an invalid time in another parameter; " +
			"assign it directly to a named column, or declare it as instant under types"
		d.warn("column:"+name, fmt.Sprintf(format, name))
	}
}

// mayFill lets a value explain the warnings of one column only, and under VALUES only one warning.
func (m *storedZones) mayFill(i int, column string) bool {
	if earlier, ok := m.columns[i]; ok {
		return earlier == column && !slices.Contains(m.statement.Words, "VALUES")
	}
	destination := m.statement.target(i).column
	return destination == column || destination == "" && m.statement.placeholders[i].Operand == ""
}

// checkOffset fails unless a time is in the session's zone.
func (m *storedZones) checkOffset(ctx context.Context, i int, z zonedTime) error {
	same := z.offset == utcOffset
	if !m.db.Connection.assumesUTC() && z.hasDate {
		const query = "SELECT CONVERT_TZ(t, ?, @@time_zone) <=> t FROM (SELECT CAST(? AS datetime) AS t) given"
		if err := m.tx.QueryRowContext(ctx, query, z.offset, z.local).Scan(&same); err != nil {
			return err
		}
	}
	if !same {
		return m.db.zoneError(m.statement.Names[i])
	}
	return nil
}
