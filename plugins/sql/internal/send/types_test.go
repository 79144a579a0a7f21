package send

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
	tds "github.com/fairlead-io/fairlead/plugins/sql/internal/tdstest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// The outcomes of sendOnce.
const (
	passes  = "passes"
	alerts  = "alerts"
	refuses = "refuses"
)

// sendOnce sends a message through a new port without an ID table.
func sendOnce(t *testing.T, properties settings, body string) string {
	t.Helper()
	properties["if_no_rows"] = cmp.Or(properties["if_no_rows"], "ignore")
	properties["id_table"] = noIDTable
	var alerted atomic.Bool
	a := adapter
	a.Send = sdk.Sends(func(ctx context.Context, p Properties, env sdk.Env) (sdk.Sink, error) {
		s, err := open(ctx, p, env)
		if err == nil {
			s.(*sink).warn = func(_, text string) { alerted.CompareAndSwap(false, text != "") }
		}
		return s, err
	}, sdk.Probes())
	h := adaptertest.Start(t, a, adaptertest.Endpoint{Name: "out", Properties: properties})
	h.SetTimeout(time.Minute)
	defer h.Kill()
	switch err := h.Send("out", message(body)); {
	case sdk.IsPermanent(err), sdk.IsDisconnected(err):
		t.Log(err)
		return refuses
	case err != nil:
		t.Fatal(err)
	case alerted.Load():
		return alerts
	}
	return passes
}

func TestSQLServerNumberOfDoubtfulType(t *testing.T) {
	t.Parallel()
	const merge = "MERGE pay USING (SELECT :v AS a) s ON pay.a = s.a WHEN MATCHED THEN DELETE"
	for _, c := range []struct{ statement, deduced, declared, value, want string }{
		{"UPDATE pay SET a = a - :v", "int", "", "2.5", refuses},
		{"UPDATE pay SET a = a - :v", "int", "decimal", "1998.9999999999998", refuses},
		{"UPDATE pay SET a = a - :v", "int", "", "2.0", passes},
		{"UPDATE pay SET a = a - :v", "numeric(38,19)", "", "2.5", passes},
		{"EXEC dbo.pay :v", "int", "decimal", "2.5", refuses},
		{"UPDATE pay SET a = COALESCE(:v, a)", "int", "", "2.5", refuses},
		{"UPDATE pay SET b = a * :v", "int", "decimal", "2.5", passes},
		{"UPDATE pay SET b = a * :v", "int", "", "2.5", refuses},
		{"UPDATE pay SET b = COALESCE(:v, 0)", "int", "", "2.5", refuses},
		{"INSERT #pay VALUES (:v)", "", "", "2.5", passes},
		{merge, "", "", "42", refuses},
		{merge, "", "text", "42", passes},
		{merge, "", "integer", "2.5", refuses},
		{merge, "", "integer", "null", passes},
		{merge, "", "decimal", "null", passes},
	} {
		properties := britishPeer(t, c.deduced).Properties(settings{"statement": c.statement})
		if c.declared != "" {
			properties["types"] = settings{"v": c.declared}
		}
		if got := sendOnce(t, properties, `{"v": `+c.value+`}`); got != c.want {
			t.Errorf("%+v: the port %s", c, got)
		}
	}
}

func TestSQLServerBatchCannotHideAMissingRow(t *testing.T) {
	t.Parallel()
	peer := tds.Start(t, func(r tds.Request) []tds.Token {
		if strings.Contains(fmt.Sprint(r.Args), "SELECT 1\nELSE") {
			return []tds.Token{tds.Error(156, "Incorrect syntax near the keyword 'ELSE'."), tds.Error(11501, "not analyzed")}
		}
		return []tds.Token{tds.Rows("", "1")}
	})
	for _, c := range []struct{ statement, want string }{
		{"UPDATE pay SET a = 1 INSERT audit VALUES (1)", "is invalid"},
		{"UPDATE pay SET a = 1 IF 1 = 1 SELECT 2", "is invalid"},
		{"UPDATE pay SET a = 1 SELECT 1", refuses},
		{"MERGE pay USING s ON 1 = 1 WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (1)", passes},
	} {
		properties := peer.Properties(settings{"statement": c.statement, "if_no_rows": "fail"})
		p, got := sqltest.Decode[Properties](t, peer.Properties(settings{"statement": c.statement})), "is invalid"
		if p.IfNoRows = "fail"; p.Validate() == nil {
			got = sendOnce(t, properties, "")
		}
		if got != c.want {
			t.Errorf("%s: the port %s", c.statement, got)
		}
	}
}

func TestValidationAsksForUnknownTypes(t *testing.T) {
	sqltest.Each(t, func(t *testing.T, db *sqltest.Database) {
		createTables(t, db)
		examine := func(statement string, types settings) string {
			return fmt.Sprint(adaptertest.Examine(t, adapter, false, db.Properties(settings{"statement": statement, "types": types})))
		}
		for _, statement := range []string{"DELETE FROM payments WHERE :id > :amount", "UPDATE payments SET amount = :id + :amount",
			"UPDATE payments SET id = :id / 2, amount = :amount / 100"} {
			if got := examine(statement, settings{}); !strings.Contains(got, "under types") || !strings.Contains(got, ":id, :amount") {
				t.Errorf("%s: got %s", statement, got)
			}
			if got := examine(statement, settings{"id": "integer", "amount": "decimal"}); strings.Contains(got, "problem") || strings.Contains(got, "warning") {
				t.Errorf("%s with types: got %s", statement, got)
			}
		}
		for _, statement := range []string{insertPayment, "UPDATE payments SET id = id + :n"} {
			if got := examine(statement, settings{}); strings.Contains(got, "under types") {
				t.Errorf("%s: got %s", statement, got)
			}
		}
	}, database.Postgres, database.MySQL)
}

func TestPostgreSQLResults(t *testing.T) {
	db := sqltest.New(t, database.Postgres)
	db.Run(t, "CREATE TABLE t AS SELECT 1 AS qty, real '19.99' AS r, varchar '7' AS s, current_date AS d")
	for _, c := range []struct {
		clauses, declared, value string
		outcome, qty             string
	}{
		{"qty = :v / 12", "decimal", "1999", passes, "167"},
		{"qty = 2 WHERE qty = :v / 1000", "decimal", "1999", passes, "1"},
		{"qty = :v / 12", "", "1999", passes, "166"},
		{"qty = :v / 12", "", "1999.00", refuses, "1"},
		{"qty = 2 WHERE r = :v AND r >= :v AND r BETWEEN :v AND :v", "decimal", "19.99", passes, "2"},
		{"qty = 2 FROM (SELECT :v AS s) x WHERE t.s = x.s", "", "7", refuses, "1"},
		{"qty = 2 FROM (SELECT :v AS s) x WHERE t.s = x.s", "text", "7", passes, "2"},
		{"s = CASE WHEN qty = 1 THEN :v ELSE :v END", "", "7", refuses, "1"},
		{"s = CASE WHEN qty = 1 THEN :v ELSE :v END", "text", "7", passes, "1"},
		{"qty = (d + :v) - d", "integer", "3", passes, "3"},
		{"qty = 2 WHERE d > d - :v AND d > d - :v AND d < d + :v", "integer", "3", passes, "2"},
		{"s = :v >= :v", "", "7", refuses, "1"},
	} {
		db.Run(t, "UPDATE t SET qty = 1")
		properties := db.Properties(settings{"statement": "UPDATE t SET " + c.clauses})
		if c.declared != "" {
			properties["types"] = settings{"v": c.declared}
		}
		if got := sendOnce(t, properties, `{"v": `+c.value+`}`); got != c.outcome {
			t.Errorf("%+v: the port %s", c, got)
		}
		wantColumn(t, db, "SELECT qty FROM t", c.qty)
	}
}

func TestPostgreSQLTypeErrorsHaveARemedy(t *testing.T) {
	db := sqltest.New(t, database.Postgres)
	db.Run(t, "CREATE TABLE t (qty int, amount numeric, s text)")
	for _, value := range []string{"COALESCE(:price, 0)", "qty * :price"} {
		p := startPort(t, db, "out", settings{"statement": "UPDATE t SET amount = " + value, "id_table": noIDTable})
		p.fails(message(`{"price": 19.99}`), sdk.IsPermanent, "parameter :price")
		p.fails(message(`{"price": "20.50"}`), sdk.IsPermanent, "under types")
	}
	startPort(t, db, "out", settings{
		"statement": "DELETE FROM t USING (SELECT :zip AS s) x WHERE t.s = x.s", "id_table": noIDTable,
		"types": settings{"zip": "integer"},
	}).fails(message(`{"zip": 7}`), sdk.IsPermanent, "change that type to text")
}
