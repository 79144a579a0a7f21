// Package sqltest gives each test an empty database on a real server.
//
// The tests of a package share their servers, which start on first use; call [Main] from TestMain.
// Under `make test-server`, they use the user's server instead. Otherwise, SQL Server is tested
// only against package tdstest.
package sqltest

import (
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/userserver"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

// Product is a kind of server. A local server's Name is that of its start script.
type Product struct {
	Name   string
	Driver database.Driver
}

// local lists the local products. The first one for a driver is its default.
var local = []Product{
	{"sqlite", database.SQLite},
	{"postgres", database.Postgres}, {"postgres18", database.Postgres},
	{"mariadb", database.MySQL}, {"mysql", database.MySQL},
}

// Products returns the products to test for the given drivers, or for all.
func Products(t testing.TB, drivers ...database.Driver) []Product {
	t.Helper()
	all := slices.Clone(local)
	if userserver.IsSet() {
		d := Decode[database.Connection](t, userserver.Properties(t)).Driver
		all = []Product{{string(d), d}}
	}
	all = slices.DeleteFunc(all, func(p Product) bool { return len(drivers) > 0 && !slices.Contains(drivers, p.Driver) })
	if len(all) == 0 {
		t.Skipf("needs %v; see make test-server", drivers)
	}
	return all
}

// LocalOnly skips a test on a user's server, because it changes accounts or the whole server.
func LocalOnly(t testing.TB) {
	t.Helper()
	if userserver.IsSet() {
		t.Skip("needs a server of its own")
	}
}

// Database is an empty database with a connection pool for the test's own use.
type Database struct {
	*database.DB
	Driver database.Driver
	// Server is nil for SQLite and for a user's server.
	Server *servers.Server

	properties map[string]any
}

// Each runs test in parallel for the given drivers, or for all.
func Each(t *testing.T, test func(*testing.T, *Database), drivers ...database.Driver) {
	t.Helper()
	t.Parallel()
	for _, p := range Products(t, drivers...) {
		t.Run(p.Name, func(t *testing.T) {
			t.Parallel()
			test(t, p.New(t))
		})
	}
}

// New creates a database on the driver's default product.
func New(t testing.TB, d database.Driver) *Database {
	t.Helper()
	return Products(t, d)[0].New(t)
}

// New creates a database on the shared server. It skips the test if there is no such server, and
// under -short for all drivers but SQLite.
func (p Product) New(t testing.TB) *Database {
	t.Helper()
	d := p.Driver
	if d == database.SQLite {
		path := filepath.Join(t.TempDir(), "test.db")
		if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		return open(t, nil, map[string]any{"driver": d, "database": path, "options": map[string]string{"synchronous": "off"}})
	}
	if testing.Short() {
		t.Skipf("needs a real %s server", d)
	}
	server, properties := sharedServer(t, p)
	admin, name := open(t, server, properties), newName()
	admin.Run(t, "CREATE DATABASE "+name)
	if server == nil {
		t.Cleanup(func() { admin.drop(t, name) })
	}
	return open(t, server, admin.Properties(map[string]any{"database": name}))
}

// drop removes a test's database, even if the server has not noticed yet that its sessions have closed.
func (db *Database) drop(t testing.TB, name string) {
	statement := "DROP DATABASE " + name
	switch db.Driver {
	case database.SQLServer:
		db.Run(t, "ALTER DATABASE "+name+" SET SINGLE_USER WITH ROLLBACK IMMEDIATE")
	case database.Postgres:
		statement += " WITH (FORCE)"
	}
	db.Run(t, statement)
}

func newName() string { return strings.ReplaceAll(userserver.NewName(), "-", "_") }

// Private starts a server that the test may stop, kill and restart. The settings are passed to
// its start script.
func Private(t testing.TB, d database.Driver, settings ...string) *Database {
	t.Helper()
	LocalOnly(t)
	server := start(t, Products(t, d)[0], settings...)
	return open(t, server, serverProperties(d, server))
}

// start starts a server that stops without waiting for its clients or saving its data.
func start(t testing.TB, p Product, settings ...string) *servers.Server {
	t.Helper()
	server := servers.Start(t, p.Name, append([]string{"START_TIMEOUT=300"}, settings...)...)
	signal := "KILL"
	if p.Driver == database.Postgres {
		signal = "QUIT" // releases its shared memory
	}
	t.Cleanup(func() { server.Control(t, "stop", signal) })
	return server
}

func serverProperties(d database.Driver, s *servers.Server) map[string]any {
	return map[string]any{"driver": d, "address": s.Address(0), "database": s.Info["database"], "user": s.Info["user"], "password": s.Info["password"]}
}

func open(t testing.TB, server *servers.Server, properties map[string]any) *Database {
	t.Helper()
	db := &Database{Server: server, properties: properties}
	// A scheduling pause must not end the test's own transactions or statements.
	db.DB = db.OpenWith(t, map[string]any{"idle_transaction_timeout": "1h", "timeout": "1m", "lock_timeout": "50s"})
	db.Driver = db.Connection.Driver
	return db
}

// OpenWith opens another pool, with additional connection properties.
func (db *Database) OpenWith(t testing.TB, more map[string]any) *database.DB {
	t.Helper()
	pool, err := database.Open(t.Context(), Decode[database.Connection](t, db.Properties(more)), 8)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { pool.Close() })
	return pool
}

// Freeze runs statements and abandons their transaction, like a frozen owner with the shortest
// idle_transaction_timeout. It starts again if a scheduling pause lets that expire too early.
func (db *Database) Freeze(t testing.TB, statements ...string) (tx *sql.Tx) {
	t.Helper()
	pool := db.OpenWith(t, map[string]any{"idle_transaction_timeout": "1s"})
	await.Success(t, time.Minute, func() (err error) {
		if tx, err = pool.Begin(); err != nil {
			return err
		}
		for _, statement := range statements {
			if _, err := tx.Exec(statement); err != nil {
				return errors.Join(err, tx.Rollback())
			}
		}
		return nil
	})
	t.Cleanup(func() { _ = tx.Rollback() }) // the server has usually ended it
	return tx
}

// Decode decodes endpoint properties as the SDK does.
func Decode[P any](t testing.TB, properties map[string]any) P {
	t.Helper()
	data, err := json.Marshal(properties)
	if err != nil {
		t.Fatal(err)
	}
	p, err := sdk.DecodeProperties[P](data)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// Properties returns the endpoint properties that connect to the database, with more added.
func (db *Database) Properties(more map[string]any) map[string]any {
	properties := maps.Clone(db.properties)
	maps.Copy(properties, more)
	return properties
}

// Run runs a statement. Its parameters are written :name and take the args in order.
func (db *Database) Run(t testing.TB, statement string, args ...any) {
	t.Helper()
	if _, err := db.Exec(db.translate(t, statement, args), args...); err != nil {
		t.Fatalf("%s: %v", statement, err)
	}
}

// Column returns the first column of a query, as text.
func (db *Database) Column(t testing.TB, query string, args ...any) []string {
	t.Helper()
	sets, err := db.Read(t.Context(), db, db.translate(t, query, args), args, 1<<30)
	if err != nil {
		t.Fatalf("%s: %v", query, err)
	}
	var values []string
	for _, row := range sets[0].Rows {
		values = append(values, row[0].String())
	}
	return values
}

func (db *Database) translate(t testing.TB, statement string, args []any) string {
	t.Helper()
	if len(args) == 0 {
		return statement
	}
	s, err := database.Parse(db.Driver, statement)
	if err != nil {
		t.Fatal(err)
	}
	return s.SQL
}

// sharedState is a server that outlives the test that started it.
type sharedState struct {
	mu       sync.Mutex
	server   *servers.Server
	cleanups []func()
}

var shared = map[string]*sharedState{"postgres": {}, "postgres18": {}, "mariadb": {}, "mysql": {}}

func sharedServer(t testing.TB, p Product) (*servers.Server, map[string]any) {
	t.Helper()
	if userserver.IsSet() {
		return nil, userserver.Properties(t)
	}
	s := shared[p.Name]
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.server == nil {
		s.server = start(outliving{t, s}, p)
	}
	return s.server, serverProperties(p.Driver, s.server)
}

// outliving defers a test's cleanups until Main returns.
type outliving struct {
	testing.TB
	state *sharedState
}

// Cleanup implements [testing.TB].
func (o outliving) Cleanup(f func()) { o.state.cleanups = append(o.state.cleanups, f) }

// Errorf implements [testing.TB] for cleanups, which run after the test has ended.
func (outliving) Errorf(format string, args ...any) { fmt.Fprintf(os.Stderr, format+"\n", args...) }

// Fatalf implements [testing.TB]. A failed start must still fail its test.
func (o outliving) Fatalf(format string, args ...any) {
	if o.state.server == nil {
		o.TB.Fatalf(format, args...)
	}
	o.Errorf(format, args...)
}

// Main runs the tests, stops the shared servers, and returns the exit code.
func Main(m *testing.M) int {
	code := m.Run()
	var wg sync.WaitGroup
	for _, s := range shared {
		wg.Go(func() {
			for _, cleanup := range slices.Backward(s.cleanups) {
				cleanup()
			}
		})
	}
	wg.Wait()
	return code
}
