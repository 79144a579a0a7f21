package database

import (
	"context"
	"database/sql"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

var (
	calledProcedure = regexp.MustCompile(`(?is)^(?:\s|--[^\n]*\n|/\*.*?\*/)*CALL\s+((?:"[^"]*"|[^"(])+)\(`)
	// An identity column needs no privilege, and appears in a plan without the cast.
	plannedSequence = regexp.MustCompile(`nextval\('((?:[^']|'')+)'::regclass\)`)
)

// These queries return true only for an object that exists and is denied.
const (
	procedureDenied = `SELECT coalesce(bool_and(NOT has_function_privilege(p.oid, 'EXECUTE')), false)
		FROM pg_proc p JOIN pg_namespace n ON n.oid = p.pronamespace, parse_ident($1) AS parts
		WHERE p.proname = parts[cardinality(parts)]
		AND coalesce(n.nspname = parts[cardinality(parts) - 1], pg_function_is_visible(p.oid))`
	sequenceDenied = `SELECT coalesce(bool_and(NOT has_sequence_privilege(oid, 'USAGE, UPDATE')), false)
		FROM pg_class WHERE relkind = 'S' AND oid::regclass::text = $1`
)

// checkPrivileges checks a PostgreSQL statement. Planning it covers tables and functions, but neither
// procedures nor sequences.
func checkPrivileges(ctx context.Context, tx *sql.Tx, s *Statement, warnf func(string, ...any)) error {
	var denied bool
	if call := calledProcedure.FindStringSubmatch(s.SQL); call != nil {
		name := strings.TrimSpace(call[1])
		if err := tx.QueryRowContext(ctx, procedureDenied, name).Scan(&denied); err != nil || !denied {
			return err
		}
		return fmt.Errorf("permission denied for procedure %s; grant EXECUTE on it", name)
	}
	var plan string
	if err := tx.QueryRowContext(ctx, "EXPLAIN (VERBOSE, FORMAT XML) "+s.typedSQL(), make([]any, len(s.Names))...).Scan(&plan); err != nil {
		return err
	}
	for _, use := range plannedSequence.FindAllStringSubmatch(plan, -1) {
		name := strings.ReplaceAll(use[1], "''", "'")
		switch err := tx.QueryRowContext(ctx, sequenceDenied, name).Scan(&denied); {
		case err != nil:
			return err
		case denied && slices.Contains(s.Words, "NEXTVAL"): // the call may depend on a parameter
			warnf("the statement fails whenever it uses sequence %s; grant USAGE on it", name)
		case denied:
			return fmt.Errorf("permission denied for sequence %s; grant USAGE on it", name)
		}
	}
	return nil
}
