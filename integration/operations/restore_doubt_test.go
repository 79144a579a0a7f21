package operations

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// loseDisk destroys the node's data, and returns the time at which it stopped.
func (m *machine) loseDisk() string {
	m.Stop()
	stopped := time.Now()
	m.noError(os.RemoveAll(filepath.Join(m.Dir, "data")))
	return stopped.Format(time.RFC3339Nano)
}

func (m *machine) restoreAndStart() {
	m.Run("restore", "edi.age", "-c", "node.yaml")
	m.startHeld()
}

func startQueueMachine(t *testing.T) *machine {
	m := newQueueMachine(t)
	m.Init("edi")
	m.startHealthy()
	m.Run("cluster", "set", "queue_server.enabled=true", "queue_server.servers=1")
	m.AwaitOutput("QUEUES", "queue", "list")
	return m
}

const keptFiles = `
receive_locations:
  in: {adapter: file, endpoint: {directory: DIR/in, stable_for: 0s, after_delivery: keep}, schedule: {every: 100ms}, to: [out]}
send_ports:
  out: {adapter: file, in_doubt: suspend, endpoint: {directory: DIR/out, name: "{{filename}}", if_exists: rename}}
`

func TestStopTimeSeparatesNewItemsFromThoseInDoubt(t *testing.T) {
	t.Parallel()
	for as, want := range map[string]struct {
		plan      string
		suspended int
	}{
		"":          {"in: 1 item to send, 2 to check first, 1 to leave alone", 1},
		"delivered": {"in: 1 item to send, 2 to treat as delivered", 0},
	} {
		t.Run("as="+as, func(t *testing.T) {
			t.Parallel()
			m := newMachine(t)
			m.Init("edi")
			m.startHealthy()
			in, out := m.folder("in"), m.folder("out")
			m.deploy(keptFiles)
			in.put("known")
			out.has("known")
			m.Run("backup", "edi.age")
			in.put("consumed")
			in.put("present")
			out.has("consumed", "known", "present")
			stopped := m.loseDisk()
			m.noError(os.Remove(filepath.Join(out.dir, "consumed")))
			m.restoreAndStart()
			in.put("new")

			release := []string{"location", "release", "--all", "--as", as, "--stopped-at"}
			m.AwaitOutput(want.plan, append(release, stopped, "--dry-run")...)
			if text, err := m.Try(append(release, "1h")...); err == nil {
				t.Fatalf("a time before the backup was accepted: %s", text)
			}
			m.Run(append(release, stopped)...)
			out.has("known", "new", "present")
			m.AwaitOutput(`"in_flight": 0`, "location", "show", "in", "-o", "json")
			m.AwaitOutput(fmt.Sprintf(`"suspended": %d`, want.suspended), "location", "show", "in", "-o", "json")
			out.has("known", "new", "present")
		})
	}
}

func TestRestoredQueuesAndBatchesKeepTheirIdentity(t *testing.T) {
	t.Parallel()
	m := startQueueMachine(t)
	in, out, daily := m.folder("in"), m.folder("out"), m.folder("daily")
	m.deploy(queueAndBatch)
	m.Run("location", "stop", "reader")
	in.put("before")
	in.has()
	m.Run("backup", "edi.age")
	m.Run("location", "start", "reader")
	in.put("after")
	in.has()
	m.Run("port", "batch", "close", "daily")
	out.hasLines(2)
	daily.hasLines(2)
	batch := strings.TrimSpace(daily.list())
	m.loseDisk()

	m.restoreAndStart()
	m.AwaitOutput("orders", "queue", "list")
	m.Run("location", "start", "reader")
	m.Run("location", "release", "--all", "--as", "new")
	daily.has(batch, batch+"-restored")
	m.AwaitOutput(batch, "message", "list", "--notice", "possible-duplicate")
	m.noError(os.Remove(filepath.Join(daily.dir, batch+"-restored")))
	in.put("new")
	in.has()
	m.Run("port", "batch", "close", "daily")
	daily.hasLines(3)
	out.hasLines(3)
}

const callAndResult = `
receive_locations:
  in: {adapter: file, endpoint: {directory: DIR/in, stable_for: 0s}, schedule: {every: 100ms}, to: [call]}
send_ports:
  call: {adapter: http, endpoint: {url: "URL"}, response_to: [out]}
  out: {adapter: file, endpoint: {directory: DIR/out, name: result, if_exists: fail}}
`

func TestRestoredChainContinuesFromItsStoredResponse(t *testing.T) {
	t.Parallel()
	var calls atomic.Int32
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		calls.Add(1)
		_, _ = io.WriteString(w, "response")
	}))
	defer service.Close()
	m := startQueueMachine(t)
	in, out := m.folder("in"), m.folder("out")
	m.deploy(strings.Replace(callAndResult, "URL", service.URL, 1))
	m.Run("port", "stop", "out")
	in.put("order")
	m.AwaitOutput("send port out", "location", "show", "in")
	m.Run("backup", "edi.age")
	m.loseDisk()

	m.restoreAndStart()
	m.AwaitSuccess("port", "start", "out")
	m.Run("location", "release", "--all")
	out.has("result")
	in.has()
	if n := calls.Load(); n != 1 {
		t.Errorf("the service got %d calls, want 1", n)
	}
}

const queueToReplacedFile = `
receive_locations:
  in: {adapter: file, endpoint: {directory: DIR/in, stable_for: 0s, after_delivery: keep}, schedule: {every: 100ms}, to: [enqueue]}
  reader: {adapter: queue, endpoint: {broker: "embedded:", queue: prices}, to: [out]}
send_ports:
  enqueue: {adapter: queue, endpoint: {broker: "embedded:", queue: prices}}
  out: {adapter: file, endpoint: {directory: DIR/out, name: "{{filename}}", if_exists: replace}}
`

func TestRestoreOverwritesNoNewerFile(t *testing.T) {
	t.Parallel()
	m := startQueueMachine(t)
	in, out := m.folder("in"), m.folder("out")
	m.deploy(queueToReplacedFile)
	m.Run("port", "stop", "out")
	in.put("queued")
	m.AwaitOutput("send port out", "location", "show", "reader")
	m.Run("backup", "edi.age")
	m.Run("port", "start", "out")
	in.put("kept")
	out.has("kept", "queued")
	m.loseDisk()
	locations := map[string]string{"queued": "reader", "kept": "in"}
	for name := range locations {
		m.noError(os.WriteFile(filepath.Join(out.dir, name), []byte("newer"), 0o600))
	}

	m.restoreAndStart()
	m.AwaitSuccess("port", "start", "out")
	m.Run("location", "release", "--all")
	for name, location := range locations {
		m.AwaitOutput("overwrite a newer file", "message", "list", "--state", "suspended", "--location", location, "-o", "json")
		if got := m.readFile("out/" + name); got != "newer" {
			t.Errorf("%s was overwritten with %q", name, got)
		}
	}
}
