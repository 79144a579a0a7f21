package send

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
	tds "github.com/fairlead-io/fairlead/plugins/sql/internal/tdstest"
	"github.com/fairlead-io/fairlead/sdk"
)

// britishPeer has a login that reads the day before the month. It deduces the given type for each
// parameter. Like SQL Server, it fails the analysis if an undeclared parameter has none.
func britishPeer(t *testing.T, types ...string) *tds.Server {
	return tds.Start(t, func(r tds.Request) []tds.Token {
		if strings.Contains(r.SQL, "MONTH(") {
			return []tds.Token{tds.Rows("", "2")}
		}
		if !strings.Contains(r.SQL, "sp_describe_undeclared_parameters") {
			return nil
		}
		var rows [][]string
		for i, typeName := range types {
			name := fmt.Sprintf("@p%d", i+1)
			if len(r.Args) > 1 && strings.Contains(r.Args[1], name+" ") {
				continue
			}
			if typeName == "" {
				return []tds.Token{tds.Error(11506, "the type cannot be deduced")}
			}
			formal := ""
			if strings.Contains(r.Args[0], "dbo.") {
				formal = "@value"
			}
			rows = append(rows, []string{name, typeName, formal})
		}
		return []tds.Token{tds.Table([]string{"name", "suggested_system_type_name", "formal_parameter_name"}, rows...)}
	})
}

func TestSQLServerGetsDatesThatNoLanguageChanges(t *testing.T) {
	t.Parallel()
	const insert = "INSERT INTO pay VALUES (:v, '31/01/2026')"
	for _, c := range []struct{ statement, column, declared, value, want string }{
		{insert, "datetime", "text", "2026-03-01", "20260301"},
		{insert, "smalldatetime", "text", "2026/3/1 9:30 PM", "20260301 9:30 PM"},
		{insert, "datetime", "text", "2026-03-01T10:00:00.1234567Z", "20260301 10:00:00.123"},
		{insert, "datetime", "instant", "2026-03-01T00:30:00.1234567+01:00", "20260228 23:30:00.123"},
		{"DELETE pay WHERE at < :v", "datetime", "text", "2026-03-01 10:00:00", "20260301 10:00:00"},
		{"EXEC dbo.pay :v", "datetime", "text", "2026-03-01", "20260301"},
		{insert, "datetime2(7)", "instant", "2026-03-01T00:30:00.1234567+01:00", "2026-02-28T23:30:00.1234567"},
		{insert, "int", "text", "10.000", "10"},
		// These values must not change.
		{"SET DATEFORMAT dmy; " + insert, "datetime", "text", "31/01/2026", ""},
		{"UPDATE pay SET at = CONVERT(date, :v, 104)", "date", "text", "03.04.2027", ""},
		{"UPDATE pay SET at = CAST(:v AS datetime2)", "datetime2(7)", "text", "2026-03-01T10:00:00+01:00", ""},
		{insert, "varchar(10)", "text", "2026-03-01", ""},
		{insert, "datetime2(7)", "text", "2026-03-01 10:00:00.1234567", ""},
		{insert, "datetimeoffset(7)", "instant", "2026-03-01T10:00:00+01:00", ""},
		{"UPDATE pay SET at = CONVERT(datetime, :v, 23)", "datetime", "text", "2026-03-01", ""},
		{"UPDATE pay SET at = :v + 'T10:00:00'", "datetime", "text", "2026-03-01", ""},
	} {
		if c.want == "" {
			c.want = c.value
		}
		peer := britishPeer(t, c.column)
		p := scriptedPort(t, peer, settings{"statement": c.statement, "id_table": "none", "if_no_rows": "ignore", "types": settings{"v": c.declared}})
		for i := range 2 { // the pool resets the session in between
			p.send(message(`{"v": "` + c.value + `"}`))
			if got := peer.Requests("pay")[i].Args[0]; got != c.want {
				t.Errorf("%+v: got %q", c, got)
			}
		}
		if len(peer.Requests("DATEFORMAT")) > 0 && !strings.Contains(c.statement, "DATEFORMAT") {
			t.Error("the session's date format was changed, which breaks 31/01/2026")
		}
	}
}

func TestSQLServerGetsNoValueThatItWouldAlter(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		statement, typeName, value string
		fits                       bool
	}{
		{"EXEC dbo.pay @a = :v", "varchar(3)", "abcd", false},
		{"EXEC dbo.pay @a = :v", "varchar(3)", "äbc  ", true},
		{"EXEC dbo.pay :v", "nchar(3)", "ab😀", false},
		{"EXEC dbo.pay :v", "nvarchar(max)", "abcd", true},
		{"EXEC dbo.pay :v", "varbinary(3)", "ICAgIA==", false},
		{"EXEC dbo.pay :v", "varbinary(3)", "ICAg", true},
		{"SELECT dbo.pay(:v)", "char(3)", "abcd", false},
		{"SELECT dbo.pay(CAST(:v AS char(3)))", "char(3)", "abcd", true},
		{"DECLARE @a AS char(3) = :v; DELETE pay WHERE a = @a", "char(3)", "abcd", false},
		{"DECLARE @a char(3); SET @a = :v; DELETE pay WHERE a = @a", "char(3)", "abcd", false},
		{"DELETE pay WHERE a = :v", "char(3)", "abcd", true},
		{"INSERT pay VALUES (:v)", "date", "03.04.2027", false},
		{"INSERT pay VALUES (:v)", "datetime2(7)", "2027-01-04T18:00:00+09:00", false},
		{"INSERT pay VALUES (:v)", "datetime2(7)", "2027-01-04T18:00:00Z", true},
		{"INSERT pay VALUES (:v)", "decimal(9,2)", "0.0049", false},
		{"INSERT pay VALUES (:v)", "decimal(9,2)", "1.2500", true},
		{"EXEC dbo.pay :v", "money", "0.00004", false},
		{"DELETE pay WHERE a < :v", "decimal(9,2)", "0.0049", true},
		{"INSERT pay VALUES (ROUND(:v, 2))", "numeric(38,19)", "0.0049", true},
		{"DELETE pay WHERE id = :v", "int", "", false},
		{"DELETE pay WHERE id = :v OR :v = ''", "int", "", true},
	} {
		more := settings{"statement": c.statement, "id_table": "none"}
		if strings.HasPrefix(c.typeName, "varbinary") {
			more["types"] = settings{"v": "binary"}
		}
		peer := britishPeer(t, c.typeName)
		err := scriptedPort(t, peer, more).try(message(`{"v": "` + c.value + `"}`))
		if ran := len(peer.Requests("pay")) > 0; ran != c.fits || sdk.IsPermanent(err) == c.fits {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestSQLServerParameterOfUnknownType(t *testing.T) {
	t.Parallel()
	peer := britishPeer(t, "", "datetime")
	p := scriptedPort(t, peer, settings{"statement": "SELECT :a FROM pay WHERE at = :b", "id_table": "none"})
	p.send(message(`{"a": "2026-03-01", "b": "2026-03-01"}`))
	if got := fmt.Sprint(peer.Requests("pay")[0].Args); got != "[2026-03-01 20260301]" {
		t.Errorf("got %s", got)
	}
}

func TestSQLServerGetsANullThatCutsNothing(t *testing.T) {
	t.Parallel()
	const keep = "UPDATE pay SET a = ISNULL(:v, a)"
	for _, c := range []struct{ statement, deduced, variable string }{
		{keep, "nvarchar(50)", "nvarchar(max)"},
		{keep, "varchar(max)", "nvarchar(max)"},
		{keep, "datetime", "datetime"},
		{keep, "money", "money"},
		{"UPDATE pay SET a = isnull(NULLIF(:v, ''), a)", "float", "float"},
		{keep, "", "nvarchar(max)"},
		{"UPDATE pay SET a = COALESCE(:v, a)", "money", "money"},
		{"UPDATE pay SET a = NULLIF(:v, 'n/a')", "float", "nvarchar(max)"},
		// These statements must not change.
		{keep, "int", ""},
		{"UPDATE pay SET a = :v, b = ISNULL(b, 0)", "sql_variant", ""},
		{"INSERT pay VALUES (:v)", "datetime", ""},
	} {
		want := strings.Replace(c.statement, ":v", "@p1", 1)
		if c.variable != "" {
			want = "DECLARE @fairlead_null1 " + c.variable + "; " + strings.Replace(c.statement, ":v", "@fairlead_null1", 1)
		}
		peer := britishPeer(t, c.deduced)
		scriptedPort(t, peer, settings{"statement": c.statement, "id_table": "none", "if_no_rows": "ignore"}).send(message(`{"v": null}`))
		if got := peer.Requests("pay")[0]; !strings.Contains(got.SQL, want) || got.Declarations != "@p1 nvarchar(4000)" {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}

// This test runs only under make test-server.
func TestRealSQLServerKeepsValues(t *testing.T) {
	db := sqltest.New(t, database.SQLServer)
	db.Run(t, "CREATE TABLE days (code varchar(3), at datetime)")
	db.Run(t, "CREATE PROCEDURE add_day @code varchar(3), @at datetime AS INSERT INTO days VALUES (@code, @at)")
	p := startPort(t, db, "out", settings{"statement": "SET DATEFORMAT dmy; EXEC add_day :code, :at", "id_table": "none"})
	p.fails(message(`{"code": "abcd", "at": null}`), sdk.IsPermanent, ":code")
	for _, at := range []string{"2026-03-01", "01/03/2026", "2026-03-01T00:00:00.0000000Z"} {
		p.send(message(`{"code": "abc", "at": "` + at + `"}`))
	}
	wantColumn(t, db, "SELECT DISTINCT at FROM days", "2026-03-01T00:00:00")

	db.Run(t, "CREATE TABLE notes (note nvarchar(max), at datetime, other sql_variant)")
	db.Run(t, "INSERT INTO notes VALUES (REPLICATE(CAST('a' AS nvarchar(max)), 5000), '2026-03-01T10:00:07', 1)")
	p = startPort(t, db, "out", settings{"statement": "UPDATE notes SET note = ISNULL(:v, note), at = ISNULL(:v, at), other = :v", "id_table": "none"})
	p.send(message(`{"v": null}`))
	wantColumn(t, db, "SELECT at FROM notes WHERE LEN(note) = 5000 AND other IS NULL", "2026-03-01T10:00:07")
}

func TestSQLServerValueThatCannotBeCheckedRaisesAnAlert(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ statement, value, want string }{
		{"MERGE pay USING (SELECT :v AS at) s ON 1 = 1", "2026-03-01", "date-order:v"},
		{"MERGE pay USING (SELECT :v AS at) s ON 1 = 1", "2026-03-01T10:00:00", ""},
		{"MERGE pay USING (SELECT :v AS at) s ON 1 = 1", "31/01/2026", ""},
		{"INSERT #pay VALUES (CAST(:v AS datetime2))", "2026-03-01", ""},
		{"INSERT #pay EXEC dbo.pay :v", "a", "truncation"},
		{"DECLARE @a nvarchar(max) = :v; EXEC (@a)", "a", ""},
		{"UPDATE #pay SET a = ISNULL(:v, a)", "NULL", "types"},
		{"UPDATE #pay SET a = ISNULL(CAST(:v AS money), a)", "NULL", ""},
		{"MERGE pay USING (VALUES (:v)) s (at) ON 1 = 1", "NULL", ""},
		{"UPDATE #pay SET a = :v, b = ISNULL(b, 0)", "NULL", ""},
	} {
		db, err := database.Open(t.Context(), sqltest.Decode[database.Connection](t, britishPeer(t, "").Properties(nil)), 1)
		if err != nil {
			t.Fatal(err)
		}
		defer db.Close()
		s, err := database.Parse(database.SQLServer, c.statement)
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		warn := func(code, text string) {
			if text != "" {
				got += code
			}
		}
		if _, err := db.Describe(t.Context(), s, warn); err != nil {
			t.Fatal(err)
		}
		v := database.Value{Kind: database.Text, Text: c.value}
		if c.value == "NULL" {
			v = database.Value{}
		}
		_, _, err = s.Bind(func(string) (database.Value, error) { return v, nil })
		if got != c.want || err != nil {
			t.Errorf("%+v: got %q (%v)", c, got, err)
		}
	}
}
