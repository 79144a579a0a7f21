package receive

import (
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

const callOnMySQL = "Call a procedure on MySQL or MariaDB"

// withAccounts runs a test on each server that has accounts, with one order.
func withAccounts(t *testing.T, test func(*testing.T, *sqltest.Database)) {
	sqltest.LocalOnly(t)
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db, 1)
		test(t, db)
	}, database.Postgres, database.MySQL)
}

// startValidated starts a location that has passed `validate --live`.
func startValidated(t *testing.T, db *sqltest.Database, p props) *adaptertest.Handler {
	t.Helper()
	if err := sqltest.Examine(t, adapter, true, p); err != nil {
		t.Fatal(err)
	}
	return startEvery(t, db, p, 100*time.Millisecond)
}

func TestGrantsForAfter(t *testing.T) {
	withAccounts(t, func(t *testing.T, db *sqltest.Database) {
		wantError(t, sqltest.Examine(t, adapter, true, db.Restricted(t, pending, "Receive with a cursor")), "denied")
		h := startValidated(t, db, db.Restricted(t, pending, "Receive and update"))
		settle(t, h, h.WaitItems("in", 1)[0].Key)
		wantColumn(t, db, "SELECT done FROM orders", "1")
	})
}

func TestGrantsForACursor(t *testing.T) {
	withAccounts(t, func(t *testing.T, db *sqltest.Database) {
		tasks := []string{"Receive with a cursor"}
		if db.Driver == database.MySQL {
			tasks = append(tasks, "Let a cursor see open transactions on MySQL or MariaDB")
		}
		p := db.Restricted(t, props{"query": "SELECT id FROM orders", "cursor": []string{"id"}, "commit_delay": "1s", "consumer": "test"}, tasks...)
		if report := adaptertest.Examine(t, adapter, true, p).String(); strings.Contains(report, "PROCESS") {
			t.Errorf("the cursor cannot see transactions: %s", report)
		}
		h := startValidated(t, db, p)
		settle(t, h, h.WaitItems("in", 1)[0].Key)
	})
}

func TestGrantsForAProcedure(t *testing.T) {
	withAccounts(t, func(t *testing.T, db *sqltest.Database) {
		task, call := callOnMySQL, "CALL take_orders()"
		if db.Driver == database.MySQL {
			db.Run(t, "CREATE PROCEDURE take_orders() BEGIN SELECT id FROM orders FOR UPDATE; DELETE FROM orders; END")
		} else {
			task, call = "Call a procedure on PostgreSQL", "SELECT * FROM take_orders()"
			db.Run(t, "CREATE FUNCTION take_orders() RETURNS SETOF orders LANGUAGE sql SECURITY DEFINER AS 'DELETE FROM orders RETURNING *'")
			db.Run(t, "REVOKE ALL ON ROUTINE take_orders FROM PUBLIC")
		}
		h := startValidated(t, db, db.Restricted(t, props{"procedure": call, "key": []string{"id"}}, task))
		h.Answer(h.NextRequest("in"), sdk.Answer{Outcome: sdk.Accepted})
		waitEmpty(t, db)
	})
}

func TestGrantsForTemporaryTablesOnMySQL(t *testing.T) {
	sqltest.LocalOnly(t)
	t.Parallel()
	db := sqltest.Product{Name: "mysql", Driver: database.MySQL}.New(t)
	createOrders(t, db, 1)
	p := consuming(t, db)
	h := startValidated(t, db, db.Restricted(t, p, callOnMySQL))
	if why := h.WaitBackingOff("in"); !strings.Contains(why, "grant SESSION_VARIABLES_ADMIN") {
		t.Errorf("got %q, want the missing grant", why)
	}
	h.Kill()
	h = startValidated(t, db, db.Restricted(t, p, callOnMySQL, "Receive from a procedure with temporary tables on MySQL"))
	h.Answer(h.NextRequest("in"), sdk.Answer{Outcome: sdk.Accepted})
	waitEmpty(t, db)
}
