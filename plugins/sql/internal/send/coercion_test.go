package send

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
	"github.com/fairlead-io/fairlead/sdk"
)

// createCustomers creates rows whose keys are equal after a careless conversion.
func createCustomers(t *testing.T, db *sqltest.Database) {
	t.Helper()
	createTables(t, db)
	db.Run(t, "CREATE TABLE customers (id int PRIMARY KEY, code varchar(5), since timestamp NULL, credit decimal(9,2))")
	db.Run(t, "INSERT INTO customers VALUES (0, 'none', NULL, 0), (7, '42', '2026-03-01 10:00:00', 7), (8, '42-B', NULL, 8), (9, '042', NULL, 9)")
}

func wantCustomersUnchanged(t *testing.T, db *sqltest.Database) {
	t.Helper()
	wantColumn(t, db, "SELECT id FROM customers WHERE credit = id ORDER BY id", "0", "7", "8", "9")
}

// findCustomers returns the IDs that a lookup finds for the JSON value v, or "suspended".
func findCustomers(t *testing.T, db *sqltest.Database, clauses, v string) string {
	t.Helper()
	p := startPort(t, db, "out", settings{"statement": "SELECT c.id FROM customers c " + clauses, "format": "csv", "if_no_rows": "ignore"})
	m := message(`{"v": ` + v + `}`)
	m.Lookup = true
	r, err := p.h.SendForResponse(p.name, m)
	if sdk.IsPermanent(err) {
		return "suspended"
	}
	if err != nil {
		t.Fatalf("%s: %v", clauses, err)
	}
	return strings.Join(strings.Fields(strings.TrimPrefix(string(r.Body), "id")), " ")
}

func TestTextNeverMatchesAnotherNumericKey(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createCustomers(t, db)
		want := "suspended"
		if db.Driver == database.SQLite { // it compares without converting
			want = ""
		}
		for _, v := range []string{`"7-B"`, `"B"`, `""`, `"7,5"`, `"7'ü😀"`, `"7\u0001\n"`, `"7` + strings.Repeat("x", 600) + `"`} {
			for _, where := range []string{"WHERE id = :v", "WHERE id IN (:v, 99)", "WHERE credit = :v"} {
				if got := findCustomers(t, db, where, v); got != want {
					t.Errorf("%s with %.20s: got %q, want %q", where, v, got, want)
				}
			}
			for _, change := range []string{"DELETE FROM customers", "UPDATE customers SET credit = 1"} {
				err := startPort(t, db, "out", settings{"statement": change + " WHERE id = :v", "if_no_rows": "ignore"}).try(message(`{"v": ` + v + `}`))
				if sdk.IsPermanent(err) != (want != "") {
					t.Errorf("%s with %.20s: got %v", change, v, err)
				}
			}
		}
		p := startPort(t, db, "out", settings{"statement": "DELETE FROM customers WHERE id = :v", "rows": "$", "if_no_rows": "fail"})
		p.fails(message(`[{"v": 7}, {"v": "8-B"}, {"v": 9}]`), sdk.IsPermanent, "row 2")
		wantCustomersUnchanged(t, db)
		p.send(message(`[{"v": "007"}, {"v": "8 "}]`))
	}, database.MySQL, database.Postgres, database.SQLite)
}

func TestNumberMatchesOnlyItsOwnTextKey(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createCustomers(t, db)
		db.Run(t, "CREATE TABLE regions (code int)")
		for _, c := range []struct{ clauses, v, want string }{
			{"WHERE code = :v", "42", "7"},
			{"WHERE code = :v", "false", ""},
			{"WHERE (id, c.code) = (credit, :v)", "42", "7"},
			{"LEFT JOIN regions r ON r.code = c.id WHERE c.code = :v", "42", "7"},
		} {
			if got := findCustomers(t, db, c.clauses, c.v); got != c.want {
				t.Errorf("%s with %s: got %q, want %q", c.clauses, c.v, got, c.want)
			}
		}
	}, database.MySQL, database.Postgres, database.SQLite)
}

func TestMySQLSuspendsOnlyHarmfulComparisons(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createCustomers(t, db)
		for _, c := range []struct{ clauses, v, want string }{
			{"WHERE id >= :v", `"7-B"`, "suspended"},
			{"WHERE id = UPPER(SUBSTRING(:v, 2))", `"c7-b"`, "suspended"},
			{"WHERE id = :v OR credit = :v", `"7-B"`, "suspended"},
			{"WHERE :v = '' OR id = :v", `"7-B"`, "suspended"},
			{"WHERE TRIM(code) = :v", "42", "suspended"},
			{"WHERE since = :v", `"2026-03-01 10:00:00 PM"`, "suspended"},
			{"WHERE id = :v OR code = :v", `"7-B"`, ""},

			{"WHERE id = :v OR code = :v", `"42-B"`, "8"},
			{"WHERE id = :v OR code LIKE CONCAT(:v, '%')", `"42-"`, "8"},
			{"WHERE id = :v OR code = :v", `"7"`, "7"},
			{"WHERE :v = '' OR id = :v ORDER BY id", `""`, "0 7 8 9"},
			{"WHERE id = CAST(:v AS UNSIGNED)", `"7-B"`, "7"},
			{"WHERE CAST(code AS UNSIGNED) = :v ORDER BY id", "42", "7 8 9"},
			{"WHERE code + 0 = :v ORDER BY id", "42", "7 8 9"},
			{"WHERE code = :v AND code + 0 > 1", `"42-B"`, "8"},
			{"WHERE id = :v AND code = 0", "0", "0"},
			{"WHERE id = :v AND 1 / credit IS NULL", `"0"`, "0"},
			{"WHERE since = :v", `"2026-03-01T10:00:00.0000000Z"`, "7"},
			{"WHERE DATE(since) = DATE(:v)", `"2026-03-01T10:00:00+01:00"`, "7"},
		} {
			if got := findCustomers(t, db, c.clauses, c.v); got != c.want {
				t.Errorf("%s with %s: got %q, want %q", c.clauses, c.v, got, c.want)
			}
		}
		if findCustomers(t, db, "WHERE since = :v", `"2026-03-01T10:00:00+02:00"`) == "7" {
			t.Error("the offset was ignored")
		}
	}, database.MySQL)
}

func TestMySQLWritesNoAlteredValue(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createCustomers(t, db)
		db.Run(t, "CREATE PROCEDURE by_id(why text, v int) DELETE FROM customers WHERE id = v")
		lenient := db.OpenWith(t, settings{"options": settings{"sql_mode": "''"}})
		if _, err := lenient.Exec("CREATE PROCEDURE legacy(n int, v varchar(4)) BEGIN DELETE FROM customers WHERE id = n OR code = v; DELETE FROM payments; END"); err != nil {
			t.Fatal(err)
		}
		for _, c := range []struct{ statement, bad, good string }{
			{"CALL by_id(CONCAT('a', 'b'), :v)", "7.4", "70.0"},
			{"CALL `" + db.Connection.Database + "`.by_id('', :v)", `"7.4"`, `"70"`},
			{"CALL legacy(:v, '')", `"7-B"`, "true"},
			{"CALL legacy(1, :v)", `"42-B1"`, `"üüüü  "`},
			{"REPLACE INTO customers (credit, id) VALUES (1.005, :v)", "6.6", "1998.9999999999998"},
			{"UPDATE customers SET id = :v WHERE id = 1999", "20.5", "20"},
			{"INSERT IGNORE INTO customers VALUES (:v, '', NULL, 1.005)", `"10-B"`, "7"},
			{"INSERT IGNORE INTO customers (id, code) VALUES (11, :v)", `"abcdef"`, `"abcde  "`},
			{"UPDATE IGNORE customers SET credit = 1 WHERE id = :v", `"7-B"`, "70"},
		} {
			t.Log(c.statement)
			p := startPort(t, db, "out", settings{"statement": c.statement, "if_no_rows": "ignore"})
			p.fails(message(`{"v": `+c.bad+`}`), sdk.IsPermanent, "")
			p.send(message(`{"v": ` + c.good + `}`))
		}
		db.Run(t, "CREATE PROCEDURE by_code(v int) DELETE FROM customers WHERE code = v")
		startPort(t, db, "out", settings{"statement": "CALL by_code(:v)"}).fails(message(`{"v": 42}`), sdk.IsPermanent, "1292")
		wantCustomersUnchanged(t, db)
	}, database.MySQL)
}

func TestMySQLRoundsNoFractionOnItsWayToAnInteger(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		db.Run(t, "CREATE TABLE stock (qty int, price decimal(9,2), shelf int)")
		db.Run(t, "CREATE TABLE totals (qty bigint)")
		db.Run(t, "INSERT INTO stock VALUES (20, 0.5, 1)")
		db.Run(t, "CREATE PROCEDURE restock(p decimal(9,2), n int) UPDATE stock SET qty = n")
		for _, c := range []struct {
			statement string
			rounds    bool
		}{
			{"INSERT INTO stock (qty) SELECT :v", true},
			{"INSERT INTO stock (price, `qty`) SELECT ROUND(1, 2), IFNULL(:v, 0) AS n FROM DUAL", true},
			{"INSERT INTO totals (qty) SELECT :v FROM stock", true},
			{"INSERT INTO stock (qty) VALUES (COALESCE(:v, 0))", true},
			{"INSERT INTO stock (price, qty) VALUES (1, COALESCE(NULLIF(:v, ''), 0))", true},
			{"INSERT INTO stock (qty) VALUES (1) ON DUPLICATE KEY UPDATE qty = qty + :v", true},
			{"UPDATE stock SET qty = qty - :v WHERE shelf = 1", true},
			{"UPDATE stock s SET price = 0.5, s.qty = IFNULL(:v, 0) + s.qty", true},
			{"CALL restock(1, NULLIF(:v, ''))", true},

			{"INSERT INTO stock (qty) VALUES (:v * 100)", false},
			{"INSERT INTO stock (qty) VALUES (COALESCE(:v, 0) * 100)", false},
			{"INSERT INTO stock (qty) VALUES (NULLIF(1, :v))", false},
			{"INSERT INTO stock (qty) VALUES (NULLIF(:v, 7.5))", false},
			{"INSERT INTO stock (qty) SELECT ROUND(:v)", false},
			{"INSERT INTO stock (qty) SELECT :v > 1", false},
			{"INSERT INTO stock (qty, price) SELECT 1, :v", false},
			{"INSERT INTO stock (shelf, qty, price) SELECT s.*, :v FROM (SELECT 1, 2) s", false},
			{"UPDATE stock SET qty = :v + :w", false},
			{"UPDATE stock SET qty = qty + :v + :w", false},
			{"UPDATE stock SET qty = qty - :v * 100", false},
			{"UPDATE stock SET qty = ROUND(qty - :v)", false},
			{"UPDATE stock SET qty = price + :v", false},
			{"UPDATE stock SET price = price - COALESCE(:v, 0)", false},
			{"UPDATE stock SET shelf = 2 WHERE qty = COALESCE(:v, qty) OR qty - :v > 0", false},
			{"CALL restock(IFNULL(:v, 0), 1)", false},
		} {
			p := startPort(t, db, "out", settings{"statement": c.statement})
			for _, v := range []string{"7.5", `"7.5"`} {
				err := p.try(message(`{"w": 0.5, "v": ` + v + `}`))
				suspended := sdk.IsPermanent(err) && strings.Contains(err.Error(), "rounding")
				if c.rounds && !suspended || !c.rounds && err != nil {
					t.Errorf("%s with %s: got %v", c.statement, v, err)
				}
			}
			p.send(message(`{"w": 1, "v": "7.0"}`))
		}
		p := startPort(t, db, "out", settings{"statement": "INSERT INTO totals VALUES (ABS(:v))", "types": settings{"v": "integer"}})
		p.fails(message(`{"v": 7.5}`), sdk.IsPermanent, "integer")
	}, database.MySQL)
}

func TestProcedureGetsNoAlteredArgument(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createCustomers(t, db)
		db.Run(t, "CREATE PROCEDURE forget(n int, v varchar(4)) LANGUAGE sql AS 'DELETE FROM customers WHERE id = n OR code = v'")
		p := startPort(t, db, "out", settings{"statement": "CALL forget(:n, :v)"})
		p.fails(message(`{"n": 7.4, "v": ""}`), sdk.IsPermanent, "")
		p.send(message(`{"n": 1, "v": "42-B1"}`)) // PostgreSQL ignores a parameter's length
		wantCustomersUnchanged(t, db)
	}, database.Postgres)
}

func TestAlteredColumnAcceptsTheMessage(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		p, m := startPort(t, db, "out", nil), message(`{"id": 1, "amount": 2.5}`)
		p.fails(m, sdk.IsPermanent, ":amount")
		db.Run(t, "ALTER TABLE payments MODIFY amount decimal(9,2)")
		p.send(m)
		wantColumn(t, db, "SELECT amount FROM payments", "2.50")
	}, database.MySQL)
}
