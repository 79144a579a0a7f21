//go:build linux

package tables

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testsize"
	"github.com/fairlead-io/fairlead/runtime/api"
)

const (
	host      = "main"
	pollEvery = 400 * time.Millisecond
	// maxOutage ends an outage during which the application waits for a procedure's locks.
	maxOutage = 3 * time.Second
	// randomSeeds is how many seeds the full suite adds.
	randomSeeds = 2
)

func TestChangingTables(t *testing.T) {
	if testing.Short() {
		t.Skip("runs real nodes and databases")
	}
	for _, seed := range seedsFromEnv(t) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { newRun(t, seed).play() })
	}
}

func seedsFromEnv(t *testing.T) (seeds []uint64) {
	from, err := strconv.ParseUint(cmp.Or(os.Getenv("FAIRLEAD_FROM"), "0"), 10, 64)
	must(t, err)
	count, err := strconv.ParseUint(cmp.Or(os.Getenv("FAIRLEAD_SEEDS"), "1"), 10, 64)
	must(t, err)
	for i := range count {
		seeds = append(seeds, from+i)
	}
	if random := testsize.NewSeeds(); random != nil {
		for range randomSeeds {
			seeds = append(seeds, uint64(random.Uint32()))
		}
	}
	return seeds
}

// run is one seed on one cluster.
type run struct {
	t   *testing.T
	rng *rand.Rand
	// timeout is how long a violation may last while nothing arrives.
	timeout      time.Duration
	cluster      *testcluster.Cluster
	replicated   *replicated
	destinations *destinations
	// tables has those without a violation so far.
	tables     []*table
	roundStart time.Time

	alerts     []api.Attention
	duplicates []string
	inferred   []string
	lastEvent  uint64
}

func newRun(t *testing.T, seed uint64) *run {
	timeout, err := time.ParseDuration(cmp.Or(os.Getenv("FAIRLEAD_PATIENCE"), "90s"))
	must(t, err)
	selected, err := regexp.Compile(os.Getenv("FAIRLEAD_TABLES"))
	must(t, err)
	r := &run{t: t, rng: rand.New(rand.NewPCG(seed, 0)), timeout: timeout}
	for _, kind := range []struct {
		name, driver string
		open         func() *database
	}{
		{"sqlite", "sqlite", func() *database { return newSQLite(t) }}, // a file for each table, since a writer locks all of it
		{"mariadb", "mysql", sync.OnceValue(func() *database { return newMariaDB(t) })},
		{"pgbouncer", "postgres", sync.OnceValue(func() *database { return newPooled(t) })},
		{"postgres", "postgres", sync.OnceValue(func() *database { r.replicated = newReplicated(t); return r.replicated.database })},
	} {
		for _, m := range modesOf(kind.name, kind.driver) {
			if name := string(m) + "_" + kind.name; selected.MatchString(name) {
				r.addTable(&table{database: kind.open(), name: name, mode: m}, seed)
			}
		}
	}
	r.destinations = newDestinations(t, filepath.Join(t.TempDir(), "out"), r.tables)
	r.cluster = testcluster.Start(t, 3, testcluster.Adapters(t, "sql", "file", "http", "queue"), testcluster.Joined, testcluster.QueueServers)
	return r
}

// addTable gives a table random sources of its own, so that its changes do not depend on the others.
func (r *run) addTable(tb *table, seed uint64) {
	rng := rand.New(rand.NewPCG(seed, uint64(crc32.ChecksumIEEE([]byte(tb.name)))))
	tb.ordered = rng.IntN(3) == 0
	for _, slow := range []bool{false, true} {
		tb.writers = append(tb.writers, &writer{tb: tb, slow: slow, rng: rand.New(rand.NewPCG(rng.Uint64(), 0))})
	}
	for _, statement := range append(tb.schema(), tb.noiseSchema()...) {
		_, err := tb.db.Exec(statement)
		must(r.t, err)
	}
	r.tables = append(r.tables, tb)
	if tb.mode.isNoisy() {
		r.tables = append(r.tables, tb.addTwin())
	}
}

func (r *run) deploy() {
	locations, ports := tree{}, tree{}
	for _, tb := range r.destinations.tables {
		var to []string
		for _, port := range []string{folderPort, servicePort} {
			to = append(to, tb.location()+"-"+port)
			ports[tb.location()+"-"+port] = r.destinations.port(port, tb)
		}
		endpoint := tb.endpoint()
		maps.Copy(endpoint, tb.connection)
		l := tree{"host": host, "adapter": "sql", "endpoint": endpoint, "to": to, "ordered": tb.ordered, "schedule": tree{"every": pollEvery.String()}}
		if tb.ordered && tb.mode == outbox {
			l["on_failure"] = "suspend" // no operator discards a row that was deleted in flight
		}
		if tb.mode == keptProcedure {
			l["keep"] = "cluster"
		}
		locations[tb.location()] = l
	}
	file, err := yaml.Marshal(tree{"hosts": tree{host: tree{"clustered": true, "standby": "cold"}}, "receive_locations": locations, "send_ports": ports})
	must(r.t, err)
	r.cluster.MustDeploy(r.t, string(file), host)
}

// round is a period of changes with faults.
type round struct {
	// down is the port that fails, if any.
	down string
	// kill is the part of the owner that is killed, if any: node, runtime or adapters.
	kill    string
	promote bool
}

func (r *run) play() {
	pick := func(from ...string) string { return from[r.rng.IntN(len(from))] }
	rounds := []round{
		{down: pick(folderPort, servicePort), promote: r.replicated != nil},
		{down: pick(folderPort, servicePort), kill: pick("node", "runtime", "adapters")},
		{kill: "node"},
	}
	r.rng.Shuffle(len(rounds), func(i, j int) { rounds[i], rounds[j] = rounds[j], rounds[i] })
	r.deploy()
	for _, next := range slices.Concat([]round{{}}, rounds) {
		r.logf("round %+v", next)
		r.roundStart = time.Now()
		r.playRound(next)
		r.check()
	}
	for _, tb := range r.tables {
		if n := tb.absorbed(); n > 0 {
			r.logf("%s: %d identical resets after a crash were reported instead of delivered", tb.name, n)
		}
	}
	changes, arrivals := r.size()
	r.logf("%d tables passed, with %d changes, %d arrivals, %d inferred deliveries and %d possible duplicates", len(r.tables), changes, arrivals, len(r.inferred), len(r.duplicates))
}

func (r *run) playRound(faults round) {
	if faults.promote {
		r.replicated.listStandby()
		r.deploy()
	}
	owner := r.cluster.Node(r.cluster.AwaitOwner(r.t, host, ""))
	if faults.down != "" {
		r.destinations.setDown(faults.down, true)
	}
	ctx, cancel := context.WithTimeout(r.t.Context(), testcluster.Timeout)
	defer cancel()
	var application sync.WaitGroup
	defer application.Wait()
	for _, tb := range r.tables {
		for _, w := range tb.writers {
			application.Go(func() {
				if err := w.work(ctx); err != nil {
					r.t.Error(err)
				}
			})
		}
	}
	r.awaitChanges(4 + r.rng.IntN(6))
	if faults.kill != "" {
		r.kill(owner, faults.kill)
	}
	if faults.down != "" {
		r.awaitChanges(2)
		r.destinations.setDown(faults.down, false)
	}
	if faults.promote {
		r.logf("promoting the standby")
		r.replicated.promote(r.t)
		r.noteCrash(time.Now(), r.replicated.database)
	}
}

// awaitChanges waits until the average table has had n more changes, or for maxOutage.
func (r *run) awaitChanges(n int) {
	before, _ := r.size()
	await.Every(r.t.Context(), 20*time.Millisecond, maxOutage, func() bool {
		changes, _ := r.size()
		return changes >= before+n*len(r.tables)
	})
}

func (r *run) kill(owner *cluster.Node, part string) {
	r.logf("killing %s: %s", owner.Name, part)
	if part != "node" {
		pids, err := owner.SignalParts(syscall.SIGKILL, map[string]cluster.Part{"runtime": cluster.Runtime, "adapters": cluster.Plugin}[part])
		must(r.t, err)
		must(r.t, cluster.Gone(pids, testcluster.Timeout))
		r.noteCrash(time.Now(), nil)
		return
	}
	must(r.t, owner.Kill())
	r.noteCrash(time.Now(), nil)
	r.cluster.AwaitOwner(r.t, host, owner.Name)
	r.cluster.Restart(r.t, owner)
}

// noteCrash records a crash of one database, or with nil, of the owner.
func (r *run) noteCrash(at time.Time, db *database) {
	for _, tb := range r.tables {
		if db == nil || tb.database == db {
			tb.crashed(r.roundStart, at)
		}
	}
}

// check waits until the oracle has been satisfied for several polls, or until the timeout.
func (r *run) check() {
	var err error
	var arrived int
	progressAt := time.Now()
	await.Every(r.t.Context(), pollEvery, r.timeout+testcluster.Timeout, func() bool {
		if _, n := r.size(); n != arrived {
			arrived, progressAt = n, time.Now()
		}
		if time.Since(progressAt) < 2*pollEvery {
			return false
		}
		err = r.cluster.CallAny(r.t.Context(), r.observe)
		return time.Since(progressAt) > r.timeout || err == nil && !slices.ContainsFunc(r.tables, func(tb *table) bool { return len(r.judge(tb)) > 0 })
	})
	must(r.t, err)
	r.tables = slices.DeleteFunc(r.tables, func(tb *table) bool {
		found := r.judge(tb)
		if len(found) > 0 {
			r.t.Errorf("%s (ordered: %t) has %d violations, such as %s\n%s\nalerts: %q", tb.name, tb.ordered, len(found), found[0], tb.timeline(found[0]), r.alertsOf(tb))
		}
		return len(found) > 0
	})
}

func (r *run) size() (changes, arrivals int) {
	for _, tb := range r.tables {
		c, a := tb.size()
		changes, arrivals = changes+c, arrivals+a
	}
	return changes, arrivals
}

func (r *run) logf(format string, args ...any) {
	r.t.Helper()
	r.t.Logf(time.Now().Format(clockFormat)+" "+format, args...)
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
