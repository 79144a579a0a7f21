package receive

import (
	"sync/atomic"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/sqltest"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// Not parallel, because the kit looks for leaked goroutines.
func TestConformance(t *testing.T) {
	for _, product := range sqltest.Products(t) {
		t.Run(product.Name, func(t *testing.T) {
			if !adaptertest.InSecondProcess() {
				product.New(t) // skips if there is no server
			}
			adaptertest.Source(t, adaptertest.SourceCase{
				Adapter: adapter, NameProperty: "sql.column.name", Ordered: true, Concurrent: true, Timeout: patience, Local: product.Driver == database.SQLite,
				SecondProcess: true,
				New:           func(t testing.TB) adaptertest.SourceFixture { return fixture(t, product.New(t)) },
			})
		})
	}
}

func fixture(t testing.TB, db *sqltest.Database) adaptertest.SourceFixture {
	columns := map[database.Driver]string{
		database.SQLite: "text, body blob", database.Postgres: "text, body bytea",
		database.MySQL: "varchar(200), body longblob", database.SQLServer: "nvarchar(200), body varbinary(max)",
	}
	db.Run(t, "CREATE TABLE orders (id bigint PRIMARY KEY, version int NOT NULL, name "+columns[db.Driver]+")")
	var lastID atomic.Int64
	p := props{
		"query": "SELECT * FROM orders", "key": []string{"id", "version"}, "column": "body", "properties": []string{"name"},
		"after": "DELETE FROM orders WHERE id = :id AND version = :version",
	}
	if db.Driver == database.SQLite { // the digest alone must do
		p["key"], p["after"] = []string{"id"}, "DELETE FROM orders WHERE id = :id"
		p["version"] = []string{"body"}
	}
	replace := func(t testing.TB, name string, content []byte) {
		db.Run(t, "UPDATE orders SET version = version + 1, body = :body WHERE name = :name", content, name)
	}
	f := adaptertest.SourceFixture{
		Put: func(t testing.TB, name string, content []byte) {
			db.Run(t, "INSERT INTO orders VALUES (:id, 1, :name, :body)", lastID.Add(1), name, append([]byte{}, content...))
		},
		Remaining: func(t testing.TB) []string { return db.Column(t, "SELECT name FROM orders") },
		Replace:   replace, Rewrite: replace,
	}
	if db.Driver != database.SQLite {
		f.Proxy = adaptertest.NewProxy(t, db.Connection.Address)
		f.Down, f.Up, p["address"] = f.Proxy.Down, f.Proxy.Up, f.Proxy.Addr
	}
	f.Properties = db.Restricted(t, p, "Receive and delete")
	return f
}
