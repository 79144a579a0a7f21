package database_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
)

func TestBusyConnectionIsReplacedAfter30Minutes(t *testing.T) {
	path := filepath.Join(t.TempDir(), "shop.db")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	race.Synctest(t, func(t *testing.T) {
		db, err := database.Open(t.Context(), sqltest.Decode[database.Connection](t, map[string]any{"driver": "sqlite", "database": path}), 1)
		if err != nil {
			t.Fatal(err)
		}
		defer db.Close()
		for end := time.Now().Add(45 * time.Minute); time.Now().Before(end); time.Sleep(20 * time.Second) {
			if _, err := db.ExecContext(t.Context(), "SELECT 1"); err != nil {
				t.Fatal(err)
			}
		}
		if got := db.Stats().MaxLifetimeClosed; got != 1 {
			t.Errorf("%d connections were replaced in 45 minutes, want 1", got)
		}
	})
}
