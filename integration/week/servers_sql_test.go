//go:build linux

package week

import (
	"database/sql"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	_ "github.com/jackc/pgx/v5/stdlib"
	_ "github.com/ncruces/go-sqlite3/driver"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

func connectSQL(t *testing.T, e *endpoint) {
	switch driver := e.property("driver"); driver {
	case "sqlite":
		connectSQLite(t, e)
	case "postgres":
		connectPostgres(t, e)
	default:
		t.Fatalf("%s: add the driver %s to connectSQL", e.fullName(), driver)
	}
}

// page returns the recipe's page in the manual.
func (f flow) page(t *testing.T) string {
	return readFile(t, testcluster.Root(t), "docs", "recipes", f.name+".md")
}

// sqliteSetup matches the command with which a recipe creates its table.
var sqliteSetup = regexp.MustCompile(`sqlite3 \S+ "(CREATE .*)"`)

func connectSQLite(t *testing.T, e *endpoint) {
	file := filepath.Join(e.app.dir, "shop.db")
	e.values["database"] = file
	db, err := sql.Open("sqlite3", file)
	must(t, err)
	t.Cleanup(func() { db.Close() })
	_, err = db.Exec(sqliteSetup.FindStringSubmatch(e.app.page(t))[1])
	must(t, err)
	e.versions = true
	e.put = func(it *item) error {
		_, err := db.Exec("INSERT INTO outbox VALUES (NULL, 'order', ?, 'created', ?)", it.record, it.content)
		return err
	}
}

// A database is an application's PostgreSQL.
type database struct {
	server *servers.Server
	db     *sql.DB
	// seen has the keys and contents that newRows has returned.
	seen map[[2]string]bool
}

var (
	// postgresSetup matches the statements with which a recipe creates its tables.
	postgresSetup = regexp.MustCompile("(?s)```sql\n(.*?)```")
	// idTableSetup matches the statement with which the adapter's page creates the ID table.
	idTableSetup = regexp.MustCompile(`-- PostgreSQL\n(CREATE TABLE fairlead_sent [^;]*)`)
)

// databaseUser is Fairlead's account. The test has its own, whose password does not change.
const databaseUser = "fairlead"

// startPostgres starts a server with the tables that the manual tells a user to create.
func startPostgres(t *testing.T, f flow) *database {
	s := servers.Start(t, "postgres")
	t.Cleanup(func() { s.Control(t, "stop", "QUIT") }) // does not wait for open sessions
	db, err := sql.Open("pgx", fmt.Sprintf("postgres://%s:%s@%s/%s?sslmode=disable", s.Info["user"], s.Info["password"], s.Address(0), s.Info["database"]))
	must(t, err)
	t.Cleanup(func() { db.Close() })
	for _, statement := range []string{
		idTableSetup.FindStringSubmatch(readFile(t, testcluster.Root(t), "plugins", "sql", "README.md"))[1],
		postgresSetup.FindStringSubmatch(f.page(t))[1],
		fmt.Sprintf("CREATE USER %s PASSWORD '%s'", databaseUser, firstPassword),
		"GRANT SELECT, INSERT, UPDATE ON ALL TABLES IN SCHEMA public TO " + databaseUser,
	} {
		_, err := db.Exec(statement)
		must(t, err)
	}
	return &database{server: s, db: db, seen: map[[2]string]bool{}}
}

func connectPostgres(t *testing.T, e *endpoint) {
	if e.app.database == nil {
		e.app.database = startPostgres(t, e.app.flow)
	}
	d := e.app.database
	e.values["address"] = e.via(t, d.server.Address(0))
	e.values["database"] = d.server.Info["database"]
	e.values["user"] = databaseUser
	e.useSecret("password", firstPassword)
	// The endpoints share one account. Only a port that a location sends to directly is sure to use it next.
	if !e.isPort || !slices.ContainsFunc(e.app.locations, func(l *endpoint) bool { return slices.Contains(l.To, e.name) }) {
		return
	}
	e.changePassword = func(t *testing.T) string {
		_, err := d.db.Exec(fmt.Sprintf("ALTER USER %s PASSWORD '%s'", databaseUser, secondPassword))
		must(t, err)
		return secondPassword
	}
}

// newRows runs one of a flow's rowQueries, and returns the rows that are new or have changed.
func (d *database) newRows(t *testing.T, query string) (added []arrival) {
	rows, err := d.db.Query(query)
	must(t, err)
	defer rows.Close()
	for rows.Next() {
		var key string
		var row arrival
		must(t, rows.Scan(&key, &row.content, &row.at))
		if id := [2]string{key, row.content}; !d.seen[id] {
			d.seen[id] = true
			added = append(added, row)
		}
	}
	must(t, rows.Err())
	return added
}
