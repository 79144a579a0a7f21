package send

import (
	"testing"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestErrorThatDependsOnValuesFailsOnlyThatMessage(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		check := func(more settings, good, bad string) {
			t.Helper()
			p := startPort(t, db, "out", more)
			p.fails(message(`{"v": `+bad+`}`), sdk.IsPermanent, "")
			p.send(message(`{"v": ` + good + `}`))
		}
		if db.Driver == database.MySQL {
			db.Run(t, "CREATE PROCEDURE pay(v int) IF v = 0 THEN SIGNAL SQLSTATE '42000'; END IF")
			check(settings{"statement": "CALL pay(:v)"}, "1", "0")
			check(settings{"statement": "INSERT INTO payments VALUES (1, 'a' REGEXP :v)"}, `"a"`, `"("`)
			check(settings{"statement": "INSERT INTO payments VALUES (1, (SELECT 1 UNION SELECT :v))"}, "1", "2")
			return
		}
		db.Run(t, "CREATE PROCEDURE pay(v int) LANGUAGE plpgsql AS $$ BEGIN IF v = 0 THEN RAISE insufficient_privilege; END IF; END $$")
		check(settings{"statement": "CALL pay(:v)"}, "1", "0")
		check(settings{"statement": "INSERT INTO payments VALUES (1, numnode(to_tsquery(:v)))"}, `"a"`, `"a b"`)
		user := db.Connection.Database + "_app"
		sqltest.LocalOnly(t)
		db.Run(t, "CREATE USER "+user+" PASSWORD 'secret'")
		db.Run(t, "GRANT ALL ON fairlead_sent TO "+user)
		restricted := settings{"user": user, "password": "secret", "statement": "INSERT INTO payments VALUES (:v, 1)"}
		startPort(t, db, "out", restricted).fails(message(`{"v": 1}`), sdk.IsDisconnected, "permission denied")
		db.Run(t, "GRANT ALL ON payments TO "+user)
		db.Run(t, "ALTER TABLE payments ENABLE ROW LEVEL SECURITY")
		db.Run(t, "CREATE POLICY positive ON payments USING (id > 0)")
		check(restricted, "1", "0")
	}, database.Postgres, database.MySQL)
}

func TestSQLiteValueThatReadsLikeAStatementError(t *testing.T) {
	db := sqltest.New(t, database.SQLite)
	createTables(t, db)
	p := startPort(t, db, "out", settings{"statement": "INSERT INTO payments VALUES (1, json_extract('[1]', :v))"})
	p.fails(message(`{"v": "no such path"}`), sdk.IsPermanent, "no such path")
	p.send(message(`{"v": "$[0]"}`))
}
