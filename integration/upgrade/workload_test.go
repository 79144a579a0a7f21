package upgrade

import (
	"database/sql"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	_ "github.com/ncruces/go-sqlite3/driver"
	"github.com/spf13/afero"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/demo/ftpd"
	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// workloadApplication lacks the file ports, which startWorkload appends. Each location has its own,
// because a port that is down stages no further messages.
const workloadApplication = `
hosts: {edi: {clustered: true}}
receive_locations:
  files:
    host: edi
    adapter: file
    endpoint: {directory: DIR/files, stable_for: 0s}
    schedule: {every: 200ms}
    to: [files-open, files-left, files-right, billing, shipping]
  parts:
    host: edi
    adapter: file
    endpoint: {directory: DIR/parts, stable_for: 0s}
    schedule: {every: 200ms}
    steps: [{step: split, with: {format: csv}}]
    on_bad_part: fail_part
    to: [parts-open, parts-left, parts-right]
  rows:
    host: edi
    adapter: sql
    endpoint: {driver: sqlite, database: DIR/rows.db, query: SELECT * FROM events, cursor: [id], consumer: events, column: body}
    schedule: {every: 200ms}
    to: [rows-open, rows-left, rows-right]
  requests:
    host: edi
    adapter: http
    endpoint: {listen: "LISTEN", path: /in, auth: none, timeout: 2s}
    to: [requests-open, requests-left, requests-right]
send_ports:
  billing: {host: edi, adapter: http, endpoint: {url: "PARTNER/billing", idempotent: true}, retry: {attempts: 1000, interval: 2s}}
  shipping: {host: edi, adapter: http, endpoint: {url: "PARTNER/shipping", idempotent: true}, retry: {attempts: 1000, interval: 2s}}
`

var workloadAdapters = []string{"file", "ftp", "http", "sql", "steps"}

// workload sends files, split parts, SQL rows and keyed requests, and can hold them in flight.
type workload struct {
	*fleet
	dir, url string
	db       *sql.DB
	partner  *partner
	ftp      *ftpd.Server
	gate     gate
	ports    []filePort
	// sent holds the messages that each location's ports must deliver.
	sent map[string][]cluster.Item
	// requests holds the message ID that each request key was first answered with.
	requests map[string]string
}

// filePort is a send port of the workload. A gated port uses FTP with a temporary directory. While
// messages are held, it can stage a file but not publish it.
type filePort struct {
	name, location, dir string
	gated               bool
}

// gate is the FTP server's file system. Hiding the directories instead would let a released adapter
// overwrite a file at the moment that they return.
type gate struct {
	afero.Fs
	closed atomic.Bool
}

func (g *gate) Rename(from, to string) error {
	if g.closed.Load() {
		return os.ErrPermission
	}
	return g.Fs.Rename(from, to)
}

// startWorkload deploys the workload, and has it store a cursor position, a request key and a
// suspended item with two of its three parts delivered.
func startWorkload(t *testing.T, f *fleet) *workload {
	t.Helper()
	port, release, err := freeport.Take(1)
	must(t, err)
	t.Cleanup(release)
	listen := fmt.Sprintf("127.0.0.1:%d", port)
	w := &workload{
		fleet: f, dir: filepath.Join(f.Dir, "workload"), url: "http://" + listen + "/in", partner: startPartner(t),
		sent: map[string][]cluster.Item{}, requests: map[string]string{},
	}
	must(t, errors.Join(os.MkdirAll(w.path("files"), 0o700), os.MkdirAll(w.path("parts"), 0o700)))
	w.gate.Fs = afero.NewBasePathFs(afero.NewOsFs(), w.dir)
	w.ftp, err = ftpd.Start(ftpd.Config{Fs: &w.gate, User: "tester", Password: "secret"})
	must(t, err)
	t.Cleanup(func() { w.ftp.Stop() })
	app := strings.NewReplacer("DIR", w.dir, "LISTEN", listen, "PARTNER", w.partner.URL).Replace(workloadApplication)
	for _, location := range []string{"files", "parts", "rows", "requests"} {
		for _, side := range []string{"open", "left", "right"} {
			app += w.addPort(t, location, side)
		}
	}
	w.db, err = sql.Open("sqlite3", "file:"+w.path("rows.db")+"?_pragma=busy_timeout(60000)")
	must(t, err)
	t.Cleanup(func() { w.db.Close() })
	_, err = w.db.ExecContext(t.Context(), "CREATE TABLE events (id INTEGER PRIMARY KEY AUTOINCREMENT, body TEXT)")
	must(t, err)
	f.MustDeploy(t, app, "edi")

	must(t, put(w.path("parts"), cluster.Item{Name: "bad.csv", Content: []byte("name,n\nbad,1\nbad,2,extra\nbad,3\n")}))
	w.expect("parts", "name,n\nbad,1\n", "name,n\nbad,3\n")
	w.submit(t, "start", http.StatusAccepted)
	w.wantAllDeliveredOnce(t)
	return w
}

func (w *workload) path(names ...string) string { return filepath.Join(w.dir, filepath.Join(names...)) }

// addPort creates a port's directories and returns its definition. All its files ask for the same
// name, so that the adapter cannot recognize a duplicate.
func (w *workload) addPort(t *testing.T, location, side string) string {
	t.Helper()
	p := filePort{name: location + "-" + side, location: location, gated: side != "open"}
	p.dir = w.path(p.name)
	adapter, place := "file", fmt.Sprintf("directory: %q", p.dir)
	if p.gated {
		p.dir = w.path("gated", p.name)
		adapter = "ftp"
		place = fmt.Sprintf("address: %q, user: tester, password: secret, tls: none, directory: /gated/%s, temporary_directory: /staging/%[2]s", w.ftp.Addr(), p.name)
		must(t, os.MkdirAll(w.path("staging", p.name), 0o700))
	}
	must(t, os.MkdirAll(p.dir, 0o700))
	w.ports = append(w.ports, p)
	return fmt.Sprintf("  %s: {host: edi, adapter: %s, endpoint: {%s, name: message, if_exists: rename}, retry: {attempts: 1000, interval: 2s}}\n", p.name, adapter, place)
}

func (w *workload) expect(location string, contents ...string) {
	for _, content := range contents {
		w.sent[location] = append(w.sent[location], cluster.Item{Name: content, Content: []byte(content)})
	}
}

// submit adds one item to each source. status is the expected answer to the request.
func (w *workload) submit(t *testing.T, name string, status int) {
	t.Helper()
	must(t, put(w.path("files"), cluster.Item{Name: name, Content: []byte(name)}))
	w.expect("files", name)

	const header = "name,n\n"
	csv := header
	for n := range 3 {
		row := fmt.Sprintf("%s,%d\n", name, n)
		csv += row
		w.expect("parts", header+row)
	}
	must(t, put(w.path("parts"), cluster.Item{Name: name + ".csv", Content: []byte(csv)}))

	_, err := w.db.ExecContext(t.Context(), "INSERT INTO events (body) VALUES (?)", name)
	must(t, err)
	w.expect("rows", name)

	w.requests[name] = w.post(t, name, status)
	w.expect("requests", name)
}

// post repeats a request, as a caller with a key would, until it gets the status. It returns the
// message ID.
func (w *workload) post(t *testing.T, key string, status int) (id string) {
	t.Helper()
	client := http.Client{Timeout: await.Limit}
	await.Success(t, testcluster.Timeout, func() error {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, w.url, strings.NewReader(key))
		must(t, err)
		req.Close = true
		req.Header.Set("Idempotency-Key", key)
		resp, err := client.Do(req)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		if id = resp.Header.Get("Fairlead-Message-Id"); resp.StatusCode != status || id == "" {
			body, _ := io.ReadAll(resp.Body)
			return fmt.Errorf("request %s: got %s for message %q, want %d: %s", key, resp.Status, id, status, body)
		}
		return nil
	})
	return id
}

// inFlightDuring calls change while an item of each source is delivered to one port and staged at
// two others, and a file is in doubt at two HTTP ports. It then lets the deliveries finish, and
// checks that they continued instead of starting over.
func (w *workload) inFlightDuring(t *testing.T, name string, change func()) {
	t.Helper()
	t.Logf("holding messages in flight: %s", name)
	start := time.Now()
	w.gate.closed.Store(true)
	w.partner.failing.Store(true)
	w.submit(t, name, http.StatusGatewayTimeout)
	w.partner.awaitRequests(t, name)
	staged := map[filePort]os.FileInfo{}
	for _, p := range w.ports {
		if p.gated {
			staged[p] = w.awaitStaged(t, p, start)
		} else {
			arrived(t, p.dir, w.sent[p.location])
		}
	}

	change()

	w.gate.closed.Store(false)
	w.partner.failing.Store(false)
	w.wantAllDeliveredOnce(t)
	for p, before := range staged {
		if !isPublished(t, p.dir, before) {
			t.Errorf("%s: port %s did not publish the file that was staged before the change", name, p.name)
		}
	}
}

// awaitStaged returns a staged file that the port has failed to publish since the given time. The
// ledger has its receipt by then.
func (w *workload) awaitStaged(t *testing.T, p filePort, start time.Time) os.FileInfo {
	t.Helper()
	var name string
	await.Success(t, testcluster.Timeout, func() error {
		for _, e := range w.ftp.Events() {
			if e.Command == "RNTO" && e.Err != nil && e.Time.After(start) && strings.Contains(e.To, "gated/"+p.name) {
				name = e.Path
				return nil
			}
		}
		return fmt.Errorf("port %s has not tried to publish a file", p.name)
	})
	return holdFile(t, w.path(name))
}

// holdFile keeps a file open until the test ends, so that no later file can reuse its inode.
func holdFile(t *testing.T, path string) os.FileInfo {
	t.Helper()
	f, err := os.Open(path)
	must(t, err)
	t.Cleanup(func() { f.Close() })
	info, err := f.Stat()
	must(t, err)
	return info
}

// isPublished reports whether a staged file has been moved to dir without being written again.
func isPublished(t *testing.T, dir string, staged os.FileInfo) bool {
	t.Helper()
	return slices.ContainsFunc(files(t, dir), func(file string) bool {
		published, err := os.Stat(filepath.Join(dir, file))
		return err == nil && os.SameFile(staged, published) && staged.ModTime().Equal(published.ModTime())
	})
}

// wantAllDeliveredOnce repeats every request, waits until no work is left, and checks all ports.
func (w *workload) wantAllDeliveredOnce(t *testing.T) {
	t.Helper()
	for key, first := range w.requests {
		if id := w.post(t, key, http.StatusAccepted); id != first {
			t.Errorf("repeated request %s: got message %s, want %s", key, id, first)
		}
	}
	for _, p := range w.ports {
		arrived(t, p.dir, w.sent[p.location])
	}
	await.Success(t, testcluster.Timeout, func() error {
		left, err := filepath.Glob(w.path("staging", "*", "*"))
		if left = slices.Concat(left, files(t, w.path("files")), files(t, w.path("parts"))); !slices.Equal(left, []string{"bad.csv"}) {
			return fmt.Errorf("source and temporary files: got %v, want only the suspended bad.csv", left)
		}
		return err
	})
	owner := w.Node(w.AwaitOwner(t, "edi", ""))
	for location, want := range map[string]int{"files": 0, "parts": 1, "rows": 0, "requests": 0} { // old releases cannot filter by application
		wantMessages(t, owner, api.MessageFilter{Location: location, State: api.MessageSuspended}, want)
	}
	for _, p := range w.ports {
		verify(t, p.dir, w.sent[p.location]) // a duplicate may arrive last
	}
	w.partner.wantOneKeyEach(t, w.sent["files"])
}
