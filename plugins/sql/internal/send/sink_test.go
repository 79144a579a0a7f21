package send

import (
	"database/sql"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func TestEachPortWritesAMessageOnceEvenAfterARename(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		m := message(`{"id": 1, "amount": 5}`)
		for _, name := range []string{"abc", "ABC", "abc"} { // a case-insensitive key would merge them
			startPort(t, db, name, nil).send(m)
		}
		wantPayments(t, db, "1", "1")

		renamed := startPort(t, db, "renamed", nil, "abc")
		m.Attempted = true
		renamed.probes(m, sdk.Arrived)
		renamed.send(m)
		wantPayments(t, db, "1", "1")

		unsent := message(`{"id": 2, "amount": 5}`)
		unsent.Attempted = true
		renamed.probes(unsent, sdk.Absent)
		renamed.send(unsent)
		startPort(t, db, "abc", nil).send(unsent) // a former owner's late attempt
		wantPayments(t, db, "1", "1", "2")
	})
}

func TestRowsOfAMessageAreOneTransaction(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		p := startPort(t, db, "out", settings{"rows": "$.lines"})
		const first = `{"lines": [{"id": 1, "amount": 5}, `
		m := message(first + `{"id": 2, "amount": -5}]}`)
		p.fails(m, sdk.IsPermanent, "row 2")
		p.fails(message(first+`{"id": 2, "amount": null}]}`), sdk.IsPermanent, "row 2")
		p.fails(message(first+`{"id": 2}]}`), sdk.IsPermanent, "row 2: parameter :amount: field $.amount is missing")
		p.fails(message(first+`{"id": 2, "amount": 5}]`), sdk.IsPermanent, "not valid JSON")
		wantPayments(t, db)
		p.probes(m, sdk.Absent)

		m.Parts[0].Content = []byte(first + `{"id": 2, "amount": 5}]}`)
		p.send(m)
		p.send(message(`{"lines": []}`))
		wantPayments(t, db, "1", "2")
	})
}

// A duplicate in the user's table is a different message with the same business key.
func TestAConstraintViolationIsNotMistakenForARepeat(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		db.Run(t, "CREATE UNIQUE INDEX one_payment ON payments (id)")
		p := startPort(t, db, "out", nil)
		p.send(message(`{"id": 1, "amount": 5}`))
		p.fails(message(`{"id": 1, "amount": 6}`), sdk.IsPermanent, "write the message in database")
		wantColumn(t, db, "SELECT COUNT(*) FROM fairlead_sent", "1")
	})
}

func TestAConstraintThatFailsAtCommitSuspends(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		db.Run(t, "CREATE TABLE accounts (id bigint PRIMARY KEY)")
		db.Run(t, "CREATE TABLE orders (account bigint REFERENCES accounts DEFERRABLE INITIALLY DEFERRED)")
		p, m := startPort(t, db, "out", settings{"statement": "INSERT INTO orders VALUES (:id)"}), message(`{"id": 1}`)
		p.fails(m, sdk.IsPermanent, "commit")
		db.Run(t, "INSERT INTO accounts VALUES (1)")
		p.send(m)
		wantColumn(t, db, "SELECT account FROM orders", "1")
	}, database.Postgres, database.SQLite)
}

func TestValuesSurvive(t *testing.T) {
	types := map[database.Driver][]any{ // decimal, instant, time without a zone, boolean, UUID
		database.Postgres:  {"numeric(30,10)", "timestamptz", "timestamp", "boolean", "uuid"},
		database.MySQL:     {"decimal(30,10)", "timestamp(6) NULL", "datetime(6)", "boolean", "char(36)"},
		database.SQLServer: {"decimal(30,10)", "datetimeoffset", "datetime2", "bit", "uniqueidentifier"},
		database.SQLite:    {"text", "text", "text", "integer", "text"},
	}
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		db.Run(t, fmt.Sprintf("CREATE TABLE v (d %s, z %s, l %s, b %s, u %s, ", types[db.Driver]...)+
			"i bigint, raw "+binaryType[db.Driver]+", s varchar(60), e varchar(9), n varchar(9), o varchar(9), p bigint, j varchar(60))")
		m := message("\ufeff" + `{"pay": {"unit price": 12345678901234567890.0123456789}, "z": "2026-03-29T02:30:00.123456+02:00",
			"l": "2026-03-29T02:30:00.123456", "b": true, "u": "0190a1b2-c3d4-7e5f-8a9b-0c1d2e3f4a5b", "i": 9223372036854775807,
			"raw": "AFz/", "s": "'); DROP TABLE v; -- \\ :i ä", "e": "", "n": null, "j": {"a":[1.10]}}`)
		m.Context = map[string]string{"custom.number": "-9007199254740993"}
		startPort(t, db, "out", settings{
			"statement":  "INSERT INTO v VALUES (:d, :z, :l, :b, :u, :i, :raw, :s, :e, :n, :o, :p, :j)",
			"parameters": settings{"d": `$.pay["unit price"]`, "p": "{{custom.number}}", "o": "{{custom.absent}}"},
			"types":      settings{"z": "instant", "raw": "binary", "p": "integer"}, "optional": []string{"o"},
		}).send(m)
		for column, want := range map[string]string{
			"d": "12345678901234567890.0123456789", "l": "2026-03-29T02:30:00.123456", "u": "0190a1b2-c3d4-7e5f-8a9b-0c1d2e3f4a5b",
			"i": "9223372036854775807", "raw": "AFz/", "s": `'); DROP TABLE v; -- \ :i ä`, "p": "-9007199254740993", "j": `{"a":[1.10]}`,
		} {
			wantColumn(t, db, "SELECT "+column+" FROM v", want)
		}
		wantColumn(t, db, "SELECT COUNT(*) FROM v WHERE e = '' AND n IS NULL AND o IS NULL AND b = '1'", "1")
		z, err := time.Parse(time.RFC3339Nano, db.Column(t, "SELECT z FROM v")[0])
		if want := time.Date(2026, 3, 29, 0, 30, 0, 123456000, time.UTC); err != nil || !z.Equal(want) {
			t.Errorf("instant: got %v (%v), want %v", z, err, want)
		}
	})
}

func TestAValueThatDoesNotFitSuspends(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		db.Run(t, "CREATE TABLE codes (code varchar(3))")
		p := startPort(t, db, "out", settings{"statement": "INSERT INTO codes VALUES (:code)", "max_row_size": 32 << 20})
		p.fails(message(`{"code": "too long"}`), sdk.IsPermanent, "")
		switch db.Driver {
		case database.Postgres:
			p.fails(message(`{"code": "\u0000"}`), sdk.IsPermanent, "")
			db.Run(t, "CREATE TABLE documents (content jsonb)")
			startPort(t, db, "out", settings{"statement": "INSERT INTO documents VALUES (:d)", "parameters": settings{"d": "body"}}).
				fails(message(`{"a": "\u0000"}`), sdk.IsPermanent, "Unicode")
		case database.MySQL:
			limit, err := strconv.Atoi(db.Column(t, "SELECT @@max_allowed_packet")[0])
			if err != nil {
				t.Fatal(err)
			}
			startPort(t, db, "out", settings{"statement": "INSERT INTO codes VALUES (:d)", "parameters": settings{"d": "body"}, "max_row_size": 2 * limit}).
				fails(message(strings.Repeat("x", limit)), sdk.IsPermanent, "max_allowed_packet")
		}
		wantColumn(t, db, "SELECT code FROM codes")
	}, servers...)
}

// beginAttempt leaves a transaction open after it has written payment 1, like a frozen owner.
func beginAttempt(t *testing.T, pool *database.DB, m adaptertest.Message) *sql.Tx {
	t.Helper()
	tx, err := pool.Begin()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { tx.Rollback() })
	for _, statement := range attempt(m) {
		execute(t, tx, statement)
	}
	return tx
}

func attempt(m adaptertest.Message) []string {
	return []string{"INSERT INTO fairlead_sent (message_id, port, outcome) VALUES ('" + m.ID + "', 'out', 'done')", "INSERT INTO payments VALUES (1, 5)"}
}

func execute(t *testing.T, tx *sql.Tx, statement string) {
	t.Helper()
	if _, err := tx.Exec(statement); err != nil {
		t.Fatal(err)
	}
}

// waitForWaiters waits until n sessions run a statement that starts with prefix, and cannot finish it.
func waitForWaiters(t *testing.T, db *sqltest.Database, prefix string, n int) {
	t.Helper()
	query := map[database.Driver]string{
		database.Postgres: "SELECT COUNT(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock' AND query LIKE '%s%%'",
		database.MySQL:    "SELECT COUNT(*) FROM information_schema.processlist WHERE db = DATABASE() AND info LIKE '%s%%'",
	}[db.Driver]
	await.Until(t, "sessions that wait for a lock", func() bool { return db.Column(t, fmt.Sprintf(query, prefix))[0] == fmt.Sprint(n) })
}

func TestAnUncommittedAttemptIsWaitedFor(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		p, m := startPort(t, db, "out", settings{"lock_timeout": "50s", "timeout": "50s"}), message(`{"id": 1, "amount": 5}`)
		first := beginAttempt(t, db.DB, m)
		sent, probed := make(chan error, 1), make(chan sdk.Arrival, 1)
		go func() { sent <- p.try(m) }()
		go func() { arrival, _ := p.h.Probe(p.name, m); probed <- arrival }()
		waitForWaiters(t, db, "INSERT", 2)
		if err := first.Commit(); err != nil {
			t.Fatal(err)
		}
		if err, arrival := await.Receive(t, "the result of the send", sent), await.Receive(t, "the result of the probe", probed); err != nil || arrival != sdk.Arrived {
			t.Errorf("send returned %v and probe %v, want no error and Arrived", err, arrival)
		}
		wantPayments(t, db, "1")
	}, database.Postgres, database.MySQL)
}

func TestALockTimesOutWithoutUsingAnAttempt(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		p, m := startPort(t, db, "out", settings{"lock_timeout": "50ms"}), message(`{"id": 1, "amount": 5}`)
		first := beginAttempt(t, db.DB, m)
		p.fails(m, sdk.IsBusy, "write the message")
		first.Rollback()
		await.Success(t, time.Minute, func() error { return p.try(m) })
		wantPayments(t, db, "1")
	})
}

func TestAFrozenOwnerLosesItsLocks(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		p, m := startPort(t, db, "out", nil), message(`{"id": 1, "amount": 5}`)
		frozen := db.Freeze(t, attempt(m)...)
		await.Success(t, time.Minute, func() error { return p.try(m) })
		if frozen.Commit() == nil {
			t.Error("the frozen owner could still commit")
		}
		wantPayments(t, db, "1")
	}, database.Postgres, database.MySQL)
}

func TestADeadlockIsRetried(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		db.Run(t, "CREATE TABLE accounts (id int PRIMARY KEY, balance int)")
		db.Run(t, "INSERT INTO accounts VALUES (1, 0), (2, 0), (3, 0), (4, 0)")
		p := startPort(t, db, "out", settings{"statement": "UPDATE accounts SET balance = balance + 1 WHERE id = :id", "rows": "$"})
		// Each message locks its first account and then waits at 3 or 4. They deadlock at the last.
		gate := beginAttempt(t, db.DB, message(""))
		execute(t, gate, "UPDATE accounts SET balance = 0 WHERE id = 3")
		execute(t, gate, "UPDATE accounts SET balance = 0 WHERE id = 4")
		sent := make(chan error, 2)
		for _, body := range []string{`[{"id": 1}, {"id": 3}, {"id": 2}]`, `[{"id": 2}, {"id": 4}, {"id": 1}]`} {
			go func() { sent <- p.try(message(body)) }()
		}
		waitForWaiters(t, db, "UPDATE", 2)
		gate.Rollback()
		for range 2 {
			if err := await.Receive(t, "the result of the send", sent); err != nil {
				t.Error(err)
			}
		}
		wantColumn(t, db, "SELECT balance FROM accounts ORDER BY id", "2", "2", "1", "1")
	}, database.Postgres, database.MySQL)
}

func TestMessagesThatDeadlockEachOtherAreAllWritten(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		const messages, rows = 16, 40
		createTables(t, db)
		db.Run(t, "INSERT INTO payments SELECT g, 0 FROM generate_series(0, :last) g", rows-1)
		p := startPort(t, db, "out", settings{
			"statement": "UPDATE payments SET amount = amount + 1 WHERE id = :id", "rows": "$", "parameters": settings{"id": "$"}, "lock_timeout": "30s",
		})
		random := rand.New(rand.NewPCG(1, 2))
		sent := make(chan error, messages)
		for range messages {
			body := strings.ReplaceAll(fmt.Sprint(random.Perm(rows)), " ", ",")
			go func() { sent <- p.try(message(body)) }()
		}
		for range messages {
			if err := await.Receive(t, "the result of the send", sent); err != nil {
				t.Error(err)
			}
		}
		wantColumn(t, db, "SELECT DISTINCT amount FROM payments", fmt.Sprint(messages))
	}, database.Postgres)
}

func TestAReadOnlyServerPausesThePortUntilItReconnects(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		db.SetMaxOpenConns(1) // the test keeps its writable session
		alter := "ALTER DATABASE " + db.Connection.Database + " SET default_transaction_read_only = "
		db.Run(t, alter+"on")
		p, m := startPort(t, db, "out", nil), message(`{"id": 1, "amount": 5}`)
		p.fails(m, sdk.IsDisconnected, "read-only")
		found := adaptertest.Examine(t, adapter, false, db.Properties(settings{"statement": insertPayment}))
		if !strings.Contains(fmt.Sprint(found.GetWarnings()), "is read-only") {
			t.Errorf("no warning in %v", found)
		}
		db.Run(t, alter+"off") // only for new sessions, as when the address moves to a new primary
		p.send(m)
		wantPayments(t, db, "1")
	}, database.Postgres)
}

func TestAMistakeInTheSetupPausesThePort(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		p, m := startPort(t, db, "out", settings{"statement": "INSERT INTO nowhere VALUES (:id)"}), message(`{"id": 1}`)
		p.fails(m, sdk.IsDisconnected, DDL(db.Driver, "fairlead_sent"))
		for i, ddl := range []string{
			strings.Replace(DDL(db.Driver, "bad"), ", PRIMARY KEY (message_id, port)", "", 1),
			strings.Replace(DDL(db.Driver, "bad"), "(message_id, port)", "(message_id)", 1),
			strings.Replace(DDL(db.Driver, "bad"), "InnoDB", "MyISAM", 1),
		} {
			if i < 2 || db.Driver == database.MySQL {
				db.Run(t, ddl)
				startPort(t, db, "out", settings{"id_table": "bad"}).fails(m, sdk.IsDisconnected, "lacks the primary key")
				db.Run(t, "DROP TABLE bad")
			}
		}
		createTables(t, db)
		p.fails(m, sdk.IsDisconnected, "nowhere")
		if db.Driver == database.Postgres {
			db.Run(t, "CREATE TABLE nowhere (content bytea)")
			p.fails(m, sdk.IsDisconnected, "set types: {id: binary}")
		}
	})
}

func TestWithoutAnIDTableTheProbeCannotTell(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		p, m := startPort(t, db, "out", settings{"id_table": "none"}), message(`{"id": 1, "amount": 5}`)
		p.send(m)
		p.probes(m, sdk.Unknown)
		wantPayments(t, db, "1")
		wantColumn(t, db, "SELECT port FROM fairlead_sent")
	}, database.SQLite)
}

func TestARepeatReturnsTheFirstResponse(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		more := settings{"statement": insertPayment + " RETURNING id, amount * 2 AS twice", "rows": "$"}
		switch db.Driver {
		case database.SQLServer:
			more["statement"] = "INSERT INTO payments OUTPUT inserted.id, inserted.amount * 2 AS twice VALUES (:id, :amount)"
		case database.MySQL: // only MariaDB has RETURNING
			db.Run(t, "CREATE PROCEDURE pay(i bigint, a bigint) BEGIN INSERT INTO payments VALUES (i, a); SELECT i AS id, a * 2 AS twice; END")
			more["statement"] = "CALL pay(:id, :amount)"
		}
		responds := func(p port, m adaptertest.Message, want string) {
			t.Helper()
			if r, err := p.h.SendForResponse(p.name, m); err != nil || !strings.HasPrefix(r.ContentType+" "+string(r.Body)+r.Lost, want) {
				t.Errorf("got %+v (%v), want %q", r, err, want)
			}
		}
		m, p := message(`[{"id": 1, "amount": 5}, {"id": 2, "amount": 6}]`), startPort(t, db, "out", more)
		const first = `application/json [{"id":1,"twice":10},{"id":2,"twice":12}]`
		responds(p, m, first)

		more["format"] = "csv"
		p = startPort(t, db, "out", more)
		p.probes(m, sdk.Repeatable)
		responds(p, m, first)
		responds(p, message(`[{"id": 3, "amount": 1}, {"id": 4, "amount": 2}]`), "text/csv id,twice\r\n3,2\r\n4,4\r\n")

		unanswered := message(`[{"id": 5, "amount": 5}]`)
		p.send(unanswered)
		responds(p, unanswered, " the message was written before")
		wantPayments(t, db, "1", "2", "3", "4", "5")
	})
}

func TestAResponseThatIsTooLargeRollsBack(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		p := startPort(t, db, "out", settings{"statement": insertPayment + " RETURNING zeroblob(3000000)"})
		if _, err := p.h.SendForResponse(p.name, message(`{"id": 1, "amount": 5}`)); !sdk.IsPermanent(err) || !strings.Contains(err.Error(), "too large") {
			t.Errorf("got %v, want a permanent error about the size", err)
		}
		wantPayments(t, db)
	}, database.SQLite)
}

func TestAnErrorAfterAProceduresResultRollsBack(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		db.Run(t, map[database.Driver]string{
			database.Postgres: `CREATE PROCEDURE pay(n bigint, OUT ok int) LANGUAGE plpgsql AS $$ BEGIN INSERT INTO payments VALUES (n, 5); ok := 1;
				IF n > 1 THEN RAISE 'no funds'; END IF; END $$`,
			database.MySQL: `CREATE PROCEDURE pay(n bigint) BEGIN INSERT INTO payments VALUES (n, 5); SELECT 1 AS ok;
				IF n > 1 THEN SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'no funds'; END IF; END`,
			database.SQLServer: `CREATE PROCEDURE pay @n bigint AS BEGIN INSERT INTO payments VALUES (@n, 5); SELECT 1 AS ok;
				IF @n > 1 RAISERROR('no funds', 16, 1); END`,
		}[db.Driver])
		call := map[database.Driver]string{database.Postgres: "CALL pay(:id, NULL)", database.MySQL: "CALL pay(:id)", database.SQLServer: "EXEC pay :id"}
		p := startPort(t, db, "out", settings{"statement": call[db.Driver]})
		if r, err := p.h.SendForResponse(p.name, message(`{"id": 1}`)); err != nil || string(r.Body) != `[{"ok":1}]` {
			t.Errorf("got response %+v (%v)", r, err)
		}
		p.fails(message(`{"id": 2}`), sdk.IsPermanent, "no funds")
		if _, err := p.h.SendForResponse(p.name, message(`{"id": 3}`)); !sdk.IsPermanent(err) {
			t.Errorf("got %v, want a permanent error", err)
		}
		wantPayments(t, db, "1")
	}, servers...)
}

func TestAProcedureThatEndsTheTransactionLosesNothing(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		db.Run(t, "CREATE PROCEDURE commits(n bigint) BEGIN START TRANSACTION; INSERT INTO payments VALUES (n, n); COMMIT; END")
		db.Run(t, "CREATE PROCEDURE hides(n bigint) BEGIN DECLARE EXIT HANDLER FOR SQLEXCEPTION ROLLBACK; INSERT INTO payments VALUES (n, n); END")
		p, good, bad := startPort(t, db, "out", settings{"statement": "CALL commits(:id)"}), message(`{"id": 1}`), message(`{"id": -1}`)
		p.send(good)
		p.send(good)
		p.fails(bad, isInDoubt, "partly written")
		p.probes(bad, sdk.Unknown)
		p.fails(bad, isInDoubt, "committed on its own")
		startPort(t, db, "plain", settings{"statement": "CALL commits(:id)", "id_table": "none"}).fails(bad, isInDoubt, "partly written")
		other := startPort(t, db, "other", settings{"statement": "CALL hides(:id)"})
		other.fails(bad, isInDoubt, "rolled back")
		other.probes(bad, sdk.Unknown)
		wantPayments(t, db, "1")
	}, database.MySQL)
}

func TestExamineChangesNothing(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		for want, more := range map[string]settings{
			"check the ID table: fairlead_sent":    {"statement": "INSERT INTO payments VALUES (1, 1)"},
			":id from $.id, :amount from $.amount": {"statement": insertPayment},
			"nowhere":                              {"statement": "INSERT INTO nowhere VALUES (:id)"},
			"create it with: CREATE TABLE absent":  {"statement": insertPayment, "id_table": "absent"},
		} {
			got := ""
			for _, step := range adaptertest.Examine(t, adapter, false, db.Properties(more)).GetSteps() {
				got += step.GetName() + ": " + step.GetDetail() + step.GetProblem() + "\n"
			}
			if !strings.Contains(got, want) {
				t.Errorf("got:\n%swant %q", got, want)
			}
		}
		wantPayments(t, db)
		wantColumn(t, db, "SELECT port FROM fairlead_sent")
	})
}
