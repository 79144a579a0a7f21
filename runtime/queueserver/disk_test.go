package queueserver

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/fairlead-io/fairlead/internal/queue/natsstore"
)

func TestDiskIDSurvivesLedgerDiskChange(t *testing.T) {
	const before, after = "0123456789ab", "ba9876543210"
	for name, queues := range map[string]string{"clustered": natsstore.Dir("").ClusterDir(), "standalone": natsstore.Dir("").StreamDir("orders")} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir() // from a server that used the ledger's disk ID
			if err := os.MkdirAll(filepath.Join(dir, queues), 0o700); err != nil {
				t.Fatal(err)
			}
			for _, ledger := range []string{before, after} {
				if id, err := DiskID(dir, ledger); err != nil || id != before {
					t.Errorf("with the ledger's disk %s got %q, %v; want %s", ledger, id, err, before)
				}
			}
		})
	}
}

func TestEmptyDirectoryGetsNewDiskID(t *testing.T) {
	const ledger = "0123456789ab"
	seen := map[string]bool{ledger: true, "": true}
	for range 3 {
		dir := filepath.Join(t.TempDir(), "queue")
		id, err := DiskID(dir, ledger)
		if err != nil || seen[id] {
			t.Errorf("got %q, %v; want a new ID", id, err)
		}
		seen[id] = true
		if again, err := DiskID(dir, ledger); err != nil || again != id {
			t.Errorf("at the next start got %q, %v; want %s", again, err, id)
		}
	}
}

func TestCorruptDiskIDIsNotReplaced(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, diskFile), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if id, err := DiskID(dir, "0123456789ab"); err == nil {
		t.Errorf("got %q and no error", id)
	}
}
