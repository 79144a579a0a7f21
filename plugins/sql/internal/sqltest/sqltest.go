// Package sqltest gives each test an empty database on a real server.
//
// The tests of a package share one PostgreSQL and one MariaDB, which start on first use; call
// [Main] from TestMain. To use other servers, set FAIRLEAD_TEST_POSTGRES, FAIRLEAD_TEST_MYSQL or
// FAIRLEAD_TEST_SQLSERVER to a URL such as sqlserver://sa:secret@db:1433/master?tls=none. The query
// holds endpoint properties, and the user must be allowed to create databases. Without it, SQL
// Server is tested only against package tdstest.
package sqltest

import (
	"crypto/rand"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

// Drivers lists the drivers to test. SQL Server is among them only if the environment names a server.
var Drivers = func() []database.Driver {
	all := []database.Driver{database.SQLite, database.Postgres, database.MySQL}
	if os.Getenv("FAIRLEAD_TEST_SQLSERVER") != "" {
		all = append(all, database.SQLServer)
	}
	return all
}()

var scripts = map[database.Driver]string{database.Postgres: "postgres", database.MySQL: "mariadb"}

// Database is an empty database with a connection pool for the test's own use.
type Database struct {
	*database.DB
	Driver database.Driver
	// Server is nil for SQLite and for a server from the environment.
	Server *servers.Server

	properties map[string]any
}

// Each runs test in parallel for the given drivers, or for all.
func Each(t *testing.T, test func(*testing.T, *Database), drivers ...database.Driver) {
	t.Helper()
	t.Parallel()
	if len(drivers) == 0 {
		drivers = Drivers
	}
	for _, d := range drivers {
		if !slices.Contains(Drivers, d) {
			continue
		}
		t.Run(string(d), func(t *testing.T) {
			t.Parallel()
			test(t, New(t, d))
		})
	}
}

// New creates a database on the shared server. It skips the test if there is no such server, and
// under -short for all drivers but SQLite.
func New(t testing.TB, d database.Driver) *Database {
	t.Helper()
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
	server, properties := sharedServer(t, d)
	admin, name := open(t, server, properties), "fairlead_"+strings.ToLower(rand.Text()[:12])
	admin.Run(t, "CREATE DATABASE "+name)
	if server == nil {
		t.Cleanup(func() {
			if d == database.SQLServer { // it may not have noticed yet that the sessions have closed
				admin.Run(t, "ALTER DATABASE "+name+" SET SINGLE_USER WITH ROLLBACK IMMEDIATE")
			}
			admin.Run(t, "DROP DATABASE "+name)
		})
	}
	return open(t, server, admin.Properties(map[string]any{"database": name}))
}

// Private starts a server that the test may stop, kill and restart. The settings are passed to
// its start script.
func Private(t testing.TB, d database.Driver, settings ...string) *Database {
	t.Helper()
	server := start(t, d, settings...)
	return open(t, server, serverProperties(d, server))
}

// start starts a server that stops without waiting for its clients or saving its data.
func start(t testing.TB, d database.Driver, settings ...string) *servers.Server {
	t.Helper()
	server := servers.Start(t, scripts[d], settings...)
	signal := "KILL"
	if d == database.Postgres {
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

var shared = map[database.Driver]*sharedState{database.Postgres: {}, database.MySQL: {}}

func sharedServer(t testing.TB, d database.Driver) (*servers.Server, map[string]any) {
	t.Helper()
	variable := "FAIRLEAD_TEST_" + strings.ToUpper(string(d))
	if dsn := os.Getenv(variable); dsn != "" {
		u, err := url.Parse(dsn)
		if err != nil {
			t.Fatalf("%s is not a URL", variable)
		}
		password, _ := u.User.Password()
		properties := map[string]any{"driver": d, "address": u.Host, "database": strings.TrimPrefix(u.Path, "/"), "user": u.User.Username(), "password": password}
		for name, values := range u.Query() {
			if properties[name] = values[0]; name == "insecure_skip_verify" {
				properties[name] = values[0] == "true"
			}
		}
		return nil, properties
	}
	s := shared[d]
	if s == nil {
		t.Skipf("set %s to test against a server", variable)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.server == nil {
		s.server = start(outliving{t, s}, d)
	}
	return s.server, serverProperties(d, s.server)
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
