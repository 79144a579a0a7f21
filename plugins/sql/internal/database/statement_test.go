package database

import (
	"slices"
	"strings"
	"testing"
)

const (
	declare1 = "DECLARE @fairlead_status1 int; "
	check1   = "\n;IF @fairlead_status1 <> 0 RAISERROR('the procedure returned status %d', 16, 1, @fairlead_status1)"
)

var parseCases = []struct {
	driver          Driver
	text, sql, want string // want: the names, or the error after "!"
}{
	{Postgres, "SELECT :a::text, :b_2, :a;\n-- end", "SELECT $1::text, $2, $3", "a b_2 a"},
	{Postgres, `SELECT ':x''s :y', "a:b"" :c", E'\' :x', '\', :a`, `SELECT ':x''s :y', "a:b"" :c", E'\' :x', '\', $1`, "a"},
	{Postgres, "SELECT $$ :x $$, $t$ $$ :y $t$ /* /* :z */ :z */, a[1:n], b ? 'k', a$b$ = :größe", "SELECT $$ :x $$, $t$ $$ :y $t$ /* /* :z */ :z */, a[1:n], b ? 'k', a$b$ = $1", "größe"},
	{MySQL, "SELECT 'it\\'s :x', `:y`, @v := 1--:a # :z\n, :b -- :z", "SELECT 'it\\'s :x', `:y`, @v := 1--? # :z\n, ?", "a b"},
	{SQLServer, "UPDATE [a]]:x] SET b=:b WHERE c = geography::Point(:c)", "UPDATE [a]]:x] SET b=@p1 WHERE c = geography::Point(@p2)", "b c"},
	{SQLServer, "EXEC dbo.take :n;", declare1 + "EXEC @fairlead_status1 = dbo.take @p1" + check1, "n"},
	{SQLServer, "-- pay\nSET NOCOUNT ON; exec pay 'a;EXEC b'", declare1 + "-- pay\nSET NOCOUNT ON; exec @fairlead_status1 = pay 'a;EXEC b'" + check1, ""},
	{SQLServer, "EXEC a EXECUTE[b]", declare1 + "DECLARE @fairlead_status2 int; EXEC @fairlead_status1 = a EXECUTE @fairlead_status2 =[b]" + check1 + strings.ReplaceAll(check1, "status1", "status2"), ""},
	{SQLServer, "DECLARE @s int; EXEC @s = a; EXEC ('b'); RETURN", "DECLARE @s int; EXEC @s = a; EXEC ('b'); RETURN", ""},
	{SQLServer, "EXEC a; RETURN", "", "!combines EXEC with RETURN"},
	{SQLServer, "dbo.pay :id", "", "!write EXEC"},
	{SQLite, "SELECT [:x], '12:30', :a", "SELECT [:x], '12:30', ?", "a"},
	{SQLite, "SELECT 1,\n'open", "", "!line 2 is not closed"},
	{Postgres, "SELECT $1", "", "!positional"},
	{MySQL, "SELECT ?", "", "!positional"},
	{Postgres, " ; -- nothing", "", "!is empty"},
}

func TestParseFindsParametersOutsideQuotesAndComments(t *testing.T) {
	for _, c := range parseCases {
		s, err := Parse(c.driver, c.text)
		if want, fails := strings.CutPrefix(c.want, "!"); fails {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%q: got error %v, want %q", c.text, err, want)
			}
		} else if err != nil || s.SQL != c.sql || strings.Join(s.Names, " ") != c.want {
			t.Errorf("%q: got %+v, %v; want %q with %s", c.text, s, err, c.sql, c.want)
		}
	}
}

func TestParseFindsTheTable(t *testing.T) {
	for text, want := range map[string]string{
		`SELECT extract(day FROM d), (SELECT 1 FROM x) from app."Orders" o JOIN y`: "app.orders",
		"DELETE FROM jobs RETURNING *":                                             "jobs",
		"SELECT * FROM (SELECT 1) a":                                               "",
		"CALL take()":                                                              "",
	} {
		if s, err := Parse(Postgres, text); err != nil || s.Table != want {
			t.Errorf("%s: got %+v, %v; want table %q", text, s, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, c := range parseCases {
		f.Add(c.text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for d := range dialects {
			s, err := Parse(d, text)
			if err != nil {
				continue
			}
			// Queries are wrapped in parentheses, so no quote or comment may be left open.
			wrapped, err := Parse(d, "( "+s.Source+")\n= :last")
			if len(text) < maxStatement-20 && (err != nil || !slices.Equal(wrapped.Names, append(s.Names, "last"))) {
				t.Fatalf("%s %q has %q, but wrapped it has %+v, %v", d, text, s.Names, wrapped, err)
			}
		}
	})
}
