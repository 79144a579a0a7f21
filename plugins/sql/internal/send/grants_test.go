package send

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
)

func TestValidationFindsMissingGrants(t *testing.T) {
	sqltest.LocalOnly(t)
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		for _, table := range []string{"payments", "fairlead_sent"} {
			p := db.Restricted(t, settings{"statement": insertPayment}, "Send")
			if err := sqltest.Examine(t, adapter, false, p); err != nil {
				t.Fatal(err)
			}
			db.Run(t, fmt.Sprintf("REVOKE INSERT ON %s FROM %s", table, p["user"]))
			if err := sqltest.Examine(t, adapter, false, p); err == nil || !strings.Contains(err.Error(), "denied") {
				t.Errorf("without INSERT on %s: got %v, want a denial", table, err)
			}
		}
		wantPayments(t, db)
	}, database.Postgres, database.MySQL)
}
