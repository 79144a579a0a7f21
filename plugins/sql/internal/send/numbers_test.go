package send

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// pairedTypes declares the operands of :a + :b on the servers that do not use the type of the JSON value.
func pairedTypes(db *sqltest.Database, names ...string) settings {
	types := settings{}
	if db.Driver == database.Postgres || db.Driver == database.SQLServer {
		for _, name := range names {
			types[name] = "decimal"
		}
	}
	return types
}

func TestNumbersAreExactInEveryPosition(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		db.Run(t, "CREATE TABLE a (code varchar(30), id bigint, balance decimal(20,2), note varchar(40))")
		check := func(statement, body, condition string, paired ...string) {
			t.Helper()
			db.Run(t, "DELETE FROM a")
			db.Run(t, "INSERT INTO a VALUES ('42', 9007199254740993, 100, '1.10'), ('0042', 9007199254740992, 0, '1.1')")
			startPort(t, db, "out", settings{"statement": statement, "types": pairedTypes(db, paired...)}).send(message(body))
			wantColumn(t, db, "SELECT code FROM a WHERE "+condition, "42")
		}
		check("UPDATE a SET balance = balance - :n WHERE balance + 1 >= :n", `{"n": 5.50}`, "balance = 94.5")
		check("UPDATE a SET balance = 1 WHERE balance + 1 BETWEEN :a AND COALESCE(:b, 0.0)", `{"a": 9.5, "b": 1.5e2}`, "balance = 1")
		check("UPDATE a SET balance = :a + :b WHERE code = :code", `{"a": 1.5, "b": 2.25, "code": 42}`, "balance = 3.75", "a", "b")
		check("UPDATE a SET balance = 2 WHERE :a > :b AND id = :id", `{"a": 10.5, "b": 9.5, "id": 9007199254740993}`, "balance = 2", "a", "b")
		check("UPDATE a SET balance = 3 WHERE id IN (:id, :b)", `{"id": 9007199254740993, "b": 1}`, "balance = 3")
		check("UPDATE a SET note = :n WHERE note = :was", `{"n": 12345678901234567890.50, "was": 1.10}`, "note = '12345678901234567890.50'")
		if db.Driver != database.SQLite {
			check("UPDATE a SET balance = balance + :n", `{"n": 1234567890123456.78}`, "balance = 1234567890123556.78")
		}
		if db.Driver == database.MySQL {
			db.Run(t, "CREATE TABLE flags (b bit(1), wide bit(8), KEY (b), KEY (wide))")
			for _, column := range []string{"b", "wide"} {
				db.Run(t, "INSERT INTO flags VALUES (0, 0), (0, 0), (0, 0), (1, 1)")
				startPort(t, db, "out", settings{"statement": "DELETE FROM flags WHERE " + column + " = :n", "if_no_rows": "fail"}).send(message(`{"n": 1}`))
			}
		}
	})
}

func TestAStatementThatMatchesNoRowCanFail(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		db.Run(t, "INSERT INTO payments VALUES (1, 5)")
		const update = "UPDATE payments SET amount = :amount WHERE id = :id"
		p, m := startPort(t, db, "out", settings{"statement": update, "if_no_rows": "fail", "rows": "$"}), message(`[{"id": 1, "amount": 6}, {"id": 2, "amount": 6}]`)
		p.fails(m, sdk.IsPermanent, "row 2: the statement matched no row")
		wantColumn(t, db, "SELECT amount FROM payments", "5")
		db.Run(t, "INSERT INTO payments VALUES (2, 6)") // an update to the same value still matches
		p.send(m)
		if db.Driver == database.Postgres || db.Driver == database.SQLite {
			p = startPort(t, db, "out", settings{"statement": update + " RETURNING id", "if_no_rows": "fail"})
			p.fails(message(`{"id": 3, "amount": 7}`), sdk.IsPermanent, "matched no row")
			if r, err := p.h.SendForResponse(p.name, message(`{"id": 1, "amount": 7}`)); err != nil || string(r.Body) != `[{"id":1}]` {
				t.Errorf("got %+v, %v", r, err)
			}
		}
	})
	for _, statement := range []string{"CALL pay()", "WITH a AS (SELECT 1) SELECT * INTO b FROM a"} {
		p := sqltest.Decode[Properties](t, withDefaults(settings{"statement": statement}))
		if p.IfNoRows = "fail"; p.Validate() == nil {
			t.Errorf("%s is accepted, but has no count", statement)
		}
	}
}

func TestXMLThatDeclaresAnEncodingIsStored(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		db.Run(t, "CREATE TABLE documents (content xml)")
		startPort(t, db, "out", settings{"statement": "INSERT INTO documents VALUES (:d)", "parameters": settings{"d": "body"}, "types": settings{"d": "xml"}}).
			send(message(utf8BOM + `<?xml version="1.0" encoding="UTF-8"?><a>ä</a>`))
		wantColumn(t, db, "SELECT content FROM documents", "<a>ä</a>")
	}, database.Postgres, database.SQLServer)
}

func TestStatementsWithUntypedParametersPassValidation(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		statements := []string{"SELECT :id"}
		if db.Driver != database.Postgres { // see TestValidationAsksForUnknownTypes
			statements = append(statements, "SELECT :a + :b")
		}
		if db.Driver == database.SQLServer {
			statements = append(statements, "CREATE TABLE #lines (id int); INSERT INTO #lines VALUES (:id)")
		}
		for _, statement := range statements {
			for _, step := range adaptertest.Examine(t, adapter, false, db.Properties(settings{"statement": statement, "id_table": "none"})).GetSteps() {
				if step.GetProblem() != "" {
					t.Errorf("%s: %v", statement, step)
				}
			}
		}
	})
}

// Not parallel, because it changes the shared server.
func TestAServerInAnotherTimeZoneIsReported(t *testing.T) {
	sqltest.LocalOnly(t)
	db := sqltest.New(t, database.MySQL)
	defer db.Run(t, "SET GLOBAL time_zone = '"+db.Column(t, "SELECT @@global.time_zone")[0]+"'")
	local := settings{"time_zone": "@@global.time_zone"}
	warns := func(options settings) bool {
		found := adaptertest.Examine(t, adapter, false, db.Properties(settings{"statement": "DO 1", "options": options}))
		return strings.Contains(fmt.Sprint(found.GetWarnings()), "time zone")
	}
	if db.Run(t, "SET GLOBAL time_zone = '+00:00'"); warns(settings{}) {
		t.Error("got a warning for a server in UTC")
	}
	if db.Run(t, "SET GLOBAL time_zone = '-05:00'"); !warns(settings{}) || warns(local) {
		t.Error("want a warning until time_zone is set")
	}
	var hours int
	if err := db.OpenWith(t, settings{"options": local}).QueryRow("SELECT TIMESTAMPDIFF(HOUR, UTC_TIMESTAMP(), NOW())").Scan(&hours); hours != -5 {
		t.Errorf("the advised option gives an offset of %d hours (%v)", hours, err)
	}
	pool, notes := db.OpenWith(t, nil), make(chan string, 1)
	pool.WatchZone(func(note string) { notes <- note }, nil, &database.Statement{Words: []string{"NOW"}})
	if err := pool.Ping(); err != nil || !strings.Contains(await.Receive(t, "a note", notes), "-05:00") {
		t.Errorf("the note does not name the zone (%v)", err)
	}
}
