package cluster

import (
	"bufio"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// logSystem has the bulk API of Elasticsearch.
type logSystem struct {
	// stalled makes it store a request without answering.
	stalled atomic.Bool
	stalls  atomic.Int64

	mu        sync.Mutex
	documents map[string]string
	changed   []string // IDs that were sent again with other content
}

func (l *logSystem) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	l.mu.Lock()
	for lines := bufio.NewScanner(r.Body); lines.Scan(); {
		var action struct {
			Index struct {
				ID string `json:"_id"`
			}
		}
		json.Unmarshal(lines.Bytes(), &action)
		lines.Scan()
		if earlier, ok := l.documents[action.Index.ID]; ok && earlier != lines.Text() {
			l.changed = append(l.changed, action.Index.ID)
		}
		l.documents[action.Index.ID] = lines.Text()
	}
	l.mu.Unlock()
	if l.stalled.Load() {
		l.stalls.Add(1)
		<-r.Context().Done()
	}
	w.Header().Set("Content-Type", "application/json")
	fmt.Fprint(w, `{"errors": false}`)
}

func (l *logSystem) lines() (documents, changed []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Collect(maps.Values(l.documents)), slices.Clone(l.changed)
}

// balance sends each request to another node.
func balance(t *testing.T, c *testcluster.Cluster) *httptest.Server {
	var turn atomic.Int64
	s := httptest.NewServer(&httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			n := c.Nodes[int(turn.Add(1))%len(c.Nodes)]
			if n.PID() == 0 {
				n = c.Nodes[int(turn.Add(1))%len(c.Nodes)]
			}
			target, _ := url.Parse(n.Console())
			r.SetURL(target)
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) },
	})
	t.Cleanup(s.Close)
	return s
}

// summarizeFeed returns a line for each delivery, and for each event of a stopped host.
func summarizeFeed(t *testing.T, lines []string) (rows []string) {
	ids := map[string]bool{}
	for _, line := range lines {
		var r apitypes.JournalRecord
		if err := json.Unmarshal([]byte(line), &r); err != nil || ids[r.ID] {
			t.Fatalf("invalid or repeated record: %v: %s", err, line)
		}
		ids[r.ID] = true
		if d := r.Delivery; d != nil {
			rows = append(rows, strings.Join([]string{d.Location, d.Port, d.Message, d.Outcome, d.Receipt.Name, d.Receipt.Body().SHA256}, " "))
		} else if r.Event != nil && r.Event.Kind == "host-stopped" {
			rows = append(rows, r.Event.Kind+" "+r.Event.By)
		}
	}
	return slices.Sorted(slices.Values(rows))
}

// exportedRows runs an export, and returns some columns of each row.
func exportedRows(t *testing.T, cli testcluster.CLI, columns string, args ...string) (rows []string) {
	text := cli.AwaitSuccess(append(args, "--require-complete")...)
	table, err := csv.NewReader(strings.NewReader(strings.TrimPrefix(text, "\ufeff"))).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range table[1:] {
		var cells []string
		for name := range strings.FieldsSeq(columns) {
			cells = append(cells, row[slices.Index(table[0], name)])
		}
		rows = append(rows, strings.Join(cells, " "))
	}
	return rows
}

func TestJournalRecipesSurviveFailovers(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 3, testcluster.Adapters(t, "file", "http", "http-poll", "fairlead-batch", "steps"), testcluster.QueueServers, testcluster.Failover)
	c.AwaitQueueServers(t)
	logs := &logSystem{documents: map[string]string{}}
	logServer := httptest.NewServer(logs)
	defer logServer.Close()
	defer logServer.CloseClientConnections()
	in, out, archive := t.TempDir(), t.TempDir(), t.TempDir()
	c.MustDeploy(t, fmt.Sprintf(`
hosts: {orders: {clustered: true}}
receive_locations:
  in: {host: orders, adapter: file, endpoint: {directory: %q, stable_for: 0s}, schedule: {every: 100ms}, to: [out]}
send_ports:
  out: {host: orders, adapter: file, endpoint: {directory: %q}}
`, in, out), "orders")
	cli := c.CLI(t, c.Nodes[0])
	token, err := cli.Command("token", "create", "journal", "--role", "viewer").Output()
	if err != nil {
		t.Fatal(err)
	}
	site := strings.NewReplacer(
		"http://127.0.0.1:7948", balance(t, c).URL, "${secret:journal}", strings.TrimSpace(string(token)), "/srv/edi/out", archive,
		"https://logs.example.com:9200", logServer.URL, "${secret:logs}", "log-password", "every: 1m", "every: 200ms", "every: 10s", "every: 200ms",
	)
	for _, name := range []string{"journal-archive", "journal-log"} {
		recipe, err := os.ReadFile("../../docs/recipes/" + name + ".md")
		if err != nil {
			t.Fatal(err)
		}
		app := strings.TrimPrefix(strings.Split(string(recipe), "```")[1], "yaml")
		c.MustDeploy(t, "application: "+name+site.Replace(app), name+".journal")
	}

	orders := 0
	order := func(n int) {
		for range n {
			orders++
			if err := testcluster.PutFile(filepath.Join(in, fmt.Sprint(orders, ".txt")), fmt.Append(nil, orders), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	kill := func(host string) {
		owner := c.Node(c.AwaitOwner(t, host, ""))
		if err := owner.Kill(); err != nil {
			t.Fatal(err)
		}
		logs.stalled.Store(false)
		order(50)
		c.AwaitOwner(t, host, owner.Name)
		c.Restart(t, owner)
		c.AwaitQueueServers(t)
	}
	// Each owner dies with chunks that it has picked up but not delivered.
	cli.AwaitSuccess("port", "stop", "journal-archive.files")
	logs.stalled.Store(true)
	order(100)
	await.Until(t, "the log system has a chunk that it has not confirmed", func() bool { return logs.stalls.Load() > 0 })
	kill("journal-log.journal")
	cli.AwaitSuccess("port", "start", "journal-archive.files")
	order(100)
	kill("journal-archive.journal")
	testcluster.AwaitFiles(t, out, orders)
	testcluster.AwaitEmpty(t, in, testcluster.Timeout)
	cli.AwaitSuccess("host", "stop", "orders")

	want := exportedRows(t, cli, "location port message outcome written sha256", "message", "export", "--application", "default")
	if len(want) != orders {
		t.Errorf("the export has %d rows, want %d", len(want), orders)
	}
	want = append(want, exportedRows(t, cli, "kind by", "events", "--csv", "--kind", "host-stopped")...)
	slices.Sort(want)
	await.Success(t, testcluster.Timeout, func() error {
		documents, changed := logs.lines()
		if got := summarizeFeed(t, documents); !slices.Equal(got, want) || len(changed) > 0 {
			return fmt.Errorf("the log system has %d rows, want the %d of the exports; changed documents: %q", len(got), len(want), changed)
		}
		return nil
	})
	await.Success(t, testcluster.Timeout, func() error {
		cli.Try("port", "batch", "close", "journal-archive.files")
		var lines []string
		for _, name := range testcluster.FinalNames(t, archive) {
			content, _ := os.ReadFile(filepath.Join(archive, name))
			lines = slices.AppendSeq(lines, strings.Lines(string(content)))
		}
		if got := summarizeFeed(t, lines); !slices.Equal(got, want) {
			return fmt.Errorf("the archive has %d rows, want the %d of the exports", len(got), len(want))
		}
		return nil
	})
}
