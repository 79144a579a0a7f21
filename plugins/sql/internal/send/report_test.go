package send

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/testkit/testlog"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestStatementAndRowCountAreReported(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		data, _ := json.Marshal(db.Properties(settings{"statement": insertPayment, "rows": "$.lines"}))
		p, err := sdk.DecodeProperties[Properties](data)
		if err != nil {
			t.Fatal(err)
		}
		s, err := open(t.Context(), p, sdk.Env{Endpoint: "out", Log: testlog.New(t)})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		first := "committed; 2 rows affected"
		if db.Driver == database.SQLServer {
			first = "committed"
		}
		id, body := uuid.Must(uuid.NewV7()).String(), `{"lines": [{"id": 1, "amount": 5}, {"id": 2, "amount": 6}]}`
		for _, want := range []string{first, "already recorded in fairlead_sent"} {
			m := &sdk.Message{ID: id, Parts: []sdk.MessagePart{sdk.InlinePart("", "", []byte(body))}}
			err := s.Send(t.Context(), m)
			if address, answer := m.Answer(); err != nil || !strings.HasSuffix(address, ", INSERT INTO payments") || answer != want {
				t.Errorf("reported %q and %q, %v; want %q", address, answer, err, want)
			}
		}
	})
}
