package receive

import (
	"fmt"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
	"github.com/fairlead-io/fairlead/sdk"
)

func wantGone(t *testing.T, src sdk.PolledSource, items []sdk.Item, want string) {
	t.Helper()
	if gone := settleTogether(t, src, items)(); gone != want {
		t.Errorf("rows %q were gone, want %q", gone, want)
	}
}

func TestEditIsNoticedAcrossAMigration(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db, 1, 2, 3, 4)
		src := open(t, db, with(pending, props{"query": "SELECT * FROM orders WHERE done = 0", "volatile": []string{"done"}}))
		items := readAll(t, src, list(t, src))
		db.Run(t, "ALTER TABLE orders ADD priority int DEFAULT 1")
		db.Run(t, "UPDATE orders SET note = 'edited' WHERE id = 2")
		wantGone(t, src, items[:2], "2")
		rename := "ALTER TABLE orders RENAME COLUMN note TO remark"
		if db.Driver == database.SQLServer {
			rename = "EXEC sp_rename 'orders.note', 'remark', 'COLUMN'"
		}
		db.Run(t, rename)
		wantGone(t, src, items[2:], "34")
	})
}

func TestAfterMayWorkThroughATrigger(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db, 1, 2)
		soft := "CREATE RULE soft AS ON DELETE TO orders DO INSTEAD UPDATE orders SET done = 1 WHERE id = old.id"
		if db.Driver == database.SQLite {
			soft = "CREATE TRIGGER soft BEFORE DELETE ON orders BEGIN UPDATE orders SET done = 1 WHERE id = old.id; SELECT RAISE(IGNORE); END"
		}
		db.Run(t, soft)
		src := open(t, db, with(pending, props{"after": "DELETE FROM orders WHERE id = :id"}))
		wantGone(t, src, readAll(t, src, list(t, src)), "")
		wantColumn(t, db, "SELECT done FROM orders", "1 1")
	}, database.SQLite, database.Postgres)
}

func TestLongDecimalKeysAreExact(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		db.Run(t, "CREATE TABLE orders (id decimal(25) PRIMARY KEY, note text, done int DEFAULT 0)")
		for i := range 10 {
			db.Run(t, fmt.Sprintf("INSERT INTO orders (id) VALUES (10000000000000000000%d)", i))
		}
		src := open(t, db, pending)
		wantGone(t, src, readAll(t, src, list(t, src))[2:5], "")
		wantColumn(t, db, "SELECT done FROM orders ORDER BY id", "0 0 1 1 1 0 0 0 0 0")
	}, database.MySQL, database.Postgres)
}

func TestInputOfAVolatileColumnIsReported(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db, 1)
		for columns, want := range map[string]bool{
			"coalesce(note, CURRENT_DATE) AS note":      true,
			"json_array(note, random()) doc":            true,
			"json_array(note, random()) doc, note":      false,
			"json_array(note, random()) accepted":       false,
			"random() AS note":                          false,
			"row_number() OVER (ORDER BY note) AS rank": false,
		} {
			src := open(t, db, with(pending, props{"query": "SELECT id, " + columns + " FROM orders", "volatile": []string{"accepted"}}))
			readAll(t, src, list(t, src))
			if got := src.(*marked).warnings.byTopic["inputs"]; (got != "") != want {
				t.Errorf("%s: got the warning %q", columns, got)
			}
		}
	}, database.SQLite)
}

func TestRowThatEachDeliveryEditsIsSuspended(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db, 1)
		src := openMarked(t, db.Properties(versioned))
		for range maxEdits {
			items := readAll(t, src, list(t, src))
			db.Run(t, "UPDATE orders SET note = note || '.'")
			wantGone(t, src, items, "1")
		}
		if _, err := src.Open(t.Context(), list(t, src)[0]); !sdk.IsPermanent(err) {
			t.Fatalf("got %v, want a permanent error", err)
		}
		wantGone(t, src, readAll(t, src, list(t, src)), "") // resumed
	}, database.SQLite)
}

func TestStatementsFollowAMigration(t *testing.T) {
	db := sqltest.New(t, database.Postgres)
	db.SetMaxOpenConns(1)
	db.Run(t, "CREATE TABLE amounts (id int, amount real)")
	for _, migration := range []string{"ADD a int", "ADD b int, ALTER amount TYPE numeric"} {
		db.Run(t, "ALTER TABLE amounts "+migration)
		db.Run(t, "DELETE FROM amounts")
		if _, err := db.Exec("INSERT INTO amounts (amount) VALUES ($1)", "12345678.91"); err != nil {
			t.Fatal(err)
		}
		if _, err := db.Read(t.Context(), db.DB, "SELECT * FROM amounts", nil, maxResult); err != nil {
			t.Fatal(err)
		}
	}
	wantColumn(t, db, "SELECT amount FROM amounts", "12345678.91")
}
