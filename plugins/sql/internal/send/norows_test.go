package send

import (
	"testing"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
	tds "github.com/fairlead-io/fairlead/plugins/sql/internal/tdstest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestEmptyLookupFailsUnlessAllowed(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		const query = "SELECT id FROM payments WHERE id = :id"
		m := message(`{"id": 1}`)
		responds := func(p port, want string) {
			t.Helper()
			if r, err := p.h.SendForResponse(p.name, m); err != nil || string(r.Body) != want {
				t.Errorf("%s: got %+v, %v; want %s", p.name, r, err, want)
			}
		}
		responds(startPort(t, db, "released", settings{"statement": query}), "[]")
		startPort(t, db, "strict", settings{"statement": query, "if_no_rows": "fail"}).fails(m, sdk.IsPermanent, "matched no row")

		m.Lookup = true
		responds(startPort(t, db, "lenient", settings{"statement": query, "if_no_rows": "ignore"}), "[]")
		p := startPort(t, db, "lookup", settings{"statement": query})
		if _, err := p.h.SendForResponse(p.name, m); !sdk.IsPermanent(err) {
			t.Errorf("got %v, want a permanent error", err)
		}
		responds(startPort(t, db, "insert", settings{"statement": "INSERT INTO payments VALUES (:id, 5)"}), "[]")
		responds(p, `[{"id":1}]`)
	})
}

func TestLookupIsRepeatableUnlessItMayWrite(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		m := message(`{"id": 1}`)
		m.Lookup = true
		for statement, want := range map[string]sdk.Arrival{"SELECT :id": sdk.Repeatable, "SELECT abs(:id)": sdk.Unknown} {
			startPort(t, db, "lookup", settings{"statement": statement, "id_table": "none"}).probes(m, want)
		}
	}, database.SQLite)
}

func TestUpdateOfNoRowFailsUnlessAllowed(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		const update = "UPDATE payments SET amount = :amount WHERE id = :id"
		p, m := startPort(t, db, "out", settings{"statement": update}), message(`{"id": 1, "amount": 6}`)
		p.fails(m, sdk.IsPermanent, "if_no_rows: ignore")
		startPort(t, db, "lenient", settings{"statement": update, "if_no_rows": "ignore"}).send(m)
		for _, harmless := range []string{"DELETE FROM payments WHERE id = :id", "UPDATE payments SET amount = 0 WHERE id < 0"} {
			startPort(t, db, "other", settings{"statement": harmless, "id_table": noIDTable}).send(m)
		}
		db.Run(t, "INSERT INTO payments VALUES (1, 5)")
		p.send(m)
		p.send(message(`{"id": 1, "amount": 6}`)) // it matches a row, but changes nothing

		guarded := settings{"statement": "UPDATE payments SET amount = 7 WHERE id = :id AND amount = 6"}
		p = startPort(t, db, "guarded", guarded)
		p.send(m)
		m.Redelivered = true
		p.send(m)
		guarded["id_table"] = noIDTable
		startPort(t, db, "unrecorded", guarded).fails(m, sdk.IsPermanent, "an earlier attempt")
	})
}

func TestInsertFromNoRowFailsUnlessItSkipsDuplicates(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		const insert = "INSERT INTO payments SELECT p.id + 100, p.amount FROM payments p "
		p, m := startPort(t, db, "out", settings{"statement": insert + "WHERE p.id = :id"}), message(`{"id": 1}`)
		p.fails(m, sdk.IsPermanent, "matched no row")
		startPort(t, db, "lenient", settings{"statement": insert + "WHERE p.id = :id", "if_no_rows": "ignore"}).send(m)
		db.Run(t, "INSERT INTO payments VALUES (1, 5)")
		p.send(m)

		onConflict := "ON CONFLICT DO NOTHING"
		if db.Driver == database.MySQL {
			onConflict = "ON DUPLICATE KEY UPDATE amount = 5"
		}
		for _, guarded := range []string{
			"WHERE p.id = :id AND NOT EXISTS (SELECT 1 FROM payments WHERE id = 101)",
			"WHERE p.id = :id AND 101 NOT IN (SELECT id FROM payments)",
			"LEFT JOIN payments q ON q.id = 101 WHERE p.id = :id AND q.id IS NULL",
			"WHERE p.id = :id " + onConflict,
		} {
			startPort(t, db, "guarded", settings{"statement": insert + guarded, "id_table": noIDTable}).send(m)
		}
	})
}

func TestUpdateThroughATriggerCounts(t *testing.T) {
	db := sqltest.New(t, database.SQLite)
	createTables(t, db)
	db.Run(t, `INSERT INTO payments VALUES (1, 5); CREATE VIEW due AS SELECT * FROM payments;
		CREATE TRIGGER pay INSTEAD OF UPDATE ON due BEGIN UPDATE payments SET amount = new.amount WHERE id = old.id; END`)
	p := startPort(t, db, "out", settings{"statement": "UPDATE due SET amount = 0 WHERE id = :id"})
	p.send(message(`{"id": 1}`))
	p.fails(message(`{"id": 2}`), sdk.IsPermanent, "matched no row")
}

func TestOnlyPlainUpdatesNeedRowsByDefault(t *testing.T) {
	for statement, want := range map[string]bool{
		"UPDATE t SET a = replace(a, 'x', '') WHERE id = :id;":                                             true,
		"WITH r AS (SELECT id FROM t WHERE b = :b FOR UPDATE) UPDATE t SET a = 1 FROM r WHERE t.id = r.id": true,
		"MERGE INTO t USING s ON t.id = :id WHEN MATCHED THEN UPDATE SET a = 1":                            true,

		"MERGE INTO t USING s ON t.id = :id WHEN MATCHED AND a < 1 THEN UPDATE SET a = 1 WHEN NOT MATCHED THEN INSERT VALUES (1)": false,
		"INSERT INTO t VALUES (:id) ON CONFLICT (id) DO UPDATE SET a = 1 WHERE t.a < 1":                                           false,
		"WITH i AS (INSERT INTO t VALUES (:id) ON CONFLICT DO NOTHING) UPDATE t SET a = 1 WHERE id = :id":                         false,
		"SELECT * FROM t WHERE id = :id FOR UPDATE":                                                                               false,
	} {
		plan, err := Properties{Connection: database.Connection{Driver: database.Postgres}, Statement: statement, IDTable: noIDTable}.compile()
		if err != nil {
			t.Fatal(err)
		}
		if plan.needsRows != want {
			t.Errorf("%s: needs rows: %t, want %t", statement, plan.needsRows, want)
		}
	}
}

func TestSQLServerChecksOnlyASingleUpdate(t *testing.T) {
	t.Parallel()
	const update = "UPDATE pay SET a = 1 WHERE id = :id"
	send := func(statement string, answer ...tds.Token) error {
		return scriptedPort(t, scriptedPeer(t, answer...), settings{"statement": statement}).try(message(`{"id": "a"}`))
	}
	if err := send(update, tds.Rows("", "0")); !sdk.IsPermanent(err) {
		t.Errorf("got %v, want a permanent error", err)
	}
	if err := send(update+" IF @@ROWCOUNT = 0 INSERT INTO pay VALUES (:id)", tds.Rows("", "0")); err != nil {
		t.Error(err)
	}
}
