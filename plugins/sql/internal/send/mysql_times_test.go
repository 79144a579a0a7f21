package send

import (
	"context"
	"database/sql"
	"errors"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestIgnoreStoresTimesWhoseZoneIsRedundant(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		const (
			utc    = "2026-03-01T10:00:00.000Z"
			stored = "2026-03-01 10:00:00"
		)
		onMariaDB := "" // MySQL would store a zero date
		if strings.Contains(db.Column(t, "SELECT VERSION()")[0], "MariaDB") {
			onMariaDB = stored
		}
		db.Run(t, "CREATE TABLE events (at datetime, ts timestamp NULL, day date, clock time, note varchar(24))")
		for _, c := range []struct{ values, v, want string }{
			{"(at) VALUES (:v)", utc, stored},
			{"(ts) VALUES (:v)", "2026-03-01 10:00 UTC", onMariaDB},
			{"SET AT = :v", "2026-03-01T10:00:00+0000", onMariaDB},
			{"(at) SELECT COALESCE(:v, '')", utc, stored},
			{"(at) VALUES (TRIM(:v))", utc, stored},
			{"(day) VALUES (:v)", "2026-03-01T10:00:00+01:00", "2026-03-01"},
			{"(day) VALUES (:v)", "2026-03-01Z", "2026-03-01"},
			{"(at) VALUES (:v)", "2026-03-01T10:00:00.000000000Z", stored},
			{"(clock) VALUES (:v)", "10:00:00Z", "10:00:00"},
			{"VALUES (:v, :v, NULL, NULL, :v)", utc, stored + "," + stored + "," + utc},
			// These are suspended.
			{"(at) VALUES (:v)", "2026-02-30T10:00:00Z", ""},
			{"(at) VALUES (:v)", "10:00:00Z", ""},
			{"(ts) VALUES (:v)", "1950-03-01T10:00:00Z", ""},
			{"(note) VALUES (:v)", "2026-03-01T10:00:00.000000Z", ""},
			{"(note, day) VALUES (:v, :bad)", utc, ""},
			{"(day) VALUES (:v), (:bad)", utc, ""},
			{"VALUES (:v, :bad, NULL, NULL, NULL)", utc, ""},
			{"VALUES (:v, NULL, NULL, NULL, NULL), (:bad, NULL, NULL, NULL, NULL)", utc, ""},
		} {
			db.Run(t, "DELETE FROM events")
			p := startPort(t, db, "out", settings{"statement": "INSERT IGNORE INTO events " + c.values})
			err := p.try(message(`{"bad": "soon", "v": "` + c.v + `"}`))
			got := strings.Join(db.Column(t, "SELECT CONCAT_WS(',', at, ts, day, clock, note) FROM events"), ";")
			if got != c.want || sdk.IsPermanent(err) != (c.want == "") {
				t.Errorf("%+v: got %q, %v", c, got, err)
			}
		}
		db.Run(t, "INSERT INTO events (note) VALUES ('a'), ('b')")
		startPort(t, db, "out", settings{"statement": "UPDATE IGNORE events SET at = :v"}).send(message(`{"v": "` + utc + `"}`))
	}, database.MySQL)
}

func TestMariaDBDropsOnlyTheOffsetOfItsSession(t *testing.T) {
	t.Parallel()
	sqltest.LocalOnly(t) // MySQL applies an offset
	db := sqltest.New(t, database.MySQL)
	createCustomers(t, db)
	const update = "UPDATE IGNORE customers SET since = :v WHERE id = 8"
	const berlin = `{"v": "2026-03-01T11:00:00+01:00"}`
	for _, statement := range []string{update, "SELECT id FROM customers WHERE since BETWEEN :v AND :v"} {
		startPort(t, db, "out", settings{"statement": statement}).fails(message(berlin), sdk.IsPermanent, "instant")
	}
	local := startPort(t, db, "out", settings{"statement": update, "options": settings{"time_zone": "'+01:00'"}})
	local.send(message(berlin))
	_ = local.try(message(`{"v": "2026-03-01T11:00+01:00"}`)) // the offset must not become seconds
	local.fails(message(`{"v": "2026-03-01T10:00:00Z"}`), sdk.IsPermanent, "zone")
	wantColumn(t, db, "SELECT since FROM customers WHERE id = 8", "2026-03-01T10:00:00Z")
}

func TestAdviceForARefusedZoneWorks(t *testing.T) {
	t.Parallel()
	sqltest.LocalOnly(t) // MySQL applies an offset
	db := sqltest.New(t, database.MySQL)
	createCustomers(t, db)
	const update = "UPDATE customers SET since = :v WHERE id = 8"
	plain := startPort(t, db, "out", settings{"statement": update})
	declared := startPort(t, db, "declared", settings{"statement": update, "types": settings{"v": "instant"}})
	for text, want := range map[string]string{
		"2026-03-01T10:00:00Z":     "2026-03-01T10:00:00Z",
		"2026-03-02 11:00:00+01":   "2026-03-02T10:00:00Z",
		"2026-03-03T11:00:00+0100": "2026-03-03T10:00:00Z",
	} {
		body := `{"v": "` + text + `"}`
		plain.fails(message(body), sdk.IsPermanent, "instant")
		declared.send(message(body))
		wantColumn(t, db, "SELECT since FROM customers WHERE id = 8", want)
	}
}

func TestMariaDBComparesDatesWithTimesThatHaveAnOffset(t *testing.T) {
	t.Parallel()
	sqltest.LocalOnly(t) // MySQL applies an offset
	db := sqltest.New(t, database.MySQL)
	db.Run(t, "CREATE TABLE rates AS SELECT DATE '2026-03-01' AS day, 2026 AS n")
	db.Run(t, "CREATE TABLE events AS SELECT TIMESTAMP '2026-03-01 10:00:00' AS at")
	for from, want := range map[string]string{
		"rates WHERE day BETWEEN :v AND :v": "",
		"rates WHERE n + 0 = :v":            "suspended",
		"events WHERE DATE(at) = :v":        "offset:v",
		"events WHERE DATE(at) = DATE(:v)":  "",
		"events WHERE at > :v":              "suspended",
	} {
		got := outcomeOf(t, db, "SELECT 1 FROM "+from, func(string) database.Value {
			return database.Value{Kind: database.Text, Text: "2026-03-01T00:00:00+01:00"}
		})
		if got != want {
			t.Errorf("%s: got %q, want %q", from, got, want)
		}
	}
}

func TestMariaDBAlertsIfAZoneCanHideAnotherTruncation(t *testing.T) {
	t.Parallel()
	sqltest.LocalOnly(t)
	db := sqltest.New(t, database.MySQL)
	db.Run(t, "CREATE TABLE events (note varchar(24), at datetime)")
	values := map[string]database.Value{
		"v":        {Kind: database.Text, Text: "2026-03-01T10:00:00Z"},
		"declared": {Kind: database.Instant, Text: "2026-03-01T10:00:00Z"},
		"bad":      {Kind: database.Text, Text: "soon"},
	}
	for into, want := range map[string]string{
		"VALUES (:v, :bad)":            "suspended",
		"VALUES (:bad, TRIM(:v))":      "column:v",
		"VALUES (NULL, :v)":            "",
		"(note, at) VALUES (:bad, :v)": "",
		"(note, at) VALUES (:v, :bad)": "suspended",
		"VALUES (:bad, :declared)":     "",
		"VALUES (:declared, :bad)":     "suspended",
	} {
		got := outcomeOf(t, db, "INSERT IGNORE INTO events "+into+" RETURNING 1", func(name string) database.Value { return values[name] })
		if got != want {
			t.Errorf("%s: got %q, want %q", into, got, want)
		}
	}
}

// outcomeOf runs a statement that returns a number. The result is "suspended", an alert's code, or "".
func outcomeOf(t *testing.T, db *sqltest.Database, statement string, value func(name string) database.Value) (outcome string) {
	t.Helper()
	s, err := database.Parse(database.MySQL, statement)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := db.Describe(t.Context(), s, func(code, _ string) { outcome = code }); err != nil {
		t.Fatal(err)
	}
	query, args, err := s.Bind(func(name string) (database.Value, error) { return value(name), nil })
	if errors.Is(err, database.ErrAltered) {
		return "suspended"
	} else if err != nil {
		t.Fatal(err)
	}
	err = db.Transact(t.Context(), func(ctx context.Context, tx *sql.Tx) error {
		err := tx.QueryRowContext(ctx, query, args...).Scan(new(int))
		if db.CheckWarnings(ctx, tx, s, args) != nil {
			outcome = "suspended"
		}
		return err
	})
	if err != nil {
		t.Fatalf("%s: %v", statement, err)
	}
	return outcome
}
