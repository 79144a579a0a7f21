package send

import (
	"testing"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestIDTableRecordsDeliveryID(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		p, m := startPort(t, db, "out", nil), message(`{"id": 1, "amount": 5}`)
		for _, id := range []string{"first", "second"} {
			m.DeliveryID = id
			p.probes(m, sdk.Absent)
			p.send(m)
			p.probes(m, sdk.Arrived)
			p.send(m)
		}
		wantPayments(t, db, "1", "1")
	})
}
