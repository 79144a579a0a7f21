package send

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"os"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
	"github.com/fairlead-io/fairlead/sdk"
)

func sendTogether(p port, n int) {
	var wg sync.WaitGroup
	for i := range n {
		wg.Go(func() {
			if err := p.try(message(fmt.Sprintf(`{"id": %d, "amount": 1}`, i))); err != nil {
				p.t.Error(err)
			}
		})
	}
	wg.Wait()
}

func TestPortLeavesNoStateInPgBouncersSessions(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		db.Run(t, "ALTER SCHEMA public RENAME TO app")
		pooled := db.Pooled(t, "POOL=2")
		sendTogether(startPort(t, pooled, "out", settings{"options": settings{"search_path": "$user, app"}}), 30)
		wantColumn(t, db, "SELECT COUNT(*) FROM app.payments", "30")
		wantColumn(t, pooled, "SHOW lock_timeout", "50s") // also outside an explicit transaction

		cfg, err := database.PostgresConfig(t.Context(), pooled.Connection)
		if err != nil {
			t.Fatal(err)
		}
		other, err := pgx.ConnectConfig(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		defer other.Close(t.Context())
		const state = `SELECT name FROM pg_prepared_statements UNION
			SELECT name FROM pg_settings WHERE setting <> reset_val AND (name LIKE '%timeout' OR name = 'search_path')`
		for range 2 {
			var name string
			if err := other.QueryRow(t.Context(), state).Scan(&name); !errors.Is(err, pgx.ErrNoRows) {
				t.Errorf("another client inherits %q (%v)", name, err)
			}
		}
	}, database.Postgres)
}

func TestPortStaysWithinMaxConnections(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		sendTogether(startPort(t, db, "out", settings{"max_connections": 2, "statement": "INSERT INTO payments SELECT :id, pg_backend_pid() FROM pg_sleep(0.02)"}), 16)
		wantColumn(t, db, "SELECT COUNT(*) = 16 AND COUNT(DISTINCT amount) <= 2 FROM payments", "true")
	}, database.Postgres)
}

func TestASilentServerLeavesTimeForTheNext(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		silent, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer silent.Close()
		pool := db.OpenWith(t, settings{"address": silent.Addr().String() + "," + db.Connection.Address, "timeout": "3s"})
		await.Success(t, time.Minute, func() error { _, err := pool.Version(t.Context()); return err })
	}, database.Postgres)
}

func TestAReplacedSQLiteFileIsNoticed(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("not applicable: Windows cannot replace an open database")
	}
	for _, mode := range []string{"delete", "wal"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			create := func() *sqltest.Database {
				db := sqltest.New(t, database.SQLite)
				db.SetMaxIdleConns(0)
				db.Run(t, "PRAGMA journal_mode = "+mode)
				createTables(t, db)
				return db
			}
			db := create()
			path := db.Connection.Database
			removeLog := func() { os.Remove(path + "-wal"); os.Remove(path + "-shm") }
			replace := func() {
				if err := os.Rename(create().Connection.Database, path); err != nil {
					t.Fatal(err)
				}
			}
			p, m := startPort(t, db, "out", nil), message(`{"id": 3, "amount": 5}`)
			p.send(message(`{"id": 1, "amount": 5}`))
			removeLog()
			replace()
			p.send(message(`{"id": 2, "amount": 5}`))
			wantPayments(t, db, "2")

			if replace(); mode == "wal" {
				p.fails(m, sdk.IsDisconnected, "belongs to the previous file")
				removeLog()
			}
			p.send(m)
			wantPayments(t, db, "3")

			err := db.Transact(t.Context(), func(_ context.Context, tx *sql.Tx) error {
				execute(t, tx, "DELETE FROM payments")
				return os.Remove(path)
			})
			if db.Classify(err) != database.Unavailable {
				t.Errorf("a commit to a deleted file: got %v", err)
			}
			p.fails(message(`{"id": 4, "amount": 5}`), sdk.IsDisconnected, "no such file")
		})
	}
}
