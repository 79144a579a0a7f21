package crash

import (
	"database/sql"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	_ "github.com/go-sql-driver/mysql"
	_ "github.com/jackc/pgx/v5/stdlib"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/runtime/exchange"
)

// sqlServer is a database with a source table, orders, and a destination table, copies. The
// latter has no key, so it would accept a duplicate.
type sqlServer struct {
	*servers.Server
	t      *testing.T
	driver string
	db     *sql.DB
}

func startSQLServer(t *testing.T, product string) *sqlServer {
	t.Helper()
	driver := "mysql"
	if strings.HasPrefix(product, "postgres") {
		driver = "postgres"
	}
	s := &sqlServer{t: t, driver: driver, Server: servers.Start(t, product, "START_TIMEOUT=300")}
	name, dsn := "pgx", "postgres://%s:%s@%s/%s?sslmode=disable"
	if driver == "mysql" {
		name, dsn = "mysql", "%s:%s@tcp(%s)/%s"
	}
	var err error
	if s.db, err = sql.Open(name, fmt.Sprintf(dsn, s.Info["user"], s.Info["password"], s.Address(0), s.Info["database"])); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.db.Close() })
	response := map[string]string{"postgres": "bytea", "mysql": "blob"}[driver]
	s.run("CREATE TABLE orders (id bigint PRIMARY KEY, amount decimal(30,4) NOT NULL, sent int NOT NULL DEFAULT 0)")
	s.run("CREATE INDEX pending ON orders (sent, id)")
	s.run("CREATE TABLE copies (id bigint NOT NULL, amount decimal(30,4) NOT NULL)")
	s.run("CREATE TABLE fairlead_sent (message_id varchar(64), port varchar(255), outcome varchar(16), response " + response + ", PRIMARY KEY (message_id, port))")
	return s
}

func (s *sqlServer) run(statement string) {
	s.t.Helper()
	if _, err := s.db.ExecContext(s.t.Context(), statement); err != nil {
		s.t.Fatalf("%s: %v", s.driver, err)
	}
}

func (s *sqlServer) count(what string) (n int) {
	s.t.Helper()
	if err := s.db.QueryRowContext(s.t.Context(), "SELECT "+what).Scan(&n); err != nil {
		s.t.Fatalf("%s: %v", s.driver, err)
	}
	return n
}

// crash kills the server and starts it again.
func (s *sqlServer) crash() {
	s.t.Helper()
	s.Kill(s.t)
	s.db.SetMaxIdleConns(0) // drops the broken connections
	s.db.SetMaxIdleConns(2)
	s.Restart(s.t)
}

// tables copies the orders of two servers to each other.
type tables struct {
	t    *testing.T
	both [2]*sqlServer
	rows int // in each source
}

func newTables(t *testing.T, postgres, mysql string) *tables {
	t.Helper()
	if testing.Short() {
		t.Skip("needs database servers")
	}
	t.Parallel()
	return &tables{t: t, both: [2]*sqlServer{startSQLServer(t, postgres), startSQLServer(t, mysql)}}
}

func (x *tables) deployment() string {
	locations, ports := "", ""
	for i, s := range x.both {
		connection := fmt.Sprintf("driver: %s, address: %q, database: %s, user: %s, password: %s", s.driver, s.Address(0), s.Info["database"], s.Info["user"], s.Info["password"])
		locations += fmt.Sprintf(`
  from-%s: {host: tables, adapter: sql, schedule: {every: 200ms}, max_in_flight: 16, to: [to-%s], endpoint: {%s,
    query: "SELECT id, amount FROM orders WHERE sent = 0", key: [id], after: "UPDATE orders SET sent = sent + 1 WHERE id = :id"}}`,
			s.driver, x.both[1-i].driver, connection)
		ports += fmt.Sprintf(`
  to-%s: {host: tables, adapter: sql, max_in_flight: 8, retry: {attempts: 100, interval: 200ms}, in_doubt: suspend, endpoint: {%s,
    statement: "INSERT INTO copies VALUES (:id, :amount)"}}`, s.driver, connection)
	}
	return "hosts:\n  tables: {clustered: true}\nreceive_locations:" + locations + "\nsend_ports:" + ports + "\n"
}

// amountOffset makes every amount too long for a float64.
const amountOffset = "9007199254740993.0001"

// put adds n rows to each source.
func (x *tables) put(n int) {
	x.t.Helper()
	values := make([]string, n)
	for i := range values {
		x.rows++
		values[i] = fmt.Sprintf("(%d, %[1]d + %s)", x.rows, amountOffset)
	}
	for _, s := range x.both {
		s.run("INSERT INTO orders (id, amount) VALUES " + strings.Join(values, ", "))
	}
}

// arrivedOnce waits until every row is marked at its source, and then checks the copies.
func (x *tables) arrivedOnce(when string) {
	x.t.Helper()
	for _, s := range x.both {
		await.Success(x.t, 2*settledWithin+time.Duration(x.rows)*10*time.Millisecond, func() error {
			// Starting at the last row avoids a scan of all delivered ones at each check.
			if s.count("COUNT(*) FROM (SELECT id FROM orders WHERE sent = 0 ORDER BY id DESC LIMIT 1) o") > 0 {
				return fmt.Errorf("%s: rows in %s are still pending", when, s.driver)
			}
			return nil
		})
	}
	for _, s := range x.both {
		copies, intact := s.count("COUNT(*) FROM copies"), s.count("COUNT(DISTINCT id) FROM copies WHERE amount = id + "+amountOffset)
		if copies != x.rows || intact != x.rows {
			x.t.Fatalf("%s: %s has %d copies, of which %d are distinct and intact; want %d", when, s.driver, copies, intact, x.rows)
		}
	}
}

func TestRowsArriveOnceAfterACrashAtAnyStep(t *testing.T) {
	newTables(t, "postgres", "mariadb").crashAt(exchange.Failpoints)
}

func TestRowsArriveOnceThrough20KillsOnPostgres18AndMySQL(t *testing.T) {
	const kills = 20
	newTables(t, "postgres18", "mysql").crashAt(slices.Repeat(exchange.Failpoints, kills)[:kills])
}

// crashAt kills the node at each of the steps, and checks the copies every time.
func (x *tables) crashAt(steps []exchange.Failpoint) {
	t := x.t
	node := newVictim(t, "sql")
	node.deploy(x.deployment())
	for _, step := range steps {
		node.running()
		node.arm(step, 3, node.pid())
		x.put(4)
		node.died(step, 3)
		node.start()
		x.arrivedOnce(fmt.Sprintf("after a crash at %q", step))
		// Otherwise the last steps of this round could trigger the next crash.
		await.Success(t, settledWithin, func() error { return node.unfinished(false) })
	}
	x.put(4)
	x.arrivedOnce("at the end")
}

// Each database and then the node crash while rows are in flight. With FAIRLEAD_SOAK, 100,000
// rows go each way.
func TestRowsArriveOnceAcrossDatabaseRestarts(t *testing.T) {
	x := newTables(t, "postgres", "mariadb")
	batch := 100
	if os.Getenv("FAIRLEAD_SOAK") != "" {
		batch = 25_000
	}
	node := newVictim(t, "sql")
	node.deploy(x.deployment())
	for _, fault := range []func(){x.both[0].crash, x.both[1].crash, func() { node.kill(); node.start() }, func() {}} {
		before := x.rows
		x.put(batch)
		await.Success(t, settledWithin, func() error {
			if x.both[0].count("COUNT(*) FROM copies") == before && x.both[1].count("COUNT(*) FROM copies") == before {
				return errors.New("no row of the batch has arrived")
			}
			return nil
		})
		fault()
		x.arrivedOnce(fmt.Sprintf("after %d rows", x.rows))
	}
}
