package receive

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// consuming returns the properties of a procedure that deletes and returns all orders.
func consuming(t testing.TB, db *sqltest.Database) props {
	statement := "DELETE FROM orders RETURNING id, note"
	switch db.Driver {
	case database.MySQL:
		// MySQL's default settings reject a temporary table in an XA transaction.
		db.Run(t, `CREATE PROCEDURE take_orders() BEGIN CREATE TEMPORARY TABLE taken (id bigint, note varchar(50));
			INSERT INTO taken SELECT id, note FROM orders FOR UPDATE; DELETE FROM orders; SELECT * FROM taken; DROP TEMPORARY TABLE taken; END`)
		statement = "CALL take_orders()"
	case database.SQLServer:
		db.Run(t, "CREATE PROCEDURE take AS DELETE FROM orders OUTPUT deleted.id, deleted.note")
		statement = "EXEC take"
	}
	return props{"procedure": statement, "key": []string{"id"}, "timeout": "1m"}
}

func waitEmpty(t testing.TB, db *sqltest.Database) {
	t.Helper()
	await.Until(t, "the commit", func() bool { return len(db.Column(t, "SELECT id FROM orders")) == 0 })
}

func TestProcedureCommitsOnlyWhenEveryRowIsAccepted(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db, 1, 2)
		p := consuming(t, db)
		adaptertest.Examine(t, adapter, true, db.Properties(p))
		h := startEvery(t, db, p, time.Hour)
		first, second := h.NextRequest("in"), h.NextRequest("in")
		h.Answer(first, sdk.Answer{Outcome: sdk.Accepted})
		h.Answer(second, sdk.Answer{Outcome: sdk.Unavailable, Reason: "the port is down"})
		if why := h.WaitBackingOff("in"); !strings.Contains(why, "rolled back") || !strings.Contains(why, "the port is down") {
			t.Errorf("got %q", why)
		}
		fingerprints := map[string]uint64{first.Key: first.Fingerprint, second.Key: second.Fingerprint}
		for range 2 {
			r := h.NextRequest("in")
			if r.Fingerprint != fingerprints[r.Key] || r.Remember == 0 {
				t.Errorf("the runtime cannot recognize the repeat %+v", r)
			}
			h.Answer(r, sdk.Answer{Outcome: sdk.Accepted})
		}
		waitEmpty(t, db)
	})
}

func TestWholeResultKeepsItsKeyUntilTheCommit(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db, 1, 2)
		h := startEvery(t, db, with(consuming(t, db), props{"key": []string{}, "message": "result", "format": "csv"}), 20*time.Millisecond)
		first := h.NextRequest("in")
		content, err := h.Take("in", first.Key)
		if want := "id,note\r\n1,order 1\r\n2,order 2\r\n"; err != nil || string(content.Parts[0].Content) != want {
			t.Fatalf("got %v, %v; want %q", content, err, want)
		}
		h.Answer(first, sdk.Answer{Outcome: sdk.Unavailable})
		repeat := h.NextRequest("in")
		h.Answer(repeat, sdk.Answer{Outcome: sdk.Accepted})
		waitEmpty(t, db)
		db.Run(t, insertion(1)+", (2, 'order 2')")
		next := h.NextRequest("in")
		h.Answer(next, sdk.Answer{Outcome: sdk.Accepted})
		if repeat.Key != first.Key || next.Key == first.Key {
			t.Errorf("got the keys %s, %s and %s; want only the last to differ", first.Key, repeat.Key, next.Key)
		}
	}, database.SQLite, database.Postgres)
}

func TestSlowDeliveryOutlastsTheIdleTransactionTimeout(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db, 1)
		p := with(consuming(t, db), props{"idle_transaction_timeout": "1s"})
		// A scheduling pause is a freeze, and rightly ends the transaction. One success is proof enough.
		await.Success(t, patience, func() error {
			h := startEvery(t, db, p, time.Hour)
			defer h.Kill()
			r := h.NextRequest("in")
			// The row's xmax identifies the transaction that is deleting it.
			active := "SELECT 1 FROM pg_stat_activity WHERE backend_xid::text = '" + db.Column(t, "SELECT xmax::text FROM orders")[0] + "'"
			await.Until(t, "an old transaction, or none", func() bool { return len(db.Column(t, active+" AND now() - xact_start < '1.3s'")) == 0 })
			h.Answer(r, sdk.Answer{Outcome: sdk.Accepted})
			await.Until(t, "the end of the transaction", func() bool { return len(db.Column(t, active)) == 0 })
			if len(db.Column(t, "SELECT id FROM orders")) > 0 {
				return errors.New("the transaction was rolled back")
			}
			return nil
		})
	}, database.Postgres)
}

func TestErrorAfterTheRowsFailsTheProcedure(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db, 1)
		db.Run(t, "CREATE PROCEDURE take() BEGIN SELECT id FROM orders; DELETE FROM orders; SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'too late'; END")
		h := startEvery(t, db, props{"procedure": "CALL take()", "key": []string{"id"}}, time.Hour)
		wantError(t, fmt.Errorf("%s", h.WaitBackingOff("in")), "too late")
		wantColumn(t, db, "SELECT id FROM orders", "1")
	}, database.MySQL)
}

func TestProcedureCannotEndItsTransaction(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db, 1)
		for i, end := range []string{"COMMIT", "START TRANSACTION", "ROLLBACK; DELETE FROM orders", "TRUNCATE orders"} {
			db.Run(t, fmt.Sprintf("CREATE PROCEDURE take%d() BEGIN SELECT id FROM orders; DELETE FROM orders; %s; END", i, end))
			h := startEvery(t, db, props{"procedure": fmt.Sprintf("CALL take%d()", i), "key": []string{"id"}, "timeout": "1m"}, time.Hour)
			wantError(t, errors.New(h.WaitBackingOff("in")), "remove its transaction statements")
			h.Kill()
			wantColumn(t, db, "SELECT id FROM orders FOR UPDATE", "1")
		}
	}, database.MySQL)
}

func TestProcedureThatCommitsIsStoppedAndLosesNoRows(t *testing.T) {
	// A session that is already in a transaction refuses XA, and stands in for a server without it.
	withoutXA := adapter
	withoutXA.Receive = sdk.Pushed(func(ctx context.Context, p Properties, env sdk.Env) (sdk.PushedSource, error) {
		src, err := openProcedure(t.Context(), p, env) // unguarded, because there is no lease yet
		if err == nil {
			_, err = src.(*procedure).db.ExecContext(ctx, "START TRANSACTION")
		}
		return src, err
	})
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db, 1)
		db.Run(t, "CREATE PROCEDURE take() BEGIN START TRANSACTION; SELECT id FROM orders; DELETE FROM orders; COMMIT; END")
		p := db.Properties(props{"procedure": "CALL take()", "key": []string{"id"}, "timeout": "1m", "idle_transaction_timeout": "1h"})
		h := adaptertest.Start(t, withoutXA, adaptertest.Endpoint{Name: "in", Receive: true, Properties: p, PollEvery: time.Millisecond})
		h.SetTimeout(patience)
		first := h.NextRequest("in")
		insert(t, db, 2)
		h.Answer(first, sdk.Answer{Outcome: sdk.Unavailable})
		if why := h.WaitBackingOff("in"); !strings.Contains(why, "only in memory") {
			t.Errorf("got %q", why)
		}
		repeat := h.NextRequest("in")
		if h.Answer(repeat, sdk.Answer{Outcome: sdk.Accepted}); repeat.Key != first.Key {
			t.Errorf("got %s, want %s again", repeat.Key, first.Key)
		}
		await.Until(t, "the remaining alert", func() bool { return strings.HasPrefix(h.WaitBackingOff("in"), "polling has stopped") })
		wantColumn(t, db, "SELECT id FROM orders", "2")
	}, database.MySQL)
}

func TestUndecidedResultKeepsItsTransaction(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db, 1)
		// Each run returns other content, and therefore another key.
		h := startEvery(t, db, props{"procedure": "DELETE FROM orders RETURNING random()", "message": "result", "timeout": "1m"}, time.Hour)
		first := h.NextRequest("in")
		r := first
		for _, outcome := range []sdk.Outcome{sdk.Undecided, sdk.Unavailable} {
			h.Answer(r, sdk.Answer{Outcome: outcome})
			if r = h.NextRequest("in"); r.Key != first.Key {
				t.Fatalf("got %s, want %s again", r.Key, first.Key)
			}
		}
		if why := h.WaitBackingOff("in"); !strings.Contains(why, "stays open") {
			t.Errorf("got %q", why)
		}
		h.Answer(r, sdk.Answer{Outcome: sdk.Accepted})
		h.WaitWorking("in")
		waitEmpty(t, db)
	}, database.SQLite)
}

func TestLocationsReconnectAfterASwitchover(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db, 1, 2)
		db.SetMaxOpenConns(1) // the test keeps its writable session
		alter := "ALTER DATABASE " + db.Connection.Database + " SET default_transaction_read_only = "
		db.Run(t, alter+"on")
		src := open(t, db, pending)
		it := list(t, src)[0]
		wantError(t, src.Settle(t.Context(), it), "read-only")
		h := startEvery(t, db, with(consuming(t, db), props{"procedure": "DELETE FROM orders WHERE id = 2 RETURNING id"}), time.Millisecond)
		h.WaitBackingOff("in")
		db.Run(t, alter+"off") // only for new sessions, as when the address moves to a new primary
		if err := src.Settle(t.Context(), it); err != nil {
			t.Error(err)
		}
		h.Answer(h.NextRequest("in"), sdk.Answer{Outcome: sdk.Accepted})
	}, database.Postgres)
}

func TestSingleNullIsAnEmptyPoll(t *testing.T) {
	for want, more := range map[string]props{
		"third":             {"column": "doc"},
		`[{"doc":"third"}]`: {},
	} {
		t.Run(want, func(t *testing.T) {
			db := sqltest.New(t, database.SQLite)
			createOrders(t, db, 1)
			const poll = "UPDATE orders SET done = done + 1 RETURNING CASE done WHEN 3 THEN 'third' END AS doc"
			h := startEvery(t, db, with(more, props{"procedure": poll, "message": "result"}), time.Millisecond)
			content, err := h.Take("in", h.NextRequest("in").Key)
			if err != nil || string(content.Parts[0].Content) != want {
				t.Errorf("%v: got %v, %v; want %s", more, content, err, want)
			}
		})
	}
}
