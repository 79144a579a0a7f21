package send

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	tds "github.com/fairlead-io/fairlead/plugins/sql/internal/tdstest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// scriptedPeer has an empty ID table, and gives one answer to every request that mentions "pay".
func scriptedPeer(t *testing.T, answer ...tds.Token) *tds.Server {
	return tds.Start(t, func(r tds.Request) []tds.Token {
		switch text := fmt.Sprint(r); {
		case strings.Contains(r.SQL, "sp_describe") && strings.Contains(text, "EXEC @"):
			return nil // the analysis does not run the procedure
		case strings.Contains(text, "pay"):
			return answer
		case strings.Contains(text, "sys.indexes"):
			return []tds.Token{tds.Rows("", "message_id", "port")}
		case strings.Contains(text, "@@ROWCOUNT"):
			return []tds.Token{tds.Rows("", "1")}
		case strings.Contains(text, "PROPERTY"):
			return []tds.Token{tds.Rows("", "0")}
		}
		return nil
	})
}

func scriptedPort(t *testing.T, peer *tds.Server, more settings) port {
	h := adaptertest.Start(t, adapter, adaptertest.Endpoint{Name: "out", Properties: peer.Properties(more)})
	h.SetTimeout(time.Minute)
	return port{t, h, "out"}
}

func TestSQLServerGetsDecimalsAndATerminatedMerge(t *testing.T) {
	t.Parallel()
	peer := scriptedPeer(t, tds.Rows("", "1"))
	scriptedPort(t, peer, settings{
		"statement": "MERGE pay USING s ON pay.id = :id WHEN MATCHED THEN UPDATE SET total = :net + :tax;",
		"types":     settings{"net": "decimal", "tax": "decimal"},
	}).send(message(`{"id": 42, "net": 1234567890123456.70, "tax": 5e-2}`))
	const want = "DECLARE @fairlead_number2 decimal(18,2) = @p2; DECLARE @fairlead_number3 decimal(2,2) = @p3; " +
		"MERGE pay USING s ON pay.id = @p1 WHEN MATCHED THEN UPDATE SET total = @fairlead_number2 + @fairlead_number3;\n;SELECT @@ROWCOUNT"
	if r := peer.Requests("pay")[0]; r.SQL != want || !strings.HasPrefix(r.Declarations, "@p1 varchar") || !slices.Equal(r.Args, []string{"42", "1234567890123456.70", "0.05"}) {
		t.Errorf("got %+v", r)
	}
}

func TestSQLServerProcedureThatEndsThePortsTransaction(t *testing.T) {
	t.Parallel()
	raised := tds.Error(50000, "no funds")
	for name, answer := range map[string][]tds.Token{
		"silent rollback":      {tds.Rollback},
		"rollback":             {tds.Rollback, tds.CountMismatch},
		"commit":               {tds.Commit, tds.CountMismatch},
		"rollback then commit": {tds.Rollback, tds.Begin, tds.Commit, raised, tds.CountMismatch},
	} {
		t.Run(name, func(t *testing.T) {
			peer := scriptedPeer(t, answer...)
			for _, table := range []string{"ids", "none"} {
				scriptedPort(t, peer, settings{"statement": "EXEC pay :id", "id_table": table, "rows": "$"}).fails(message(`[{"id": 1}, {"id": 2}]`), isInDoubt, "partly written")
			}
			if len(peer.Requests("INSERT INTO [ids]")) != 2 || len(peer.Requests("COMMIT")) != 1 {
				t.Errorf("the ID was not recorded again: %v", peer.Requests(""))
			}
		})
	}
	peer := scriptedPeer(t, tds.Rollback, raised, tds.CountMismatch)
	for _, table := range []string{"ids", "none"} {
		scriptedPort(t, peer, settings{"statement": "EXEC pay", "id_table": table}).fails(message(""), sdk.IsPermanent, "no funds")
	}
}

func TestSQLServerXMLWithAnEncoding(t *testing.T) {
	t.Parallel()
	m := message(utf8BOM + `<?xml version="1.0" encoding='UTF-8' standalone="yes"?><a encoding="b">ä</a>`)
	more := settings{"statement": "INSERT INTO pay VALUES (:doc)", "parameters": settings{"doc": "body"}}
	scriptedPort(t, scriptedPeer(t, tds.Error(9402, "wrong encoding"), tds.Rollback), more).fails(m, sdk.IsPermanent, "as xml")
	scriptedPort(t, scriptedPeer(t, tds.Error(9436, "wrong end tag"), tds.Rollback), more).fails(m, sdk.IsPermanent, "end tag")
	more["types"] = settings{"doc": "xml"}
	peer := scriptedPeer(t)
	scriptedPort(t, peer, more).send(m)
	if got := peer.Requests("pay")[0].Args[0]; got != `<?xml version="1.0" standalone="yes"?><a encoding="b">ä</a>` {
		t.Errorf("got %q", got)
	}
}

func TestSQLServerCountsMatchedRows(t *testing.T) {
	t.Parallel()
	more := settings{"statement": "DELETE pay OUTPUT deleted.id", "if_no_rows": "fail"}
	scriptedPort(t, scriptedPeer(t, tds.Rows("id"), tds.Rows("", "0")), more).fails(message(""), sdk.IsPermanent, "matched no row")
	p := scriptedPort(t, scriptedPeer(t, tds.Rows("id", "a"), tds.Rows("", "1")), more)
	if r, err := p.h.SendForResponse(p.name, message("")); err != nil || string(r.Body) != `[{"id":"a"}]` {
		t.Errorf("got %+v, %v", r, err)
	}
}

func TestSQLServerStatementThatCannotBeAnalyzedIsAWarning(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		number int32
		text   string
		valid  bool
	}{{11503, "two untyped parameters", true}, {208, "no object '#lines'", true}, {208, "no object 'lines'", false}, {102, "bad syntax", false}} {
		peer := scriptedPeer(t, tds.Error(c.number, c.text), tds.Error(11501, "not analyzed"))
		found := adaptertest.Examine(t, adapter, false, peer.Properties(settings{"statement": "SELECT :a + :b AS pay"}))
		if strings.Contains(fmt.Sprint(found.GetWarnings()), c.text) != c.valid || strings.Contains(fmt.Sprint(found.GetSteps()), c.text) == c.valid {
			t.Errorf("%s: got %v", c.text, found)
		}
	}
}

func TestSQLServerGetsOutputAndTableValuedParameters(t *testing.T) {
	t.Parallel()
	const statement = "DECLARE @id int, @lines dbo.Lines; INSERT INTO @lines SELECT qty FROM OPENJSON(:lines) WITH (qty int); " +
		"EXEC pay @lines, @id OUTPUT; SELECT @id AS id"
	peer := scriptedPeer(t, tds.Rows("id", "7"))
	p := scriptedPort(t, peer, settings{"statement": statement})
	if r, err := p.h.SendForResponse(p.name, message(`{"lines": [{"qty":2}]}`)); err != nil || string(r.Body) != `[{"id":"7"}]` {
		t.Fatalf("got %+v, %v", r, err)
	}
	if r := peer.Requests("pay")[0]; !strings.Contains(r.SQL, "= pay @lines, @id OUTPUT;") || r.Args[0] != `[{"qty":2}]` {
		t.Errorf("got %+v", r)
	}
}

func TestSQLServerConflictAtTheCommitIsRepeated(t *testing.T) {
	t.Parallel()
	for _, number := range []int32{41301, 41302, 41305, 41325} {
		peer := scriptedPeer(t)
		peer.FailCommits(tds.Error(number, "conflict"))
		scriptedPort(t, peer, settings{"statement": "INSERT pay VALUES (1)"}).send(message(""))
		if n := len(peer.Requests("pay")); n != 2 {
			t.Errorf("error %d: the statement ran %d times, want 2", number, n)
		}
	}
}
