package receive

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// remembering answers requests as the runtime does, and outlives handlers.
type remembering struct {
	fingerprints map[string]uint64
	delivered    []string
}

// next delivers the next request unless it is known, and returns the function that answers it.
func (m *remembering) next(h *adaptertest.Handler) (answer func()) {
	r, outcome := h.NextRequest("in"), sdk.Accepted
	if fingerprint, known := m.fingerprints[r.Key]; known {
		if fingerprint != r.Fingerprint {
			outcome = sdk.Conflict
		}
	} else if content, err := h.Take("in", r.Key); err != nil {
		outcome = sdk.Rejected
	} else {
		m.fingerprints[r.Key], m.delivered = r.Fingerprint, append(m.delivered, string(content.Parts[0].Content))
	}
	return func() { h.Answer(r, sdk.Answer{Outcome: outcome}) }
}

// want answers requests until these messages are delivered and committed.
func (m *remembering) want(t *testing.T, db *sqltest.Database, h *adaptertest.Handler, want ...string) {
	t.Helper()
	for len(m.delivered) < len(want) {
		m.next(h)()
	}
	if strings.Join(m.delivered, "|") != strings.Join(want, "|") {
		t.Fatalf("delivered %q, want %q", m.delivered, want)
	}
	m.delivered = nil
	waitEmpty(t, db)
}

func TestProcedureRecognizesOnlyUncommittedRows(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db)
		p, m := with(consuming(t, db), props{"column": "note"}), remembering{fingerprints: map[string]uint64{}}
		h := startEvery(t, db, p, 20*time.Millisecond)
		for range 2 {
			insert(t, db, 1)
			m.want(t, db, h, "order 1")
		}
		for _, note := range []string{"order 1", "edited"} {
			insert(t, db, 1)
			m.next(h)
			h.Kill()
			db.Run(t, "UPDATE orders SET note = :note", note)
			h = startEvery(t, db, p, 20*time.Millisecond)
			if m.next(h)(); note == "edited" {
				m.want(t, db, h, "order 1", "edited")
			} else {
				m.want(t, db, h, "order 1")
			}
		}
	})
}

func TestRolledBackRowOutlastsOtherCommits(t *testing.T) {
	db := sqltest.New(t, database.SQLite)
	createOrders(t, db, 2)
	p := props{"procedure": "DELETE FROM orders WHERE id = (SELECT min(id) FROM orders) RETURNING *", "key": []string{"id"}, "column": "note", "repeat": true}
	h, m := startEvery(t, db, p, time.Hour), remembering{fingerprints: map[string]uint64{}}
	m.next(h)
	h.Kill()
	insert(t, db, 1, 3)
	m.want(t, db, startEvery(t, db, p, time.Hour), "order 2", "order 1", "order 3")
}

func TestWholeResultRepeatsNoRowAfterACrash(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createOrders(t, db)
		p, m := with(consuming(t, db), props{"key": []string{}, "message": "result", "column": "id"}), remembering{fingerprints: map[string]uint64{}}
		h := startEvery(t, db, p, 20*time.Millisecond)
		for i, c := range []struct {
			delivered bool
			deleted   int
			want      string
		}{{true, 0, "1112 13"}, {false, 0, "2122 23"}, {false, 31, "3233"}, {true, 41, "4142 43"}} {
			db.Run(t, fmt.Sprintf("INSERT INTO orders (id) VALUES (%d1), (%[1]d2)", i+1))
			if c.delivered {
				m.next(h)
			} else {
				h.NextRequest("in")
			}
			h.Kill()
			db.Run(t, fmt.Sprint("DELETE FROM orders WHERE id = ", c.deleted))
			insert(t, db, 10*i+13)
			h = startEvery(t, db, p, 20*time.Millisecond)
			m.want(t, db, h, strings.Fields(c.want)...)
		}
	})
}

func TestUnconfirmedCommitIsLookedUp(t *testing.T) {
	db := sqltest.New(t, database.Postgres)
	tx, id := transactionID(t, db)
	if err := tx.Commit(t.Context()); err != nil {
		t.Fatal(err)
	}
	log := runLog{loaded: true, Runs: []run{
		{Name: "committed", At: time.Now(), Transaction: id},
		{Name: "lost in a failover", At: time.Now(), Transaction: "4000000" + id},
	}}
	if err := log.begin(context.Background(), db.DB); err != nil || len(log.Runs) != 1 || log.Runs[0].Name == "committed" || log.Suffix == "" {
		t.Errorf("got %+v, %v", log.Runs, err)
	}
}

// transactionID returns the ID of a transaction that is still open.
func transactionID(t *testing.T, db *sqltest.Database) (*database.ProtectedTx, string) {
	t.Helper()
	tx, err := db.BeginProtected(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { tx.Close() })
	if _, _, err := tx.Read(t.Context(), "SELECT txid_current()", maxResult); err != nil {
		t.Fatal(err)
	}
	id, err := tx.ID(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return tx, id
}

func TestReusedTransactionIDIsNotACommit(t *testing.T) {
	t.Parallel()
	db := sqltest.Private(t, database.Postgres)
	_, id := transactionID(t, db)
	db.Server.Control(t, "stop", "QUIT")
	db.Server.Restart(t)
	restarted := db.OpenWith(t, nil)
	if _, err := restarted.Exec("CREATE TABLE other (id integer)"); err != nil {
		t.Fatal(err)
	}
	if committed, final, err := restarted.Committed(t.Context(), id); committed || !final || err != nil {
		t.Errorf("got committed %t, final %t, error %v; want a final rollback", committed, final, err)
	}
}

func TestRepeatAfterACrashIsAmbiguous(t *testing.T) {
	// Each mode is a subtest, because the handlers of one test share their checkpoint.
	for name, mode := range map[string]props{"rows": {}, "result": {"key": []string{}, "message": "result"}} {
		t.Run(name, func(t *testing.T) {
			db := sqltest.New(t, database.SQLite)
			createOrders(t, db, 1)
			p := with(consuming(t, db), mode)
			h := startEvery(t, db, p, 20*time.Millisecond)
			h.Answer(h.NextRequest("in"), sdk.Answer{Outcome: sdk.Accepted})
			insert(t, db, 2)
			h.Answer(h.NextRequest("in"), sdk.Answer{Outcome: sdk.Unavailable})
			if h.NextRequest("in").Ambiguous {
				t.Errorf("%v: the repeat after a rollback is ambiguous", mode)
			}
			h.Kill()
			h = startEvery(t, db, p, 20*time.Millisecond)
			r := h.NextRequest("in")
			if h.Answer(r, sdk.Answer{Outcome: sdk.Accepted}); !r.Ambiguous {
				t.Errorf("%v: the repeat after a crash is not ambiguous", mode)
			}
		})
	}
}
