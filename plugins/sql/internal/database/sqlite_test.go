package database_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/disks"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
)

func TestSQLiteCommitSurvivesAPowerCut(t *testing.T) {
	disks.Each(t, func(t *testing.T, d *disks.Disk) {
		path := filepath.Join(d.Dir, "shop.db")
		if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		open := func() *database.DB {
			db, err := database.Open(t.Context(), sqltest.Decode[database.Connection](t, map[string]any{"driver": "sqlite", "database": path}), 1)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { db.Close() })
			return db
		}
		if _, err := open().Exec("CREATE TABLE orders (id text); INSERT INTO orders VALUES ('last')"); err != nil {
			t.Fatal(err)
		}
		d.Cut(t)
		var id string
		if err := open().QueryRow("SELECT id FROM orders").Scan(&id); err != nil {
			t.Errorf("the last row is gone: %v", err)
		}
	})
}

func TestLargeSQLiteValueIsRefusedWithoutAPanic(t *testing.T) {
	path := filepath.Join(t.TempDir(), "shop.db")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	db, err := database.Open(t.Context(), sqltest.Decode[database.Connection](t, map[string]any{"driver": "sqlite", "database": path}), 1)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if _, err := db.Read(t.Context(), db, "SELECT zeroblob(257 << 20)", nil, 256<<20); !errors.Is(err, database.ErrTooLarge) {
		t.Errorf("got %v, want %v", err, database.ErrTooLarge)
	}
}
