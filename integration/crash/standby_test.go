package crash

import (
	"database/sql"
	"fmt"
	"testing"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// A cursor and a port use one PostgreSQL. A standby is added and promoted while rows are in flight,
// and then the former primary is removed from the address.
func TestRowsArriveOnceAcrossAStandbyPromotion(t *testing.T) {
	t.Parallel()
	db := startSQLServer(t, "postgres")
	db.run("ALTER TABLE orders ADD tx xid8 NOT NULL DEFAULT pg_current_xact_id()")
	c := testcluster.Start(t, 3, testcluster.Adapters(t, "sql"))
	deploy := func(address string) {
		connection := fmt.Sprintf("driver: postgres, address: %q, database: postgres, user: %s, password: %s", address, db.Info["user"], db.Info["password"])
		c.MustDeploy(t, fmt.Sprintf(`
hosts:
  tables: {clustered: true}
receive_locations:
  orders: {host: tables, adapter: sql, schedule: {every: 200ms}, to: [copies], endpoint: {%s,
    query: SELECT * FROM orders, cursor: [tx, id], cursor_type: xid8, consumer: copies}}
send_ports:
  copies: {host: tables, adapter: sql, retry: {attempts: 100, interval: 200ms}, in_doubt: suspend, endpoint: {%[1]s,
    statement: "INSERT INTO copies VALUES (:id, :amount)", options: {application_name: %[2]q}}}
`, connection, address), "tables")
	}
	rows := 0
	put := func() {
		db.run(fmt.Sprintf("INSERT INTO orders SELECT generate_series(%d, %d), 1", rows+1, rows+20))
		rows += 20
	}
	arrivedOnce := func(when string) {
		t.Helper()
		await.Until(t, "the rows "+when, func() bool { return db.count("COUNT(DISTINCT id) FROM copies") == rows })
		if n := db.count("COUNT(*) FROM copies"); n != rows {
			t.Fatalf("%s: got %d copies of %d rows", when, n, rows)
		}
	}
	// The previous deployment may still handle the first rows.
	moveTo := func(address string) {
		deploy(address)
		await.Until(t, "a connection with the new settings", func() bool {
			connected := db.count("COUNT(*) FROM pg_stat_activity WHERE application_name = '"+address+"'") > 0
			put()
			arrivedOnce("with the address " + address)
			return connected
		})
	}
	moveTo(db.Address(0))
	standby := servers.StartStandby(t, db.Server, "SYNC=1")
	moveTo(standby.Address(0) + "," + db.Address(0))

	gate, err := db.db.Begin()
	if err == nil {
		_, err = gate.Exec("LOCK copies IN SHARE MODE")
	}
	if err != nil {
		t.Fatal(err)
	}
	put()
	await.Until(t, "an open transaction of the port", func() bool { return db.count("COUNT(*) FROM pg_locks WHERE NOT granted") > 0 })
	db.Control(t, "stop", "QUIT")
	gate.Rollback()
	db.db.Close()
	standby.Promote(t)
	if db.db, err = sql.Open("pgx", fmt.Sprintf("postgres://%s:%s@%s/postgres?sslmode=disable", db.Info["user"], db.Info["password"], standby.Address(0))); err != nil {
		t.Fatal(err)
	}
	put()
	arrivedOnce("after the promotion")
	moveTo(standby.Address(0))
	standby.Control(t, "stop", "QUIT") // a clean shutdown would wait for the cluster's connections
}
