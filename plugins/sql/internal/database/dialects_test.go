package database

import (
	"strings"
	"testing"
	"time"

	mssql "github.com/microsoft/go-mssqldb"
	"github.com/microsoft/go-mssqldb/msdsn"
)

func TestSQLServerConfig(t *testing.T) {
	c := Connection{Driver: SQLServer, Address: "db.example", Instance: "EDI", Database: "a b", User: `CORP\svc`, Password: "p;w", TLS: "auto"}
	cfg, err := sqlServerConfig(t.Context(), c)
	if err != nil || cfg.Host != "db.example" || cfg.Instance != "EDI" || cfg.Port != 0 || cfg.Database != "a b" || cfg.User != `CORP\svc` || cfg.Password != "p;w" {
		t.Fatalf("got %+v, %v", cfg, err)
	}
	if cfg.Encryption != msdsn.EncryptionRequired || cfg.TLSConfig.InsecureSkipVerify || cfg.TLSConfig.ServerName != "db.example" {
		t.Errorf("a remote server is not verified: %+v", cfg)
	}
}

func TestRemoteServersAreVerifiedByDefault(t *testing.T) {
	cfg, err := PostgresConfig(t.Context(), Connection{Driver: Postgres, Address: "a.example, b.example:6432", Database: "d", User: "u", TLS: "auto"})
	if err != nil || len(cfg.Fallbacks) != 1 {
		t.Fatalf("got %+v, %v; want two servers", cfg, err)
	}
	if first, second := cfg.TLSConfig, cfg.Fallbacks[0].TLSConfig; first.ServerName != "a.example" || second.ServerName != "b.example" || first.InsecureSkipVerify {
		t.Errorf("got %+v and %+v", first, second)
	}
}

func TestSQLServerValues(t *testing.T) {
	at := time.Date(2026, 3, 1, 10, 0, 0, 500, time.FixedZone("", 7200))
	for _, c := range []struct {
		column string
		raw    any
		want   Value
	}{
		{"UNIQUEIDENTIFIER", []byte{4, 3, 2, 1, 6, 5, 8, 7, 9, 10, 11, 12, 13, 14, 15, 16}, Value{Text, "01020304-0506-0708-090a-0b0c0d0e0f10"}},
		{"MONEY", []byte("12.3400"), Value{Decimal, "12.3400"}},
		{"DATETIME2", at, Value{Timestamp, "2026-03-01T10:00:00.0000005"}},
		{"DATETIMEOFFSET", at, Value{Instant, "2026-03-01T10:00:00.0000005+02:00"}},
		{"REAL", float64(float32(0.1)), Value{Float, "0.1"}},
	} {
		if got := newValue(SQLServer, sqlServer.kinds[c.column], c.raw); got != c.want {
			t.Errorf("%s: got %v, want %v", c.column, got, c.want)
		}
	}
	set := joinFragments(Set{[]string{"XML_F52E2B61-18A1-11d1-B105-00805F49916B"}, [][]Value{{{Text, "<a"}}, {{Text, "/>"}}}})
	if len(set.Rows) != 1 || set.Rows[0][set.Index("xml")].Text != "<a/>" {
		t.Errorf("FOR XML: got %v", set)
	}
	if class, _ := classifySQLServer(mssql.Error{Number: 3621, All: []mssql.Error{{Number: 2627}, {Number: 3621}}}); class != Duplicate {
		t.Errorf("got class %d, want Duplicate", class)
	}
}

func TestEncodingsKeepNullEmptyAndDigitsApart(t *testing.T) {
	set := Set{[]string{"a", "unit price", "c", "d", "e"}, [][]Value{{{}, {Decimal, "1.10"}, {Text, ""}, {Text, "<\"\r\n"}, {Float, "NaN"}}}}
	for f, want := range map[Format]string{
		FormatJSON: `[{"a":null,"unit price":1.10,"c":"","d":"<\"\r\n","e":"NaN"}]`,
		FormatXML:  `<rows` + xsiNamespace + `><row><a xsi:nil="true"/><unit_x0020_price>1.10</unit_x0020_price><c></c><d>&lt;&#34;&#xD;&#xA;</d><e>NaN</e></row></rows>`,
		FormatCSV:  "a,unit price,c,d,e\r\n,1.10,\"\",\"<\"\"\r\n\",NaN\r\n",
	} {
		if got, err := f.Encode(set); err != nil || string(got) != want {
			t.Errorf("%s: got %s, %v; want %s", f, got, err, want)
		}
	}
	for f, text := range map[Format]string{FormatJSON: "\xff", FormatXML: "\x01", FormatCSV: "=A1"} {
		if _, err := f.EncodeRow([]string{"note"}, []Value{{Text, text}}); err == nil || !strings.Contains(err.Error(), "column note") {
			t.Errorf("%s: got %v for %q, want an error that names the column", f, err, text)
		}
	}
}

func TestSQLServerArguments(t *testing.T) {
	if b, ok := (Value{Kind: NullBinary}).Arg(SQLServer).([]byte); !ok || b != nil {
		t.Error("a binary NULL is not a nil []byte")
	}
	for text, want := range map[string]any{"a-1": mssql.VarChar("a-1"), "ä": "ä"} {
		if got := (Value{Text, text}).KeyArg(SQLServer); got != want {
			t.Errorf("key %s: got %T, want %T", text, got, want)
		}
	}
}
