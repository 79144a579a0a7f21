package receive

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
	tds "github.com/fairlead-io/fairlead/plugins/sql/internal/tdstest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// transactionEndings describes the first run of a procedure, as T-SQL and as the answer that the
// scripted peer gives in its place. That run returns row 1 at most, and the next returns row 2.
var transactionEndings = map[string]struct {
	body      string
	answer    []tds.Token
	committed bool
}{
	"rollback in CATCH":     {"ROLLBACK; RAISERROR('failed', 16, 1)", []tds.Token{tds.Rollback, tds.Error(50000, "failed")}, false},
	"rows, then a rollback": {"SELECT 1 id; ROLLBACK", []tds.Token{tds.Rows("id", "1"), tds.Rollback}, false},
	"rows, then a commit":   {"SELECT 1 id; COMMIT", []tds.Token{tds.Rows("id", "1"), tds.Commit}, true},
	"rows after a rollback": {"ROLLBACK; SELECT 1 id", []tds.Token{tds.Rollback, tds.Rows("id", "1")}, true},
	"commit after an error": {"RAISERROR('failed', 16, 1); SELECT 1 id; COMMIT", []tds.Token{tds.Error(50000, "failed"), tds.Rows("id", "1"), tds.Commit}, true},
}

func TestSQLServerProcedureThatEndsItsTransaction(t *testing.T) {
	t.Parallel()
	check := func(t *testing.T, properties func(props) props, committed bool) {
		p := properties(props{"procedure": "EXEC take", "key": []string{"id"}})
		h := adaptertest.Start(t, adapter, adaptertest.Endpoint{Name: "in", Receive: true, Properties: p, PollEvery: time.Hour})
		h.SetTimeout(patience)
		r := h.NextRequest("in")
		if h.Answer(r, sdk.Answer{Outcome: sdk.Accepted}); (r.Context["sql.column.id"] == "1") != committed {
			t.Fatalf("got row %s first", r.Key)
		}
		if committed {
			wantError(t, errors.New(h.WaitBackingOff("in")), "polling has stopped")
		}
	}
	for name, c := range transactionEndings {
		t.Run("scripted/"+name, func(t *testing.T) {
			t.Parallel()
			next := append(c.answer, tds.CountMismatch)
			check(t, tds.Start(t, func(r tds.Request) (answer []tds.Token) {
				if strings.Contains(r.SQL, "take") {
					answer, next = next, []tds.Token{tds.Rows("id", "2")}
				}
				return answer
			}).Properties, c.committed)
		})
		if sqltest.Products(t)[0].Driver != database.SQLServer {
			continue
		}
		t.Run("sqlserver/"+name, func(t *testing.T) {
			db := sqltest.New(t, database.SQLServer)
			db.Run(t, "CREATE SEQUENCE runs START WITH 1")
			db.Run(t, "CREATE PROCEDURE take AS DECLARE @run bigint = NEXT VALUE FOR runs; IF @run > 1 SELECT 2 id ELSE BEGIN "+c.body+" END")
			check(t, db.Properties, c.committed)
		})
	}
}
