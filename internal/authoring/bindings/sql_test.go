package bindings

import (
	"fmt"
	"html"
	"strings"
	"testing"
)

// sqlProperties returns escaped adapter settings from alternating names and values.
func sqlProperties(pairs ...string) string {
	xml := ""
	for i := 0; i < len(pairs); i += 2 {
		xml += fmt.Sprintf(`<%s vt="8">%s</%[1]s>`, pairs[i], html.EscapeString(pairs[i+1]))
	}
	return html.EscapeString("<CustomProps>" + xml + "</CustomProps>")
}

func sqlLocation(adapter, address string, settings ...string) string {
	location := receivePort("in", "<ReceiveLocationTransportTypeData>"+sqlProperties(settings...)+"</ReceiveLocationTransportTypeData>", "")
	return strings.Replace(withAdapter(location, adapter), "/in/in/*", html.EscapeString(address), 1)
}

const serializable = "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE;\n"

func polling(statement, more string) string {
	return `<binding name="sqlBinding" pollingStatement="` + html.EscapeString(statement) + `" ` + more + "/>"
}

func TestPollingStatementsAreFlaggedAndNeverRunAsQueries(t *testing.T) {
	for _, c := range []struct {
		statement, lacks string
		leftOut          bool
	}{
		{"SELECT * FROM t WHERE s = 0; update t SET s = 1", "may modify rows", false},
		{"DELETE TOP (5) t OUTPUT deleted.*", "may modify rows", false},
		{"exec dbo.next @n = 5;", "may modify rows", false},
		{"[dbo].next", "may modify rows", false},
		{"SELECT [update], 'delete :x', geography::Null FROM t -- insert", "only reads", false},
		{"BEGIN TRAN; DELETE t OUTPUT deleted.*; COMMIT", "commits or cannot be parsed", true},
		{"SELECT 'open", "cannot be parsed", true},
		{"SELECT :x", "cannot be parsed", true},
		{"SELECT 1 /* /* */", "cannot be parsed", true},
		{"-- nothing", "no polling statement", true},
	} {
		f := importFlow(t, nil, sqlLocation("WCF-SQL", "mssql://db//shop?", "BindingConfiguration", polling(c.statement, "")), sendPort("out", fromIn, ""))
		f.lacks("in", "untyped polling")
		if !strings.Contains(fmt.Sprint(f.Notes), c.lacks) {
			t.Errorf("%s: got notes %v, want %q", c.statement, f.Notes, c.lacks)
		}
		want := serializable + "EXEC (N'" + strings.ReplaceAll(c.statement, "'", "''") + "')"
		if c.leftOut {
			want = unfinishedSQL
		}
		if e := f.ReceiveLocations["in"].Endpoint; e["procedure"] != want || e["query"] != nil {
			t.Errorf("%s: got %v", c.statement, e)
		}
	}
}

func TestSQLConnectionsAreConverted(t *testing.T) {
	const rest = "driver:sqlserver format:xml"
	for _, c := range []struct{ location, want, lacks string }{
		{sqlLocation("WCF-Custom", "mssql://u:hunter2@db:1444/EDI/My%20Shop?FailoverPartner=db2&InboundId=x", "UserName", "app", "Password", "hunter2",
			"BindingConfiguration", polling("EXEC p", `pollingIntervalInSeconds="5" pollWhileDataFound="true" polledDataAvailableStatement="SELECT 1" useAmbientTransaction="false"`)),
			"5s map[address:db:1444 database:My Shop " + rest + " instance:EDI message:result options:map[failoverpartner:db2] password:${secret:app-at-db} procedure:EXEC (N'EXEC p') repeat:true timeout:1m user:app]",
			"untyped polling"},
		{sqlLocation("WCF-SQL", "mssql://.//shop", "BindingConfiguration", polling("EXEC p", `inboundOperationType="Notification"`)),
			"30s map[address:localhost database:shop " + rest + " message:result procedure:" + unfinishedSQL + " timeout:1m]", "notifications are not supported"},
		{sqlLocation("WCF-SQL", "mssql://db:x", "BindingConfiguration", polling("EXEC p", "")),
			"30s map[address:${secret:sql-server-of-in} database:master " + rest + " message:result procedure:" + serializable + "EXEC (N'EXEC p') timeout:1m]", "default database"},
		{sqlLocation("SQL", "SQL://db/shop/", "sqlCommand", "EXEC p", "pollingInterval", "2", "pollingUnitOfMeasure", "Minutes",
			"connectionString", `Provider=SQLOLEDB.1;Password="a;User ID=hunter2";User ID=app;Initial Catalog=shop;Data Source=db\EDI,1444`),
			"2m0s map[address:db:1444 database:shop " + rest + " instance:EDI message:result password:${secret:app-at-db} procedure:EXEC p user:app]", "BizTalk's XML"},
	} {
		f := importFlow(t, nil, c.location, sendPort("out", fromIn, ""))
		f.lacks("in", c.lacks)
		l := f.ReceiveLocations["in"]
		if got := fmt.Sprint(l.Schedule.Every, " ", l.Endpoint); got != c.want || l.Adapter != "sql" {
			t.Errorf("got  %s\nwant %s", got, c.want)
		}
		if strings.Contains(f.Result.Deployment+fmt.Sprint(f.Notes), "hunter2") {
			t.Errorf("the output has the password:\n%s", f.Result.Deployment)
		}
	}
}

func TestSQLPortsAreGuardedUntilTheirStatementsAreFinished(t *testing.T) {
	mapping := func(actions ...string) string {
		return `<BtsActionMapping><Operation Name="a" Action="` + strings.Join(actions, `"/><Operation Name="b" Action="`) + `"/></BtsActionMapping>`
	}
	for _, c := range []struct{ adapter, action, lacks string }{
		{"WCF-SQL", "Procedure/dbo/pay", "schema of Procedures/dbo#pay is missing"},
		{"WCF-Custom", mapping("TypedProcedure/dbo/pay"), "schema of TypedProcedures/dbo#pay is missing"},
		{"WCF-SQL", "CompositeOperation", "composite operation is missing"},
		{"WCF-SQL", "TableOp/Insert/dbo/orders", "TableOp/Insert/dbo/orders"},
		{"WCF-SQL", "Procedure/dbo/a]; DROP TABLE t", "write statement"},
		{"SQL", "", "updategram"},
	} {
		transport := "mssql://db//shop</Address><TransportTypeData>" + sqlProperties("StaticAction", c.action) + "</TransportTypeData>"
		port := strings.Replace(withAdapter(sendPort("out", fromIn, ""), c.adapter), "/out/out/%MessageID%.xml</Address>", transport, 1)
		f := importFlow(t, nil, receivePort("in", "", ""), port)
		f.lacks("out", c.lacks)
		f.lacks("in", "incomplete send ports")
		f.steps("out", "guard")
		if got := f.SendPorts["out"].Endpoint["statement"]; got != unfinishedSQL {
			t.Errorf("%s: got statement %v", c.action, got)
		}
	}
}

func TestPollKeepsItsTimeoutAndChecksBeforeItLocks(t *testing.T) {
	f := importFlow(t, nil, sendPort("out", fromIn, ""), sqlLocation("WCF-SQL", "mssql://db//shop",
		"BindingConfiguration", polling("EXEC p", `polledDataAvailableStatement="SELECT 1"`), "ServiceBehaviorConfiguration", `<b transactionTimeout="00:05:00"/>`))
	e := f.ReceiveLocations["in"].Endpoint
	if e["timeout"] != "5m" || !strings.Contains(fmt.Sprint(e["procedure"]), "(N'SELECT 1');\n"+serializable) {
		t.Errorf("got %v", e)
	}
}
