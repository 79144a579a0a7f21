package receive

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
	tds "github.com/fairlead-io/fairlead/plugins/sql/internal/tdstest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// driven is a cursor that only the test calls. Its handler provides the ledger.
type driven struct {
	*cursor
	t *testing.T
	h *adaptertest.Handler
}

type unlisted struct{ sdk.Positioner }

func (unlisted) List(context.Context) ([]sdk.Item, error) { return nil, nil }

// drive starts a new owner of the test's cursor.
func drive(t *testing.T, properties props) driven {
	opened, a := make(chan *cursor, 1), adapter
	a.Receive = sdk.Polled(func(_ context.Context, p Properties, env sdk.Env) (sdk.PolledSource, error) {
		src, err := openPolled(t.Context(), p, env)
		if err != nil {
			return nil, err
		}
		opened <- src.(*cursor)
		return unlisted{src.(*cursor)}, nil
	})
	h := adaptertest.Start(t, a, adaptertest.Endpoint{Name: "in", Receive: true, Properties: properties})
	h.SetTimeout(patience)
	return driven{<-opened, t, h}
}

// deliver polls, checks the IDs and the warning, and settles the rows.
func (d driven) deliver(want, warning string) {
	d.t.Helper()
	items := readAll(d.t, d, list(d.t, d))
	if d.p.Driver == database.MySQL { // the cursor also sees other tests' transactions
		d.warnings.set("transaction", "")
	}
	var ids []string
	for _, it := range items {
		ids = append(ids, it.Context["sql.column.id"])
	}
	if got := fmt.Sprint(d.warnings.byTopic); strings.Join(ids, " ") != want || !strings.Contains(got, warning) || warning == "" && got != "map[]" {
		d.t.Fatalf("got rows %v and warnings %s; want %q and %q", ids, got, want, warning)
	}
	d.settle(items...)
}

func (d driven) settle(items ...sdk.Item) {
	d.t.Helper()
	for _, it := range items {
		d.Settle(d.t.Context(), it)
	}
	if err := d.Flush(d.t.Context()); err != nil {
		d.t.Fatal(err)
	}
}

func (d driven) move(position string) {
	d.t.Helper()
	if err := d.h.SetPosition("in", position); err != nil {
		d.t.Fatal(err)
	}
}

func TestRowBehindTheCursorIsDeliveredOrReported(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db, 10, 20, 30, 40, 50, 60, 70, 80)
		owner := func() driven { return drive(t, db.Properties(byID)) }
		owner().deliver("10 20 30 40 50 60 70 80", "")
		insert(t, db, 75, 90)
		list(t, owner()) // it fails before it delivers them
		owner().deliver("75 90", "")
		db.Run(t, "DELETE FROM orders WHERE id IN (10, 90)")
		owner().deliver("", "")
		insert(t, db, 25)
		owner().deliver("", "between positions first and id=40")
		c := owner()
		c.deliver("", "were skipped")
		c.move(c.h.Position("in"))
		c.deliver("", "")
		for _, invalid := range []string{"20", "id=x", "id=1,id=2", "note=20"} {
			wantError(t, c.h.SetPosition("in", invalid), "such as id=90")
		}
		owner().move("id=20")
		c = owner()
		c.deliver("25 30 40 50 60 70 75 80", "")
		insert(t, db, 100)
		c.move("new")
		c.deliver("", "")
	})
}

func TestRowFarBehindTheCursorIsDelivered(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db, 10, 20, 30, 40, 50, 60, 70, 80, 90, 100)
		c := drive(t, db.Properties(byID))
		c.deliver("10 20 30 40 50 60 70 80 90 100", "")
		insert(t, db, 15)
		c.deliver("15", "")
		c = drive(t, db.Properties(byID))
		c.deliver("", "")
		db.Run(t, "DELETE FROM orders WHERE id IN (10, 20)")
		insert(t, db, 25)
		list(t, c) // it fails before it delivers the row
		c = drive(t, db.Properties(byID))
		c.deliver("25", "")
		c.deliver("", "")
	})
}

func TestCursorReportsReusedKeys(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db, 1, 2, 3, 4, 5, 6, 7, 8) // without a counter
		c := drive(t, db.Properties(byID))
		c.deliver("1 2 3 4 5 6 7 8", "")
		c.deliver("", "")
		db.Run(t, "UPDATE orders SET note = 'shipped'")
		c.deliver("", "")
		db.Run(t, "DELETE FROM orders WHERE id > 6")
		if c.deliver("", ""); c.notes.byTopic["keys"] == "" {
			t.Error("no notice says that keys 7 and 8 could be reused")
		}
		db.Run(t, "DELETE FROM orders WHERE id > 2")
		c.deliver("", "TRUNCATE")
		c.move(c.h.Position("in"))
		c.deliver("", "")
	})
}

func TestRefillBetweenTwoPollsIsReported(t *testing.T) {
	db := sqltest.New(t, database.Postgres)
	const fill = "INSERT INTO orders (note) VALUES ('a'), ('b'), ('c')"
	db.Run(t, "CREATE TABLE orders (id serial, note text); "+fill)
	c := drive(t, db.Properties(byID))
	c.deliver("1 2 3", "")
	db.Run(t, "VACUUM FULL orders")
	c.deliver("", "")
	db.Run(t, "TRUNCATE orders RESTART IDENTITY; "+fill)
	drive(t, db.Properties(byID)).deliver("", "TRUNCATE")
}

func TestRefillOfAMixedCaseTableIsReported(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		table := db.Driver.Quote("Order")
		db.Run(t, "CREATE TABLE "+table+" (id serial, note text)")
		db.Run(t, "INSERT INTO "+table+" VALUES (1, 'a')")
		c := drive(t, db.Properties(with(byID, props{"query": "SELECT * FROM " + table})))
		c.deliver("1", "")
		db.Run(t, "TRUNCATE "+table)
		db.Run(t, "INSERT INTO "+table+" VALUES (1, 'b')")
		c.deliver("", "TRUNCATE")
	}, database.Postgres, database.MySQL)
}

func TestReloadThatBypassesTheSequenceIsReported(t *testing.T) {
	db := sqltest.New(t, database.Postgres)
	db.Run(t, "CREATE TABLE orders (id serial, note text); INSERT INTO orders (note) VALUES ('a'), ('b')")
	c := drive(t, db.Properties(byID))
	c.deliver("1 2", "")
	writer := db.OpenWith(t, nil)
	if _, err := writer.Exec("DELETE FROM orders; INSERT INTO orders VALUES (1, 'c'), (2, 'd')"); err != nil {
		t.Fatal(err)
	}
	writer.Close() // publishes its statistics
	await.Until(t, "an alert", func() bool {
		list(t, c)
		return strings.Contains(c.warnings.byTopic["gaps"], "reused keys")
	})
	c.move("id=2")
	if c.deliver("", ""); c.notes.byTopic["keys"] != "" {
		t.Error("setting the position did not clear the notice")
	}
}

func TestRowThatLeavesAFilterIsNotAReset(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db, 1, 2, 3) // without a counter
		c := drive(t, db.Properties(with(byID, props{"query": pending["query"]})))
		c.deliver("1 2 3", "")
		db.Run(t, "UPDATE orders SET note = 'edited' WHERE id = 1")
		db.Run(t, "UPDATE orders SET done = 1 WHERE id = 3")
		c.deliver("", "")
		db.Run(t, "DELETE FROM orders")
		insert(t, db, 1)
		c.deliver("", "TRUNCATE")
	})
}

func TestRefillWithoutACounterIsReported(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db, 1, 2, 3)
		c := drive(t, db.Properties(byID))
		c.deliver("1 2 3", "")
		db.Run(t, "DELETE FROM orders")
		db.Run(t, "INSERT INTO orders (id) VALUES (1), (2)")
		c.deliver("", "TRUNCATE")

		c.move("id=2")
		c.deliver("", "")
		empty, alert := "TRUNCATE orders", "TRUNCATE"
		if db.Driver == database.SQLite { // it looks like an UPDATE
			empty, alert = "DELETE FROM orders", ""
		}
		db.Run(t, empty)
		insert(t, db, 1, 2, 3)
		if c.deliver("3", alert); alert == "" && c.notes.byTopic["keys"] == "" {
			t.Error("got neither an alert nor a notice")
		}
	}, database.Postgres, database.MySQL, database.SQLite)
}

func TestTimeCursorChecksItself(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		kind := map[database.Driver]string{database.Postgres: "timestamptz", database.MySQL: "datetime", database.SQLite: "text", database.SQLServer: "datetime2"}
		db.Run(t, "CREATE TABLE events (id int, changed "+kind[db.Driver]+")")
		add := func(rows string) { db.Run(t, "INSERT INTO events VALUES "+rows) }
		add("(1, '2020-10-25 02:58:00'), (2, '2999-01-01 00:00:00')")
		c := drive(t, db.Properties(with(byID, props{"query": "SELECT * FROM events", "cursor": []string{"changed"}, "properties": []string{"id"}, "start": "new"})))
		c.deliver("", "dated in the future")
		add("(3, '2020-10-25 02:59:00')")
		if c.deliver("3", "dated in the future"); !strings.HasPrefix(c.h.Position("in"), "changed=2020-10-25") {
			t.Errorf("the position is %s", c.h.Position("in"))
		}
		db.Run(t, "UPDATE events SET changed = NULL WHERE id = 2")
		c.deliver("", "NULL in cursor column changed")
		db.Run(t, "UPDATE events SET changed = '2020-10-25 02:00:00' WHERE id = 2") // the repeated hour
		c.deliver("2", "")
		c.move(strings.Replace(c.h.Position("in"), ":59:", ":58:", 1))
		c.deliver("3", "")
		add("(4, '2020-10-25 02:59:00')")
		c.deliver("", "a second row")
	})
}

func TestSuspendedRowMayLeaveTheQuery(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db, 1, 2, 3)
		p := db.Properties(with(byID, props{"query": pending["query"]}))
		c := drive(t, p)
		c.settle(readAll(t, c, list(t, c))[1])
		db.Run(t, "UPDATE orders SET done = 1 WHERE id <> 2")
		insert(t, db, 4, 5, 6, 7, 8, 9)
		c.deliver("4 5 6 7 8 9", "")
		c.deliver("", "")
		db.Run(t, "UPDATE orders SET done = 0")
		c = drive(t, p)
		c.deliver("1 3", "")
		c.deliver("", "")
	})
}

func TestHotRowIsDeliveredWithoutMovingThePosition(t *testing.T) {
	db := sqltest.New(t, database.SQLite)
	createOrders(t, db, 1)
	p := db.Properties(with(byID, props{"query": "SELECT * FROM orders", "cursor": []string{"done", "id"}}))
	c := drive(t, p)
	await.Until(t, "a version that is not held back", func() bool {
		db.Run(t, "UPDATE orders SET done = done + 1")
		return list(t, c)[0].StableFor == 0
	})
	if c.deliver("1", ""); c.h.Position("in") != "first" {
		t.Errorf("the position is %s", c.h.Position("in"))
	}
	db.Run(t, "INSERT INTO orders VALUES (2, '', 1000000)")
	c = drive(t, p)
	c.deliver("2", "")
	c.deliver("", "")
}

func TestReleasedPositionStaysValid(t *testing.T) {
	db := sqltest.New(t, database.SQLite)
	createOrders(t, db, 1, 2, 4, 5)
	c := drive(t, db.Properties(byID))
	if err := c.env.SaveCheckpoint(t.Context(), []byte(`{"table":"orders","columns":["id"],"through":["3:4"],"open":[["3:2"]]}`)); err != nil {
		t.Fatal(err)
	}
	c.deliver("2 5", "")
	insert(t, db, 3)
	c.deliver("3", "")
}

func TestFailedCheckKeepsTheListing(t *testing.T) {
	server := tds.Start(t, func(r tds.Request) []tds.Token {
		switch {
		case strings.Contains(r.SQL, "MIN_ACTIVE_ROWVERSION"), strings.Contains(r.SQL, "q.[id] < "):
			return []tds.Token{tds.Rows("id", "1")}
		case strings.Contains(r.SQL, "q.[id] > "):
			return []tds.Token{tds.Error(1222, "Lock request time out period exceeded.")}
		}
		return nil
	})
	c := drive(t, server.Properties(with(byID, props{"cursor_type": "rowversion", "commit_delay": "0s"})))
	if items := list(t, c); len(items) != 1 || !strings.Contains(fmt.Sprint(c.warnings.byTopic), "older transaction") {
		t.Errorf("got %v with the warnings %v", items, c.warnings.byTopic)
	}
}

func FuzzPositionText(f *testing.F) {
	f.Add("a,b=%\xff")
	f.Fuzz(func(t *testing.T, text string) {
		p, want := Properties{Key: []string{"a b", "c"}}, key{{Kind: database.Text, Text: text}, {Kind: database.Binary, Text: text}}
		p.parseKey(text, want)
		if got, ok := p.parseKey(p.positionText(want), key{{Kind: database.Text}, {Kind: database.Binary}}); !ok || got[0] != want[0] || got[1] != want[1] {
			t.Fatalf("got %v, want %v", got, want)
		}
	})
}

func TestDeletedTopRowIsNotAReset(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		counter := map[database.Driver]string{database.Postgres: "serial", database.MySQL: "serial", database.SQLite: "integer PRIMARY KEY AUTOINCREMENT", database.SQLServer: "int IDENTITY"}
		db.Run(t, "CREATE TABLE orders (id "+counter[db.Driver]+", note varchar(9))")
		db.Run(t, "INSERT INTO orders (note) VALUES ('a'), ('b'), ('c')")
		c := drive(t, db.Properties(byID))
		c.deliver("1 2 3", "")
		db.Run(t, "UPDATE orders SET note = 'edited' WHERE id = 2")
		db.Run(t, "DELETE FROM orders WHERE id = 3")
		c.deliver("", "")
		if db.Driver == database.MySQL {
			db.Run(t, "TRUNCATE orders")
			db.Run(t, "INSERT INTO orders (note) VALUES ('new')")
			c.deliver("", "TRUNCATE")
		}

		db.Run(t, "DROP TABLE orders")
		createOrders(t, db, 1, 2, 3) // without a counter
		c.move("first")
		c.deliver("1 2 3", "")
		db.Run(t, "UPDATE orders SET note = 'edited' WHERE id = 2")
		c.deliver("", "")
		db.Run(t, "DELETE FROM orders WHERE id = 3")
		c.deliver("", "")
	})
}

func TestTimePositionIsChecked(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		db.Run(t, "CREATE TABLE events (id datetime)")
		db.Run(t, "INSERT INTO events VALUES ('2020-01-02 10:00:00')")
		c := drive(t, db.Properties(with(byID, props{"query": "SELECT * FROM events"})))
		for _, invalid := range []string{"id=yesterday", "id=2020-13-45T00:00:00", "id=2020-01-02T00:00:00Z"} {
			wantError(t, c.h.SetPosition("in", invalid), "such as id=2020-01-02")
		}
		c.move("new")
		c.move(strings.Replace(c.h.Position("in"), "2020", "2999", 1))
		c.saved.Trail = nil // as an earlier release saved it
		c.deliver("", "is in the future")
	}, database.SQLite, database.MySQL)
}

func TestPositionMayNotPassTheTransactionCounter(t *testing.T) {
	db := sqltest.New(t, database.Postgres)
	db.Run(t, "CREATE TABLE events AS SELECT pg_current_xact_id() tx, 1 id")
	c := drive(t, db.Properties(props{"query": "SELECT * FROM events", "cursor": []string{"tx", "id"}, "cursor_type": "xid8", "consumer": "c"}))
	wantError(t, c.h.SetPosition("in", "tx=999999999,id=0"), "ahead of the database")
}
