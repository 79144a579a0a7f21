package receive

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// waits polls, and reports whether a row waits for a transaction.
func (d driven) waits(id string) bool {
	return slices.ContainsFunc(list(d.t, d), func(it sdk.Item) bool {
		return it.Context["sql.column.id"] == id && it.StableFor > d.p.CommitDelay.D()
	})
}

// reader creates an account that may only select from orders, and returns its properties.
func reader(t *testing.T, db *sqltest.Database) props {
	user, password := db.Connection.Database, " PASSWORD 'secret'"
	if db.Driver == database.MySQL {
		password = " IDENTIFIED BY 'secret'"
	}
	sqltest.LocalOnly(t)
	db.Run(t, "CREATE USER "+user+password)
	db.Run(t, "GRANT SELECT ON orders TO "+user)
	return db.Properties(with(byID, props{"user": user, "password": "secret"}))
}

func TestCursorWaitsOnlyForOlderTransactions(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db, 1)
		c := drive(t, db.Properties(byID))
		await.Until(t, "other tests' transactions end", func() bool { return !c.waits("1") })
		older := begin(t, db.DB, insertion(2))
		insert(t, db, 3)
		if !c.waits("3") || c.waits("1") || c.warnings.byTopic["transaction"] == "" {
			t.Fatalf("want only row 3 to wait, with an alert; got %v", c.warnings.byTopic)
		}
		begin(t, db.DB, insertion(4))
		if err := older.Commit(); err != nil {
			t.Fatal(err)
		}
		await.Until(t, "row 3 is released", func() bool { return !c.waits("3") })
	}, database.Postgres, database.MySQL)
}

func TestIDCursorWaitsOnlyForWritersOfItsTables(t *testing.T) {
	const otherTable = "INSERT INTO report DEFAULT VALUES"
	for name, tt := range map[string]struct {
		from, statement string
		waits           bool
	}{
		"another table":        {"orders", otherTable, false},
		"a new table":          {"orders", "CREATE TABLE scratch (id serial)", false},
		"beside a view":        {"export", otherTable, false},
		"behind a view":        {"export", insertion(1), true},
		"a partition":          {"orders", "INSERT INTO rest (id) VALUES (1)", true},
		"behind a function":    {"all_orders()", insertion(1), true},
		"the table's sequence": {"orders", "SELECT nextval('orders_id_seq')", true},
		"a free sequence":      {"orders", "SELECT nextval('ids')", true},
	} {
		t.Run(name, func(t *testing.T) {
			db := sqltest.New(t, database.Postgres)
			db.Run(t, "CREATE TABLE orders (id serial PRIMARY KEY, note text) PARTITION BY RANGE (id)")
			db.Run(t, "CREATE TABLE rest PARTITION OF orders DEFAULT")
			db.Run(t, "CREATE TABLE report (id serial)")
			db.Run(t, "CREATE SEQUENCE ids")
			db.Run(t, "CREATE VIEW export AS TABLE orders")
			db.Run(t, "GRANT SELECT ON export TO PUBLIC")
			db.Run(t, "CREATE FUNCTION all_orders() RETURNS SETOF orders LANGUAGE sql AS 'TABLE orders'")
			c := drive(t, with(reader(t, db), props{"query": "SELECT * FROM " + tt.from}))
			older := begin(t, db.DB, tt.statement)
			insert(t, db, 3)
			if got := c.waits("3"); got != tt.waits {
				t.Fatalf("row 3 waits: %t, want %t", got, tt.waits)
			}
			if _, err := older.Exec(insertion(2)); err != nil {
				t.Fatal(err)
			}
			if !c.waits("3") {
				t.Error("row 3 does not wait once the transaction has written to its table")
			}
		})
	}
}

func TestCursorWaitsForASessionOfAnotherDatabase(t *testing.T) {
	db, other := sqltest.New(t, database.MySQL), sqltest.New(t, database.MySQL)
	createOrders(t, db)
	c := drive(t, db.Properties(byID))
	begin(t, other.DB, "INSERT INTO "+db.Connection.Database+".orders (id) VALUES (1)")
	if insert(t, db, 2); !c.waits("2") {
		t.Error("row 2 does not wait")
	}
}

func TestTimeCursorWaitsForATransactionThatHasNotWritten(t *testing.T) {
	db := sqltest.New(t, database.Postgres)
	db.Run(t, "CREATE TABLE orders (id serial, note text, at timestamptz NOT NULL DEFAULT now())")
	c := drive(t, with(reader(t, db), props{"query": "SELECT * FROM orders", "cursor": []string{"at", "id"}}))
	older := begin(t, db.DB, "SELECT 1")
	if insert(t, db, 2); !c.waits("2") {
		t.Fatal("row 2 does not wait")
	}
	if _, err := older.Exec(insertion(1)); err != nil || older.Commit() != nil {
		t.Fatal(err)
	}
	c.deliver("1 2", "")
}

func TestHiddenTransactionsAreStated(t *testing.T) {
	db := sqltest.New(t, database.MySQL)
	createOrders(t, db, 1)
	p := reader(t, db)
	c := drive(t, p)
	c.deliver("1", "")
	for _, got := range []any{c.notes.byTopic, adaptertest.Examine(t, adapter, true, p).GetWarnings()} {
		if !strings.Contains(fmt.Sprint(got), "PROCESS privilege, then stop and start") {
			t.Errorf("got %v, want the missing privilege", got)
		}
	}
}
