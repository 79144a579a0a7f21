package receive

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

type idle struct{ sdk.PolledSource }

func (idle) List(context.Context) ([]sdk.Item, error) { return nil, nil }

// openMarked is drive for a location with after.
func openMarked(t *testing.T, properties props) *marked {
	opened, a := make(chan sdk.PolledSource, 1), adapter
	a.Receive = sdk.Polled(func(_ context.Context, p Properties, env sdk.Env) (sdk.PolledSource, error) {
		src, err := openPolled(t.Context(), p, env)
		opened <- src
		return idle{src}, err
	})
	adaptertest.Start(t, a, adaptertest.Endpoint{Name: "in", Receive: true, Properties: properties})
	return (<-opened).(*marked)
}

func TestChangeWithoutVersionIsReportedAndNeverDestroyed(t *testing.T) {
	for after, kept := range map[string]string{
		"UPDATE orders SET done = 1":              "",
		"UPDATE orders SET done = 1, note = NULL": "2",
		"DELETE FROM orders":                      "2",
	} {
		t.Run(after, func(t *testing.T) {
			db := sqltest.New(t, database.SQLite)
			createOrders(t, db, 1, 2)
			p := db.Properties(with(pending, props{"query": "SELECT * FROM orders WHERE done = 0", "after": after + " WHERE id = :id", "on_change": "alert"}))
			src := openMarked(t, p)
			items := readAll(t, src, list(t, src))
			db.Run(t, "UPDATE orders SET note = 'changed' WHERE id = 2")
			wantGone(t, src, items, kept)
			wantColumn(t, db, "SELECT note FROM orders WHERE id = 2", "changed")

			src = openMarked(t, p) // a new owner
			for _, it := range list(t, src) {
				_, err := src.Open(t.Context(), it)
				wantError(t, err, "would destroy")
			}
			src.edits.Changed.At = src.edits.Changed.At.Add(-3 * alertFor) // the alert outlasts a weekend
			wantGone(t, src, readAll(t, src, list(t, src)), "")            // resumed
			if got := src.warnings.byTopic["changed"]; !strings.HasSuffix(got, ": orders:id=2") {
				t.Errorf("got the alert %q", got)
			}
			src = openMarked(t, with(p, props{"version": []string{"id"}}))
			if len(list(t, src))+len(src.warnings.byTopic) > 0 {
				t.Errorf("rows or alerts remain: %v", src.warnings.byTopic)
			}
		})
	}
}

func TestOnChangeKeepsAChangedRowPending(t *testing.T) {
	for onChange, deliveries := range map[string]int{"default": 1, "send": maxEdits} {
		t.Run(onChange, func(t *testing.T) {
			db := sqltest.New(t, database.SQLite)
			createOrders(t, db, 1)
			p := with(pending, props{"query": "SELECT * FROM orders WHERE done = 0"})
			if onChange != "default" {
				p["on_change"] = onChange
			}
			src := openMarked(t, db.Properties(p))
			for edit := range deliveries {
				items := readAll(t, src, list(t, src))
				db.Run(t, fmt.Sprintf("UPDATE orders SET note = 'edit %d'", edit))
				wantGone(t, src, items, "1")
			}
			_, err := src.Open(t.Context(), list(t, src)[0])
			wantError(t, err, "changed during")
			wantGone(t, src, readAll(t, src, list(t, src)), "") // resumed
		})
	}
}

func TestNewOwnerCannotTellWhichColumnsChanged(t *testing.T) {
	db := sqltest.New(t, database.SQLite)
	createOrders(t, db, 1)
	p := db.Properties(with(pending, props{"query": "SELECT * FROM orders WHERE done = 0", "on_change": "alert"}))
	src := openMarked(t, p)
	items := readAll(t, src, list(t, src))
	db.Run(t, "UPDATE orders SET note = 'changed'")

	src = openMarked(t, p)
	list(t, src)
	wantGone(t, src, items, "1")
	_, err := src.Open(t.Context(), items[0])
	wantError(t, err, "the changed columns are unknown")
}

func TestClockInAViewIsNoChange(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db, 1, 2)
		clock := map[database.Driver]string{database.Postgres: "now()", database.MySQL: "now(6)", database.SQLite: "random()"}[db.Driver]
		db.Run(t, fmt.Sprintf("CREATE VIEW export AS SELECT id, %s AS stamp, CASE WHEN %[1]s IS NOT NULL THEN note END AS remark FROM orders", clock))
		src := openMarked(t, db.Properties(with(pending, props{"query": "SELECT * FROM export", "after": "DELETE FROM orders WHERE id = :id"})))
		items := readAll(t, src, list(t, src))
		db.Run(t, "UPDATE orders SET note = 'edited' WHERE id = 2")
		wantGone(t, src, items, "2")
	}, database.Postgres, database.MySQL, database.SQLite)
}

func TestRepeatOfEveryRowIsReported(t *testing.T) {
	db := sqltest.New(t, database.SQLite)
	createOrders(t, db)
	src := openMarked(t, db.Properties(versioned))
	for id := range maxRepeatedRows {
		insert(t, db, id)
		items := readAll(t, src, list(t, src))
		db.Run(t, "UPDATE orders SET note = 'received'")
		wantGone(t, src, items, fmt.Sprint(id))
		wantGone(t, src, readAll(t, src, list(t, src)), "")
	}
	if src.warnings.byTopic["repeats"] == "" {
		t.Error("got no alert")
	}
	insert(t, db, 99)
	if wantGone(t, src, readAll(t, src, list(t, src)), ""); len(src.warnings.byTopic) > 0 {
		t.Errorf("alerts remain: %v", src.warnings.byTopic)
	}
}

func TestExamineSuggestsAndChecksTheVersion(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db)
		for version, want := range map[string]string{"": "such as [updated_at]", "typo": "no column typo"} {
			p := with(pending, props{"query": "SELECT id, note AS updated_at FROM orders", "version": strings.Fields(version)})
			if got := fmt.Sprint(adaptertest.Examine(t, adapter, true, db.Properties(p))); !strings.Contains(got, want) {
				t.Errorf("got %s, want %q", got, want)
			}
		}
	})
}

// cutAtCommit returns a proxy's address. Once armed, the proxy disconnects the client at the next COMMIT.
func cutAtCommit(t *testing.T, address string, armed *atomic.Bool, forward bool) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	serve := func(client net.Conn) {
		defer client.Close()
		server, err := net.Dial("tcp", address)
		if err != nil {
			return
		}
		defer server.(*net.TCPConn).CloseWrite()
		go func() { io.Copy(client, server); server.Close(); client.Close() }()
		for data := make([]byte, 1<<16); ; {
			n, err := client.Read(data)
			cut := bytes.Contains(bytes.ToLower(data[:n]), []byte("commit")) && armed.Swap(false)
			if err != nil || cut && !forward {
				return
			}
			if cut {
				client.Close()
			}
			server.Write(data[:n])
		}
	}
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			go serve(client)
		}
	}()
	return listener.Addr().String()
}

func TestLostCommitOfAfterIsLookedUpOrReported(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db, 1)
		for _, commits := range []bool{false, true} {
			var armed atomic.Bool
			db.Run(t, "UPDATE orders SET done = 0")
			src := openMarked(t, db.Properties(with(pending, props{"address": cutAtCommit(t, db.Connection.Address, &armed, commits)})))
			it := readAll(t, src, list(t, src))[0]
			armed.Store(true)
			wantError(t, src.Settle(t.Context(), it), "did not confirm")
			db.Run(t, "UPDATE orders SET done = 0") // waits for that transaction
			await.Success(t, patience, func() error { return src.Settle(t.Context(), it) })
			lookedUp := db.Driver == database.Postgres
			if stillPending := len(list(t, src)) == 1; stillPending != (commits && lookedUp) {
				t.Errorf("commits: %t, but pending: %t", commits, stillPending)
			}
			if got := src.warnings.byTopic["unconfirmed"]; strings.Contains(got, it.Key) == lookedUp {
				t.Errorf("got the alert %q", got)
			}
		}
	}, database.Postgres, database.MySQL)
}
