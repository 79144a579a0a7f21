package receive

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/await"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

var (
	byID          = props{"query": "SELECT id, note FROM orders", "cursor": []string{"id"}, "consumer": "orders", "commit_delay": "1ms"}
	byTransaction = props{"query": "SELECT * FROM orders", "cursor": []string{"tx", "id"}, "consumer": "orders", "cursor_type": "xid8"}
)

const addTransactionColumn = "ALTER TABLE orders ADD tx xid8 NOT NULL DEFAULT pg_current_xact_id()"

func TestCursorKeepsSuspendedRowsAcrossOwners(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db, 1, 2, 3, 4, 5)
		h := start(t, db, byID)
		h.WaitItems("in", 5)
		settle(t, h, "orders:id=4", "orders:id=1")
		wantListed(t, h, "2 3 5")
		h.Kill()

		h = start(t, db, byID)
		h.WaitItems("in", 3)
		settle(t, h, wantListed(t, h, "2 3 5")["5"], "orders:id=3")
		h.Kill()

		insert(t, db, 6)
		h = start(t, db, byID)
		h.WaitItems("in", 2)
		content, err := h.Take("in", wantListed(t, h, "2 6")["2"])
		if want := `{"id":2,"note":"order 2"}`; err != nil || string(content.Parts[0].Content) != want {
			t.Errorf("got %v, %v; want %s", content, err, want)
		}
		h.Kill()

		db.Run(t, "CREATE TABLE invoices (id int)")
		if why := start(t, db, with(byID, props{"query": "SELECT * FROM invoices"})).WaitBackingOff("in"); !strings.Contains(why, "is for orders (id), not invoices (id)") {
			t.Errorf("another table: got %q", why)
		}
	})
}

func TestCursorStartsAtNewRowsOnlyOnce(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db, 1, 2)
		p := with(byID, props{"start": "new"})
		h := start(t, db, p)
		wantListed(t, h, "")
		h.Kill()
		insert(t, db, 3)
		h = start(t, db, p)
		h.WaitItems("in", 1)
		wantListed(t, h, "3")
	})
}

func TestCursorRefusesEqualValues(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db, 1, 2)
		_, err := open(t, db, with(byID, props{"query": "SELECT * FROM orders", "cursor": []string{"done"}})).List(t.Context())
		wantError(t, err, "not unique")
	}, database.SQLite)
}

func TestCommitDelayHoldsRowsBack(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db)
		p := with(byID, props{"commit_delay": "1h"})
		src := open(t, db, p)
		slow := begin(t, db.OpenWith(t, props{"idle_transaction_timeout": "1h"}), insertion(1))
		insert(t, db, 2)
		if items := list(t, src); len(items) != 1 || items[0].StableFor != time.Hour {
			t.Fatalf("got %v, want row 2 held back", items)
		}
		if err := slow.Commit(); err != nil || len(list(t, src)) != 2 {
			t.Errorf("the late row is not listed: %v", err)
		}
		if found := adaptertest.Examine(t, adapter, true, db.Properties(p)); !strings.Contains(fmt.Sprint(found.GetWarnings()), "never delivered") {
			t.Errorf("got %v, want a warning", found)
		}
	}, database.Postgres, database.MySQL)
}

// The server is private, because any open transaction on it holds the cursor back.
func TestTransactionCursor(t *testing.T) {
	t.Parallel()
	db := sqltest.Private(t, database.Postgres)
	createOrders(t, db)
	db.Run(t, addTransactionColumn)
	t.Run("waits for an earlier transaction and reports it", func(t *testing.T) {
		h := startEvery(t, db, byTransaction, 10*time.Millisecond)
		slow := begin(t, db.OpenWith(t, props{"idle_transaction_timeout": "1h"}), insertion(1))
		insert(t, db, 2)
		if why := h.WaitBackingOff("in"); !strings.Contains(why, "older transaction") {
			t.Errorf("got %q", why)
		}
		wantListed(t, h, "")
		if err := slow.Commit(); err != nil {
			t.Fatal(err)
		}
		h.WaitItems("in", 2)
		h.WaitWorking("in")
	})
	t.Run("delivers concurrent writers' rows once", func(t *testing.T) { concurrentWriters(t, db) })
	t.Run("reports a restored database", func(t *testing.T) {
		c := open(t, db, byTransaction).(*cursor)
		c.loaded, c.saved.Through = true, key{{Kind: database.Text, Text: "999999999"}, {Kind: database.Integer, Text: "1"}}
		_, err := c.List(t.Context())
		wantError(t, err, "may have been restored")
	})
}

func concurrentWriters(t *testing.T, db *sqltest.Database) {
	const writers, each = 6, 25
	db.Run(t, "TRUNCATE orders; CREATE SEQUENCE ids")
	var wg sync.WaitGroup
	defer wg.Wait()
	for range writers {
		wg.Go(func() {
			for range each {
				if _, err := db.Exec("INSERT INTO orders (id) VALUES (nextval('ids')), (nextval('ids')); SELECT pg_sleep(random() * 0.04)"); err != nil {
					t.Error(err)
				}
			}
		})
	}
	h, seen := start(t, db, byTransaction), map[string]bool{}
	await.Success(t, patience, func() error {
		for id, key := range listed(h) { // in random order
			if seen[id] {
				t.Fatalf("row %s is listed after it was settled", id)
			}
			if rand.N(4) > 0 {
				settle(t, h, key)
				seen[id] = true
			}
		}
		if rand.N(3) == 0 {
			h.Kill()
			h = start(t, db, byTransaction)
		}
		if len(seen) < 2*writers*each {
			return fmt.Errorf("%d of %d rows arrived", len(seen), 2*writers*each)
		}
		return nil
	})
}

func FuzzPosition(f *testing.F) {
	f.Add("a\"\\\xff:\n", []byte(`{"table":"t","columns":["a"],"through":["3:1"],"open":[["6:\\xff"]]}`))
	f.Fuzz(func(t *testing.T, text string, data []byte) {
		_, _ = decodePosition(data, "t", []string{"a"})
		k := key{{Kind: database.Binary, Text: text}}
		want := position{Table: "t", Columns: []string{"a"}, Through: k, Open: []key{k}}
		data, _ = json.Marshal(want)
		if got, err := decodePosition(data, "t", want.Columns); err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("got %v, %v; want %v", got, err, want)
		}
	})
}
