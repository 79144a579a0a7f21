package send

import (
	"encoding/base64"
	"os"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

var binaryType = map[database.Driver]string{
	database.Postgres: "bytea", database.MySQL: "longblob", database.SQLServer: "varbinary(max)", database.SQLite: "blob",
}

func TestSinkConformance(t *testing.T) {
	for _, product := range sqltest.Products(t) {
		t.Run(product.Name, func(t *testing.T) {
			product.New(t) // skips once rather than in every check
			adaptertest.Sink(t, adaptertest.SinkCase{
				Adapter: adapter, Deduplicates: true, Probes: true, Concurrent: true, UniqueNames: true, Local: product.Driver == database.SQLite, DeliveryIDs: true,
				New: func(t testing.TB) adaptertest.SinkFixture { return fixture(t, product.New(t)) },
			})
		})
	}
}

func fixture(t testing.TB, db *sqltest.Database) adaptertest.SinkFixture {
	db.Run(t, DDL(db.Driver, "fairlead_sent"))
	db.Run(t, "CREATE TABLE payments (content "+binaryType[db.Driver]+" NOT NULL)")
	properties := db.Restricted(t, settings{
		"statement":  "INSERT INTO payments VALUES (:content)",
		"parameters": settings{"content": "body"}, "types": settings{"content": "binary"},
	}, "Send")
	f := adaptertest.SinkFixture{
		Properties: properties,
		Take:       func(t testing.TB) { db.Run(t, "DELETE FROM payments") },
		Received: func(t testing.TB) (all []adaptertest.Received) {
			for _, text := range db.Column(t, "SELECT content FROM payments") {
				content, err := base64.StdEncoding.DecodeString(text)
				if err != nil {
					t.Fatal(err)
				}
				all = append(all, adaptertest.Received{Content: content})
			}
			return all
		},
	}
	if db.Driver != database.SQLite {
		f.Proxy = adaptertest.NewProxy(t, db.Connection.Address)
		properties["address"], f.Down, f.Up = f.Proxy.Addr, f.Proxy.Down, f.Proxy.Up
	}
	return f
}

func TestREADMEHasTheDDL(t *testing.T) {
	readme, err := os.ReadFile("../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	squeeze := func(text string) string { return strings.Join(strings.Fields(text), "") }
	for d := range columns {
		if ddl := DDL(d, "fairlead_sent"); !strings.Contains(squeeze(string(readme)), squeeze(ddl)) {
			t.Errorf("the README lacks the DDL for %s: %s", d, ddl)
		}
	}
}
