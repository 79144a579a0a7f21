//go:build linux

package tables

import (
	"context"
	"fmt"
	"strings"
)

// A noisy table's rows differ between two reads although the application has not edited them: a trigger
// counts all updates, a second location marks its own flag, the service writes back, and the query has
// an aggregate in random order.

func (m mode) isNoisy() bool { return m == noisy || m == noisyUnversioned }

func (tb *table) noiseSchema() []string {
	if !tb.mode.isNoisy() {
		return nil
	}
	trigger := "CREATE TRIGGER touch AFTER UPDATE ON %s BEGIN UPDATE %[1]s SET touched = touched + 1 WHERE id = NEW.id; END"
	if tb.driver == "postgres" {
		trigger = `CREATE FUNCTION touch_%s() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.touched = OLD.touched + 1; RETURN NEW; END';
			CREATE TRIGGER touch BEFORE UPDATE ON %[1]s FOR EACH ROW EXECUTE FUNCTION touch_%[1]s()`
	}
	const lines = "CREATE VIEW %s_lines AS SELECT sku FROM (SELECT 'nut' AS sku UNION SELECT 'bolt') l ORDER BY random()"
	return []string{fmt.Sprintf(trigger, tb.name), fmt.Sprintf(lines, tb.name)}
}

// addTwin returns the table as its second location sees it.
func (tb *table) addTwin() *table {
	tb.twin = &table{database: tb.database, name: strings.Replace(tb.name, "_", "2_", 1), mode: tb.mode, twinOf: tb.name}
	return tb.twin
}

func (tb *table) noisyEndpoint() tree {
	name, flag := tb.name, "status"
	if tb.twinOf != "" {
		name, flag = tb.twinOf, "status2"
	}
	const query = "SELECT id, aggregateid, payload, touched, receipt, (SELECT string_agg(sku, ',') FROM %s_lines) AS skus FROM %[1]s WHERE %s = 'new'"
	e := tree{
		"query": fmt.Sprintf(query, name, flag), "key": []string{"id"}, "properties": []string{"aggregateid"},
		"after": fmt.Sprintf("UPDATE %s SET %s = 'sent' WHERE id = :id", name, flag),
	}
	if tb.mode == noisy {
		e["version"] = []string{"payload"}
	} else {
		e["on_change"] = "alert" // by default, the noise would suspend every row
	}
	return e
}

// writeBack stores the service's receipt in the rows of a message.
func (tb *table) writeBack(ctx context.Context, body string) error {
	if tb.twin == nil {
		return nil
	}
	tb.failover.RLock()
	defer tb.failover.RUnlock()
	for _, v := range versionsIn(body) {
		if _, err := tb.db.ExecContext(ctx, fmt.Sprintf("UPDATE %s SET receipt = receipt + 1 WHERE id = %d", tb.name, v.id)); err != nil {
			return err
		}
	}
	return nil
}
