package main

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/queue/natsstore"
	"github.com/fairlead-io/fairlead/internal/queue/queuedump"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

// withSurvivingQueue is withStoppedNode for a node that has a replica of the queue orders.
func withSurvivingQueue(t *testing.T) map[string]string {
	values := withStoppedNode(t)
	cfg, err := config.LoadNode(values["FILE"])
	if err == nil {
		err = os.MkdirAll(queueserver.StorageIn(cfg.Node.DataDir).StreamDir("orders"), 0o700)
	}
	if err == nil {
		err = os.MkdirAll(natsstore.Dir(queueserver.StorageIn(cfg.Node.DataDir)).ClusterDir(), 0o700)
	}
	if err != nil {
		t.Fatal(err)
	}
	return values
}

func TestRecoveryWaitsOnlyIfTheFormerServersCanContinue(t *testing.T) {
	found := queueserver.Survivors{Streams: []string{"orders"}, Generation: "g", Servers: []string{"a", "b", "c"}}
	var state ledger.OfflineState
	if r := recoveryPlan("a", found, queuesAuto, state).record; len(r.GetAwaited()) != 3 || r.GetGeneration() != "g" {
		t.Errorf("got %v, want a wait in the same generation", r)
	}
	state.PartialQueues = true
	if r := recoveryPlan("a", found, queuesAuto, state).record; len(r.GetAwaited()) != 0 || r.GetSurvivor() != "a" {
		t.Errorf("during an import: got %v, want a rebuild", r)
	}
}

func TestRestoreRefusesQueuesOlderThanTheBackup(t *testing.T) {
	cfg := &config.Node{}
	cfg.Node.DataDir = t.TempDir()
	now := time.Now()
	positions, err := json.Marshal(map[string]map[string]queueserver.Position{"positions": {
		"orders": {Last: 5, LastTime: now},
		"other":  {Last: 1, LastTime: now.Add(time.Minute)},
	}})
	err = errors.Join(err,
		os.MkdirAll(queueserver.StorageIn(cfg.Node.DataDir).StreamDir("orders"), 0o700),
		os.WriteFile(filepath.Join(cfg.Node.DataDir, "queue-positions.json"), positions, 0o600))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		queue   string
		last    uint64
		later   time.Duration
		refused bool
	}{
		{"orders", 4, -time.Hour, false},
		{"orders", 5, 0, false},
		{"orders", 6, time.Second, true},
		{"deleted", 1, -time.Hour, false},
		{"added", 1, time.Hour, true},
	} {
		b := backup{dumps: dumps{manifest: &queuedump.Manifest{Streams: []queuedump.Stream{{
			Config: jetstream.StreamConfig{Name: c.queue},
			State:  jetstream.StreamState{LastSeq: c.last, LastTime: now.Add(c.later)},
		}}}}}
		_, err := b.restoreQueues(t.Context(), cfg)
		if refused := err != nil && strings.Contains(err.Error(), "older than the backup"); refused != c.refused {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
