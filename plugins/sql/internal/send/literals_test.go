package send

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
	"github.com/fairlead-io/fairlead/sdk"
)

// numberClauses follow UPDATE t SET. Each runs with all numberPairs.
var numberClauses = []string{
	"amount = :a",
	"qty = :a",
	"note = :a",
	"amount = :a / 100",
	"amount = (:a) / qty",
	"amount = qty * :a",
	"qty = qty - :a",
	"amount = amount + :a",
	"amount = -:a + 1",
	"amount = :a - :b",
	"amount = :a / :b",
	"amount = :a % 7",
	"amount = COALESCE(:a, 0) / 8",
	"amount = ROUND(:a, 1)",
	"amount = ROUND(:a)",
	"amount = ABS(:a)",
	"amount = CASE WHEN :a > :b THEN :a ELSE 0 END",
	"note = GREATEST(:a, :b)",
	"flag = :a >= :b",
	"flag = (:a >= :b)",
	"flag = :a = :b",
	"flag = :a > '10'",
	"flag = (:a BETWEEN :b AND :b)",
	"flag = :a IN (:b, :b)",
	"flag = (:a, 1) < (:b, 1)",
	"flag = (SELECT x < y FROM (SELECT :a AS x, :b AS y) s)",
	"note = (SELECT max(x) FROM (SELECT :a AS x UNION SELECT :b) s)",
	"flag = true WHERE amount IN (:a, :b)",
	"flag = true WHERE amount BETWEEN :a AND :b",
	"flag = true WHERE qty > :a",
	"flag = true WHERE :a IS NULL OR qty = :a",
}

var numberPairs = [][2]string{
	{"9", "10"}, {"1999", "-3"}, {"2.5", "2.50"}, {"12345678901234567.88", "12345678901234567.87"}, {"null", "1"},
}

// literalCase is a statement with the JSON values of :a and :b, and their declared type, if any.
type literalCase struct {
	clauses, declared string
	values            [2]string
}

// literal writes a value as a user of the server's client would.
func (c literalCase) literal(d database.Driver, i int) string {
	text := strings.ReplaceAll(c.values[i], `"`, "'")
	switch {
	case d == database.Postgres && c.declared != "" && c.declared != "text":
		return fmt.Sprintf("CAST(%s AS %s)", text, strings.NewReplacer("integer", "bigint", "instant", "timestamptz").Replace(c.declared))
	case c.declared == "instant":
		return fmt.Sprintf("CONVERT_TZ(%s', '%s, '+00:00')", text[:20], text[20:])
	}
	return "(" + text + ")"
}

// compare runs the case through a port, and fails if it silently differs from the server's client.
func (c literalCase) compare(t *testing.T, db *sqltest.Database) (outcome string) {
	t.Helper()
	statement, types := "UPDATE t SET "+c.clauses, settings{}
	for _, name := range []string{"a", "b"} {
		if c.declared != "" && strings.Contains(statement, ":"+name) {
			types[name] = c.declared
		}
	}
	const reset = "UPDATE t SET amount = 12345678901234567.89, qty = 10, note = 'n', flag = NULL, at = NULL"
	db.Run(t, reset)
	body := fmt.Sprintf(`{"a": %s, "b": %s}`, c.values[0], c.values[1])
	outcome = sendOnce(t, db.Properties(settings{"statement": statement, "types": types}), body)
	if outcome != passes {
		return outcome
	}
	withLiterals := strings.NewReplacer(":a", c.literal(db.Driver, 0), ":b", c.literal(db.Driver, 1)).Replace(statement)
	rows, err := db.Client(t, "SELECT * FROM t; "+reset+"; "+withLiterals+"; SELECT * FROM t")
	if got, want, _ := strings.Cut(rows, "\n"); got != want || err != nil {
		t.Errorf("%+v: the port wrote %q, and the client %q (%v)", c, got, want, err)
	}
	return outcome
}

// eachWithClient runs a test on PostgreSQL and MariaDB, with the table of literalCase.
func eachWithClient(t *testing.T, test func(*testing.T, *sqltest.Database)) {
	sqltest.LocalOnly(t)
	t.Parallel()
	for d, timeType := range map[database.Driver]string{database.Postgres: "timestamp", database.MySQL: "datetime"} {
		t.Run(string(d), func(t *testing.T) {
			t.Parallel()
			db := sqltest.New(t, d)
			db.Run(t, "CREATE TABLE t (amount decimal(30,4), qty int, note text, flag boolean, at "+timeType+")")
			db.Run(t, "INSERT INTO t (qty) VALUES (0)")
			test(t, db)
		})
	}
}

func TestNumbersGiveTheResultsOfLiterals(t *testing.T) {
	eachWithClient(t, func(t *testing.T, db *sqltest.Database) {
		outcomes := map[string]int{}
		for _, clauses := range numberClauses {
			for _, values := range numberPairs {
				for _, declared := range []string{"", "decimal", "integer"} {
					c := literalCase{clauses, declared, values}
					needsInteger := declared == "integer" || strings.HasPrefix(clauses, "qty")
					losesFraction := needsInteger && strings.Contains(values[0], ".")
					mayLackType := declared == "" && db.Driver == database.Postgres
					// MariaDB's boolean is an integer, and the port takes :a for the value that it stores.
					seemsRounded := db.Driver == database.MySQL && strings.HasPrefix(clauses, "flag = :a") && values[0] == "2.5"
					mayRefuse := losesFraction || mayLackType || seemsRounded
					outcome := c.compare(t, db)
					outcomes[outcome]++
					if outcome == alerts || losesFraction && outcome == passes || outcome == refuses && !mayRefuse {
						t.Errorf("%+v: the port %s", c, outcome)
					}
				}
			}
		}
		t.Log(outcomes)
	})
}

func TestOtherTypesGiveTheResultsOfLiterals(t *testing.T) {
	eachWithClient(t, func(t *testing.T, db *sqltest.Database) {
		times := [2]string{`"2026-03-01T10:00:00+05:00"`, `"2026-03-01T09:00:00+00:00"`}
		for _, c := range []literalCase{
			{"at = :a, flag = :a < :b", "instant", times},
			{"flag = :b = '2026-03-01 09:00'", "instant", times},
			{"flag = :a < :b, qty = :a", "text", [2]string{`"9"`, `"10"`}},
			{"flag = :a < :b", "", [2]string{`"9"`, `"10"`}},
			{"note = :a, amount = :a, qty = qty + :b WHERE qty = :b", "", [2]string{"1.50", "10"}},
			{"note = :a WHERE (qty = :a OR :a IS NULL) AND (:b IS NULL OR qty = :b)", "text", [2]string{`"10"`, "null"}},
			{"flag = COALESCE(:a, :b)", "boolean", [2]string{"null", "true"}},
		} {
			if outcome := c.compare(t, db); outcome != passes {
				t.Errorf("%+v: the port %s", c, outcome)
			}
		}
	})
}

func TestDeclaredTypeYieldsWhereTheServerRejectsIt(t *testing.T) {
	db := sqltest.New(t, database.Postgres)
	db.Run(t, "CREATE TABLE t (n int, doc jsonb, amount numeric(30,2))")
	db.Run(t, "CREATE PROCEDURE put(n int, doc jsonb, amount numeric) LANGUAGE sql AS 'INSERT INTO t VALUES (n, doc, amount)'")
	startPort(t, db, "out", settings{
		"statement": "CALL put(:n, :doc, :cents / 100 + :huge)", "id_table": noIDTable,
		"types": settings{"n": "integer", "doc": "json", "cents": "decimal", "huge": "integer"},
	}).send(message(`{"n": 1, "doc": [], "cents": 1999, "huge": 10000000000000000000}`))
	wantColumn(t, db, "SELECT concat_ws(' ', n, doc, amount) FROM t", "1 [] 10000000000000000019.99")
}

func TestDeclaredDecimalIsNotRoundedIntoAnIntegerColumn(t *testing.T) {
	db := sqltest.New(t, database.Postgres)
	createTables(t, db)
	for _, statement := range []string{insertPayment, "WITH added AS (" + insertPayment + ") SELECT 1"} {
		p := startPort(t, db, "out", settings{"statement": statement, "types": settings{"amount": "decimal"}})
		p.fails(message(`{"id": 1, "amount": 2.5}`), sdk.IsPermanent, "rounding")
		p.send(message(`{"id": 1, "amount": 2.0}`))
	}
}
