package database

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/tdstest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestOnlyRepeatedDeadlocksSerializeTransactions(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		g := newDeadlockGate(8)
		for i, step := range []struct {
			after  time.Duration
			serial bool
		}{{0, false}, {deadlockWindow, false}, {time.Second, true}, {serialPeriod - time.Second, true}, {time.Second, false}} {
			time.Sleep(step.after)
			g.recordDeadlock()
			leaveFirst, err := g.enter(t.Context(), time.Millisecond)
			if err != nil {
				t.Fatal(err)
			}
			leaveSecond, err := g.enter(t.Context(), time.Millisecond)
			if errors.Is(err, errSerialized) != step.serial {
				t.Errorf("deadlock %d: the second transaction got %v", i+1, err)
			}
			if err == nil {
				leaveSecond()
			}
			leaveFirst()
		}
	})
}

func TestConflictsAtTheCommitSerializeTransactions(t *testing.T) {
	peer := tdstest.Start(t, func(tdstest.Request) []tdstest.Token { return nil })
	peer.FailCommits(tdstest.Error(41305, "conflict"), tdstest.Error(41325, "conflict"))
	data, _ := json.Marshal(peer.Properties(nil))
	c, err := sdk.DecodeProperties[peerProperties](data)
	if err != nil {
		t.Fatal(err)
	}
	db, err := Open(t.Context(), c.Connection, 2)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if err := db.Transact(t.Context(), func(context.Context, *sql.Tx) error { return nil }); err != nil {
		t.Fatal(err)
	}
	if db.gate.serialUntil.IsZero() {
		t.Error("transactions still run concurrently")
	}
}

type peerProperties struct{ Connection }

func (peerProperties) Validate() error { return nil }
