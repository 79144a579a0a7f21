package database

import (
	"context"
	"database/sql"
	"maps"
	"slices"
	"strings"
)

// tableWritersQuery selects the PostgreSQL transactions with a write lock on a table that this
// transaction has locked. An application can draw an ID long before it inserts the row, so a lock on
// a sequence counts too, unless only other tables use that sequence.
const tableWritersQuery = `WITH locks AS (SELECT * FROM pg_locks WHERE locktype = 'relation'),
	own AS (SELECT relation FROM locks WHERE pid = pg_backend_pid())
	SELECT DISTINCT l.virtualtransaction FROM locks l JOIN pg_class c ON c.oid = l.relation
	WHERE l.mode NOT IN ('AccessShareLock', 'RowShareLock') AND c.relnamespace <> 'pg_catalog'::regnamespace
	AND (c.oid IN (TABLE own) OR c.relkind = 'S' AND (
		SELECT coalesce(bool_or(used_by IN (TABLE own)), true) FROM (
			SELECT refobjid AS used_by FROM pg_depend
			WHERE classid = 'pg_class'::regclass AND objid = c.oid AND refclassid = classid
			UNION ALL SELECT a.adrelid FROM pg_depend d JOIN pg_attrdef a ON a.oid = d.objid
			WHERE d.classid = 'pg_attrdef'::regclass AND d.refclassid = 'pg_class'::regclass AND d.refobjid = c.oid
		) users))`

// markOtherWriters marks the transactions that have not written to the query's tables. It marks none
// if those tables cannot be determined, because waiting is safe.
func (h *Horizon) markOtherWriters(ctx context.Context, open map[string]openTransaction) {
	writes := func(tx openTransaction) bool { return tx.writes }
	if !slices.ContainsFunc(slices.Collect(maps.Values(open)), writes) {
		return
	}
	writers, known := h.tableWriters(ctx)
	for id, tx := range open {
		tx.elsewhere = known && !slices.Contains(writers, id)
		open[id] = tx
	}
}

// tableWriters plans the query, which locks all its tables, including those behind views and partitions.
func (h *Horizon) tableWriters(ctx context.Context) (writers []string, known bool) {
	err := h.db.ReadOnly(ctx, func(ctx context.Context, tx *sql.Tx) error {
		plan, err := h.firstColumn(ctx, tx, "EXPLAIN SELECT * FROM ("+h.query.Source+") q")
		if err != nil || slices.ContainsFunc(plan, hidesTables) {
			return err
		}
		known = true
		writers, err = h.firstColumn(ctx, tx, tableWritersQuery)
		return err
	})
	return writers, known && err == nil
}

// hidesTables reports whether a line of a plan gets rows from tables that the planner does not lock.
func hidesTables(line string) bool {
	return strings.Contains(line, "Function Scan") || strings.Contains(line, "ProjectSet") || strings.Contains(line, "Foreign Scan")
}

func (h *Horizon) firstColumn(ctx context.Context, tx *sql.Tx, query string) (values []string, _ error) {
	sets, err := h.db.Read(ctx, tx, query, nil, 16<<20)
	for _, set := range sets {
		for _, row := range set.Rows {
			values = append(values, row[0].Text)
		}
	}
	return values, err
}
