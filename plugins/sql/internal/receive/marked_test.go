package receive

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func TestAfterMustMatchExactlyOneRow(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db, 1, 2)
		for after, want := range map[string]string{
			"UPDATE orders SET done = 1 WHERE id >= :id":      "matched 2 rows",
			"UPDATE orders SET done = 1 WHERE id = :id + 100": "still returns row orders:id=1",
		} {
			src := open(t, db, with(pending, props{"after": after}))
			wantError(t, src.Settle(t.Context(), list(t, src)[0]), want)
			wantColumn(t, db, "SELECT done FROM orders", "0 0")
		}
		// MySQL counts no row for an unchanged value unless it is asked to.
		src := open(t, db, with(pending, props{"after": "UPDATE orders SET done = done WHERE id = :id"}))
		if err := src.Settle(t.Context(), list(t, src)[0]); !errors.Is(err, sdk.ErrStillListed) {
			t.Errorf("got %v, want a row that is matched and still listed", err)
		}
	})
}

func TestSuspendedRowsDoNotStarveTheRest(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db, 1, 2, 3, 4, 5, 6, 7)
		src := open(t, db, with(pending, props{"max_rows": 2, "key": []string{"note", "id"}, "after": "UPDATE orders SET done = 1 WHERE id = :id AND note = :note"}))
		for range 8 {
			items, err := src.List(t.Context())
			if !errors.Is(err, sdk.ErrTruncatedInOrder) {
				t.Fatalf("got %v, want a truncated listing", err)
			}
			for _, it := range items {
				if it.Context["sql.column.id"] > "3" {
					if err := src.Settle(t.Context(), it); err != nil {
						t.Fatal(err)
					}
				}
			}
		}
		wantColumn(t, db, "SELECT id FROM orders WHERE done = 0 ORDER BY id", "1 2 3")
	})
}

func TestBadRowsAreSuspendedAlone(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		db.Run(t, "CREATE TABLE orders (id int, note varchar(9), done int)")
		db.Run(t, "INSERT INTO orders VALUES (1, 'a', 0), (1, 'b', 0), (NULL, 'c', 0), (2, NULL, 0), (3, 'good', 0)")
		src := open(t, db, with(pending, props{"column": "note"}))
		want := map[string]string{"orders:id=1": "several rows", "orders:id": "NULL in a key", "orders:id=2": "note is NULL"}
		items := list(t, src)
		for _, it := range items {
			_, err := src.Open(t.Context(), it)
			if text := want[it.Key]; (text != "") != sdk.IsPermanent(err) || !strings.Contains(fmt.Sprint(err), text) {
				t.Errorf("%s: got %v, want %q", it.Key, err, text)
			}
		}
		if len(items) != 4 {
			t.Errorf("got %d items, want 4", len(items))
		}
	})
}

// Every column is also a key, so each value must survive being bound again.
func TestValuesSurvive(t *testing.T) {
	const common = `{"a":9007199254740993,"b":12345678901234567890.10,"c":"2026-03-29T02:30:00.123456","d":"2026-03-01T08:00:00Z","e":"AFz/","f":"00010203-0405-0607-0809-0a0b0c0d0e0f","n":null}`
	const numbers, id = "9007199254740993, 12345678901234567890.10, '2026-03-29 02:30:00.123456', ", ", '00010203-0405-0607-0809-0a0b0c0d0e0f'"
	cases := map[database.Driver][3]string{
		database.Postgres:  {"a bigint, b numeric(30,2), c timestamp, d timestamptz, e bytea, f uuid", numbers + `'2026-03-01 10:00+02', '\x005cff'` + id, common},
		database.MySQL:     {"a bigint unsigned, b decimal(30,2), c datetime(6), d timestamp, e varbinary(9), f char(36)", numbers + "'2026-03-01 08:00', x'005cff'" + id, common},
		database.SQLServer: {"a bigint, b decimal(30,2), c datetime2, d datetimeoffset, e varbinary(9), f uniqueidentifier", numbers + "'2026-03-01 08:00 +00:00', 0x005cff" + id, common},
		database.SQLite: {
			"a integer, b text, c datetime, d timestamp, e blob, f datetime", "9007199254740993, '1.10', '2026-03-29 02:30:00', '2026-03-01T10:00:00+02:00', x'005cff', 1700000000",
			`{"a":9007199254740993,"b":"1.10","c":"2026-03-29 02:30:00","d":"2026-03-01T10:00:00+02:00","e":"AFz/","f":1700000000,"n":null}`,
		},
	}
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		c := cases[db.Driver]
		db.Run(t, "CREATE TABLE v ("+c[0]+", n int)")
		db.Run(t, "INSERT INTO v VALUES ("+c[1]+", NULL)")
		h := start(t, db, props{
			"query": "SELECT * FROM v", "key": strings.Fields("a b c d e f"),
			"after": "DELETE FROM v WHERE a = :a AND b = :b AND c = :c AND d = :d AND e = :e AND f = :f",
		})
		key := h.WaitItems("in", 1)[0].Key
		content, err := h.Take("in", key)
		if err != nil || string(content.Parts[0].Content) != c[2] {
			t.Fatalf("got %v, %v; want %s", content, err, c[2])
		}
		settle(t, h, key)
		wantColumn(t, db, "SELECT count(*) FROM v", "0")
	})
}

func TestOutboxIsExaminedWithoutChangesAndThenDelivered(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		db.Run(t, "CREATE TABLE outbox (id int PRIMARY KEY, aggregatetype varchar(9), aggregateid varchar(9), type varchar(9), payload varchar(99))")
		db.Run(t, `INSERT INTO outbox VALUES (1, 'order', '7', 'created', '{"n": 1}')`)
		found := adaptertest.Examine(t, adapter, true, db.Properties(props{"outbox": "outbox"}))
		if steps := found.GetSteps(); found.GetCount() != 1 || found.GetItems()[0].GetSize() != 8 || len(steps) != 4 || steps[2].GetDetail() != `{"n": 1}` || steps[3].GetProblem() != "" {
			t.Errorf("got %v", found)
		}
		found = adaptertest.Examine(t, adapter, true, db.Properties(props{"outbox": "outbox", "after": "DELETE FROM outbx WHERE id = :id"}))
		if !strings.Contains(found.GetSteps()[3].GetProblem(), "outbx") {
			t.Errorf("got %v, want the misspelled table", found)
		}
		h := start(t, db, props{"outbox": "outbox"})
		it := h.WaitItems("in", 1)[0]
		content, err := h.Take("in", it.Key)
		if err != nil || string(content.Parts[0].Content) != `{"n": 1}` || it.Context["sql.column.aggregateid"] != "7" {
			t.Fatalf("got %v with %v, %v", it, content, err)
		}
		settle(t, h, it.Key)
		wantColumn(t, db, "SELECT count(*) FROM outbox", "0")
	})
}

func TestOrderedOutboxAndCursorNeedAnIncreasingKey(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		db.Run(t, "CREATE TABLE outbox (id char(36) PRIMARY KEY, created_at int, aggregatetype text, aggregateid text, type text, payload text)")
		db.Run(t, "INSERT INTO outbox (id, created_at) VALUES ('ff2b8c1e-7c00-4000-8000-000000000001', 1), ('3f2b8c1e-7c00-4000-8000-000000000001', 2)")
		src := open(t, db, props{"outbox": "outbox"}).(*marked)
		list(t, src)
		src.env.Ordered = true
		_, err := src.List(t.Context())
		wantError(t, err, "key: [seq]")
		_, err = drive(t, db.Properties(with(byID, props{"query": "SELECT * FROM outbox"}))).List(t.Context())
		wantError(t, err, "start cursor with an increasing column")
	})
}

func TestRandomIDNeverOrdersTheEventsOfAnAggregate(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		column, literal, sequence := "binary(16)", "x'%s'", "AUTO_INCREMENT"
		if db.Driver == database.Postgres {
			column, literal, sequence = "uuid", "'%s'", "GENERATED ALWAYS AS IDENTITY"
		}
		db.Run(t, "CREATE TABLE outbox (id "+column+" PRIMARY KEY, created_at int, aggregatetype text, aggregateid text, type text, payload text)")
		insert := func(start, aggregate string, at int) {
			id := fmt.Sprintf(literal, start+"2b8c1e7c0040008000000000000001")
			db.Run(t, fmt.Sprintf("INSERT INTO outbox (id, created_at, aggregateid, type, payload) VALUES (%s, %d, '%s', '%s', '')", id, at, aggregate, start))
		}
		ordered := func(key ...string) *marked {
			src := open(t, db, props{"outbox": "outbox", "key": key}).(*marked)
			src.env.Ordered = true
			return src
		}
		insert("ff", "a", 1)
		_, err := ordered("id").List(t.Context())
		wantError(t, err, "column id holds random IDs")
		insert("ee", "b", 1)
		insert("dd", "a", 2)
		byTime := ordered("created_at", "id")
		list(t, byTime)
		insert("cc", "a", 1)
		_, err = byTime.List(t.Context())
		wantError(t, err, "only a random ID decides")

		db.Run(t, "ALTER TABLE outbox ADD seq bigint "+sequence+" UNIQUE")
		insert("bb", "a", 3)
		insert("aa", "a", 3)
		src := ordered("seq")
		var got string
		for _, it := range list(t, src) {
			got += it.Context[columnProperty+"type"]
			if _, err := src.Open(t.Context(), it); err != nil {
				t.Fatal(err)
			}
			if err := src.Settle(t.Context(), it); err != nil {
				t.Fatal(err)
			}
		}
		wantColumn(t, db, "SELECT count(*) FROM outbox", "0")
		if !strings.HasSuffix(got, "bbaa") {
			t.Errorf("the order is %s", got)
		}
	}, database.Postgres, database.MySQL)
}

func TestTimeBasedIDsAreNotRandom(t *testing.T) {
	for _, c := range []struct {
		a, b string
		want bool
	}{
		{"019b6a527c0040008000000000000001", "019c6a527c0040008000000000000002", false}, // ULIDs that resemble version 4
		{"11f06a527c0040008000000000000001", "11f16a527c0040008000000000000001", false}, // MySQL's swapped UUIDs
		{"0a9b6a527c0010000000000000000001", "e39b6a527c0020000000000000000002", true},
	} {
		raw := func(text string) database.Value {
			id := uuid.MustParse(text)
			return database.Value{Kind: database.Binary, Text: string(id[:])}
		}
		asText := areRandom(database.Value{Kind: database.Text, Text: c.a}, database.Value{Kind: database.Text, Text: c.b})
		if asBytes := areRandom(raw(c.a), raw(c.b)); asBytes != c.want || asText != c.want {
			t.Errorf("%+v: got %t for bytes and %t for text", c, asBytes, asText)
		}
	}
}

func TestQueryCannotWriteThroughAFunction(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db, 1)
		db.Run(t, "CREATE FUNCTION take() RETURNS SETOF orders AS 'DELETE FROM orders RETURNING *' LANGUAGE sql")
		_, err := open(t, db, with(pending, props{"query": "SELECT * FROM take()"})).List(t.Context())
		wantError(t, err, "read-only")
		wantColumn(t, db, "SELECT id FROM orders", "1")
	}, database.Postgres)
}

func TestFrozenOwnerLosesItsLocks(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db, 1)
		src := open(t, db, with(pending, props{"lock_timeout": "100ms"}))
		it := list(t, src)[0]
		holder := begin(t, db.OpenWith(t, props{"idle_transaction_timeout": "1h"}), "UPDATE orders SET note = 'held'")
		if err := src.Settle(t.Context(), it); db.Classify(err) != database.Locked || sdk.IsBusy(err) {
			t.Fatalf("got %v, want a lock timeout that is reported", err)
		}
		holder.Rollback()
		frozen := db.Freeze(t, "UPDATE orders SET note = 'frozen'")
		await.Success(t, patience, func() error { return src.Settle(t.Context(), it) })
		if frozen.Commit() == nil {
			t.Error("the frozen owner could still commit")
		}
		wantColumn(t, db, "SELECT note FROM orders WHERE done = 1", "order 1")
	}, database.Postgres, database.MySQL)
}

func TestLocationRecoversFromADatabaseCrash(t *testing.T) {
	t.Parallel()
	for _, d := range []database.Driver{database.Postgres, database.MySQL} {
		t.Run(string(d), func(t *testing.T) {
			t.Parallel()
			db := sqltest.Private(t, d)
			createOrders(t, db, 1, 2)
			src := open(t, db, pending)
			items := list(t, src)
			if err := src.Settle(t.Context(), items[0]); err != nil {
				t.Fatal(err)
			}
			db.Server.Kill(t)
			await.Success(t, patience, func() error { // PostgreSQL's sessions outlive it briefly
				if _, err := src.Open(t.Context(), items[1]); !sdk.IsDisconnected(err) {
					return fmt.Errorf("open: got %v, want Disconnected", err)
				}
				return nil
			})
			if err := src.Settle(t.Context(), items[1]); err == nil || sdk.IsGone(err) {
				t.Fatalf("settle: got %v, want an error that is retried", err)
			}
			db.Server.Restart(t)
			await.Success(t, patience, func() error { return src.Settle(t.Context(), items[1]) })
			if left := list(t, src); len(left) > 0 {
				t.Errorf("got %v, want no rows", left)
			}
		})
	}
}

func TestCertificateIsVerified(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		if db.Server == nil {
			t.Skip("needs the server's certificate")
		}
		_, err := db.OpenWith(t, props{"tls": "required"}).Version(t.Context())
		wantError(t, err, "set ca_file")
		if _, err := db.OpenWith(t, props{"ca_file": db.Server.Info["cert"]}).Version(t.Context()); err != nil {
			t.Error(err)
		}
		_, err = db.OpenWith(t, props{"password": "wrong-4711"}).Version(t.Context())
		if err = db.Mark("log in", err); !sdk.IsDisconnected(err) || strings.Contains(err.Error(), "4711") {
			t.Errorf("got %v, want Disconnected without the password", err)
		}
	}, database.Postgres, database.MySQL)
}

func TestNotifyTriggersAPoll(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db)
		h := startEvery(t, db, with(pending, props{"channel": "New orders"}), time.Hour)
		for id := 1; id <= 3; id++ {
			insert(t, db, id)
			db.Run(t, `NOTIFY "New orders"`)
			h.WaitItems("in", id)
		}
	}, database.Postgres)
}

// BenchmarkPoll lists 100 pending rows behind a number of processed ones.
func BenchmarkPoll(b *testing.B) {
	for _, processed := range []int{10_000, 10_000_000} {
		db := sqltest.New(b, database.Postgres)
		db.Run(b, fmt.Sprintf("CREATE UNLOGGED TABLE orders AS SELECT id::bigint, '1'::xid8 AS tx, 'order' AS note, (id <= %d)::int AS done FROM generate_series(1, %[1]d + 100) id", processed))
		db.Run(b, "CREATE INDEX ON orders (id) WHERE done = 0; CREATE INDEX ON orders (tx, id); ANALYZE orders")
		behind := open(b, db, byTransaction).(*cursor)
		behind.loaded, behind.saved.Through = true, key{{Kind: database.Text, Text: "1"}, {Kind: database.Integer, Text: fmt.Sprint(processed)}}
		for mode, src := range map[string]sdk.PolledSource{"after": open(b, db, pending), "cursor": behind} {
			b.Run(fmt.Sprintf("%s/processed=%d", mode, processed), func(b *testing.B) {
				for b.Loop() {
					if items, err := src.List(context.Background()); err != nil || len(items) != 100 {
						b.Fatalf("got %d items, %v; want 100", len(items), err)
					}
				}
			})
		}
	}
}
