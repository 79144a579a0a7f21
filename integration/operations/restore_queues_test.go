package operations

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testhttp"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

// throughQueues passes each file through two queues, a batch and a third queue. The source keeps
// its files, so those that arrive after a backup can be sent again.
const throughQueues = `
hosts: {h: {clustered: true}}
receive_locations:
  in: {host: h, adapter: file, endpoint: {directory: DIR/in, stable_for: 0s, after_delivery: keep}, schedule: {every: 100ms}, to: [to-a]}
  web: {host: h, adapter: http, endpoint: {listen: "LISTEN", path: /, auth: none}, keep: cluster, to: [out]}
  from-a: {host: h, adapter: queue, endpoint: {broker: "embedded:", queue: a}, to: [to-b]}
  from-b: {host: h, adapter: queue, endpoint: {broker: "embedded:", queue: b}, to: [to-c]}
  from-c: {host: h, adapter: queue, endpoint: {broker: "embedded:", queue: c}, to: [out]}
send_ports:
  to-a: {host: h, adapter: queue, endpoint: {broker: "embedded:", queue: a}}
  to-b: {host: h, adapter: queue, endpoint: {broker: "embedded:", queue: b}}
  to-c: {host: h, adapter: queue, endpoint: {broker: "embedded:", queue: c}, batch: {format: lines, max_messages: 7, max_age: 2s}}
  out: {host: h, adapter: file, endpoint: {directory: DIR/out, name: "{{fairlead.id}}"}}
`

func newQueueMachine(t testing.TB) *machine {
	m := newMachine(t)
	m.Env = append(m.Env, "FAIRLEAD_NODE__ADAPTER_DIRS="+testcluster.AdapterDir(t, "file", "http", "queue", "fairlead-batch"))
	return m
}

func (m *machine) noError(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

// startThroughQueues runs throughQueues on a single node, and returns the listener's URL.
func (m *machine) startThroughQueues() string {
	port, release, err := freeport.Take(1)
	m.noError(err)
	m.t.Cleanup(release)
	listen := fmt.Sprint("127.0.0.1:", port)
	m.Init("edi")
	m.startHealthy()
	m.folder("in")
	m.folder("out")
	m.Run("cluster", "set", "queue_server.enabled=true", "queue_server.servers=1")
	m.AwaitOutput("QUEUES", "queue", "list")
	m.deploy(strings.Replace(throughQueues, "LISTEN", listen, 1))
	m.AwaitOutput(" c ", "queue", "list")
	return "http://" + listen + "/"
}

// feed adds files until stop is called, which returns their number.
func (f folder) feed(interval time.Duration) (stop func() int) {
	ctx, cancel := context.WithCancel(f.t.Context())
	var feeding sync.WaitGroup
	count := 0
	feeding.Go(func() {
		for ; pause.For(ctx, interval); count++ {
			if count%200 == 199 { // or the backlog would slow an overloaded machine further
				interval *= 10
			}
			if err := testcluster.PutFile(filepath.Join(f.dir, fmt.Sprint(count)), fmt.Appendln(nil, count), 0o644); err != nil {
				f.t.Error(err)
			}
		}
	})
	f.t.Cleanup(feeding.Wait)
	return func() int { cancel(); feeding.Wait(); return count }
}

// hasLines waits for a number of lines in the folder's files, and fails if one is repeated.
func (f folder) hasLines(want int) {
	f.t.Helper()
	await.Success(f.t, testcluster.Timeout, func() error {
		seen := map[string]bool{}
		for _, name := range strings.Fields(f.list()) {
			data, err := os.ReadFile(filepath.Join(f.dir, name))
			if err != nil {
				return err
			}
			for line := range strings.Lines(string(data)) {
				if seen[line] {
					f.t.Fatalf("%q arrived twice", line)
				}
				seen[line] = true
			}
		}
		if len(seen) != want {
			return fmt.Errorf("%d lines have arrived, want %d", len(seen), want)
		}
		return nil
	})
}

func TestBackupUnderTrafficHasEachMessageOnce(t *testing.T) {
	t.Parallel()
	m := newQueueMachine(t)
	url := m.startThroughQueues()
	m.Run("port", "stop", "out")
	ctx, cancel := context.WithTimeout(t.Context(), testcluster.Timeout)
	defer cancel()
	if r := testhttp.PostUntilDecided(ctx, testhttp.NewClient(t), url, "key", "a stored request\n"); r.Status != http.StatusAccepted {
		t.Fatalf("the request was not stored: %+v", r)
	}
	stop := m.folder("in").feed(20 * time.Millisecond)
	m.AwaitOutput("BATCHES", "queue", "list")
	await.Success(t, testcluster.Timeout, func() error { // an overloaded machine can outlast the pause
		if result := m.Run("backup", "edi.age", "-o", "json"); strings.Contains(result, "warnings") {
			return errors.New(result)
		}
		return nil
	})
	files := stop()
	m.Stop()
	m.noError(os.RemoveAll(filepath.Join(m.Dir, "data")))

	whole, err := os.ReadFile(filepath.Join(m.Dir, "edi.age"))
	m.noError(err)
	m.noError(os.WriteFile(filepath.Join(m.Dir, "short.age"), whole[:len(whole)-1], 0o600))
	if text, err := m.Try("restore", "short.age", "-c", "node.yaml"); !strings.Contains(fmt.Sprint(text, err), "truncated") {
		t.Fatalf("restore of a truncated backup: %s, %v", text, err)
	}

	m.Run("restore", "edi.age", "-c", "node.yaml")
	m.startHeld()
	m.AwaitOutput(" c ", "queue", "list")
	m.Run("location", "release", "--all", "--as", "new")
	m.Run("port", "start", "out")
	m.folder("out").hasLines(files + 1)
}

const queueAndBatch = `
hosts: {h: {clustered: true}}
receive_locations:
  in: {host: h, adapter: file, endpoint: {directory: DIR/in, stable_for: 0s}, schedule: {every: 100ms}, to: [enqueue, daily]}
  reader: {host: h, adapter: queue, endpoint: {broker: "embedded:", queue: orders}, to: [out]}
send_ports:
  enqueue: {host: h, adapter: queue, endpoint: {broker: "embedded:", queue: orders}}
  daily: {host: h, adapter: file, endpoint: {directory: DIR/daily, name: "{{batch.id}}"}, batch: {format: lines, max_age: 1h}}
  out: {host: h, adapter: file, endpoint: {directory: DIR/out, name: "{{fairlead.id}}"}}
`

// awaitReplica waits until the machine's own replica of a stream has a message. A rebuild lacks what
// that replica has yet to copy.
func (m *machine) awaitReplica(t *testing.T, stream, content string) {
	t.Helper()
	await.Success(t, testcluster.Timeout, func() error {
		blocks, _ := filepath.Glob(filepath.Join(queueserver.StorageIn(filepath.Join(m.Dir, "data")).StreamDir(stream), "*", "*"))
		for _, block := range blocks {
			if data, _ := os.ReadFile(block); strings.Contains(string(data), content) {
				return nil
			}
		}
		return fmt.Errorf("the replica of %s lacks %q", stream, content)
	})
}

func TestRecoverKeepsTheQueues(t *testing.T) {
	t.Parallel()
	m, second, third := newQueueMachine(t), newQueueMachine(t), newQueueMachine(t)
	m.Init("edi")
	m.startHealthy()
	m.joinedBy(second, third)
	m.Run("cluster", "set", "queue_server.enabled=true")
	m.AwaitOutput("QUEUES", "queue", "list")
	in, out, daily := m.folder("in"), m.folder("out"), m.folder("daily")
	m.deploy(queueAndBatch)
	in.put("delivered")
	out.hasLines(1)
	m.Run("location", "stop", "reader")
	in.put("waits1")
	in.has()
	second.Run("backup", "whole.age")
	m.awaitQueues(isFullyReplicated, "orders", "daily~batches")
	m.Stop()
	in.put("waits2") // the node that recovers misses this message
	in.has()
	third.Stop()

	// A queue server that has only just lost its peers would keep the backup retrying for 40 s.
	second.Stop()
	second.Start()
	second.AwaitOutput("NO QUORUM", "status")
	second.incomplete("could not reach a quorum", "backup", "alone.age")
	second.incomplete("can be restored", "restore", "alone.age", "--verify-only")
	second.Stop()
	m.Run("cluster", "recover", "-c", "node.yaml", "--confirm", "edi")
	m.Start()
	m.noError(os.RemoveAll(filepath.Join(second.Dir, "data", "raft"))) // its old queues stay
	second.Start()
	m.AwaitOutput("BATCHES", "queue", "list")
	in.put("new")
	in.has()
	const alert = "may lack their newest messages"
	if status, _ := m.Try("status"); strings.Contains(status, alert) {
		t.Errorf("a majority has returned, but the status is: %s", status)
	}

	// Now the other disks are lost, and empty servers replace them.
	m.noError(os.RemoveAll(filepath.Join(third.Dir, "data", "raft")))
	third.Start()
	m.AwaitOutput("nothing stops", "node", "show", m.Name)
	m.awaitReplica(t, "orders", "content of new")
	m.awaitReplica(t, "daily~batches", "content of new")
	m.Stop()
	in.put("lost") // the survivor's replicas lag by this message
	in.has()
	third.Stop()
	second.Stop()
	m.Run("cluster", "recover", "-c", "node.yaml", "--confirm", "edi")
	m.Start()
	for _, other := range []*machine{second, third} {
		m.noError(os.RemoveAll(filepath.Join(other.Dir, "data", "raft")))
		m.noError(os.RemoveAll(filepath.Join(other.Dir, "data", "queue")))
		other.Start()
	}
	m.AwaitOutput("BATCHES", "queue", "list")
	m.AwaitOutput(alert, "status")
	if end := "rebuilding queue orders from a replica that ends at message 4, stored at"; !strings.Contains(m.readFile("log"), end) {
		t.Errorf("the survivor's log lacks %q", end)
	}
	m.Run("location", "start", "reader")
	m.AwaitSuccess("port", "batch", "close", "daily") // the queue servers do not answer during an election
	out.hasLines(4)
	daily.hasLines(4)
}

func TestQueueServersFollowTheLedgersMembers(t *testing.T) {
	t.Parallel()
	m, second, third, fourth := newQueueMachine(t), newQueueMachine(t), newQueueMachine(t), newQueueMachine(t)
	m.Init("edi")
	m.startHealthy()
	m.joinedBy(second, third, fourth)
	m.Run("cluster", "set", "queue_server.enabled=true")
	m.AwaitOutput("QUEUES", "queue", "list")
	awaitServers := func(want int) {
		t.Helper()
		await.Success(t, time.Minute, func() error { // less than the minutes for which NATS would keep a server out
			status, err := m.Try("status", "-o", "json")
			if got := strings.Count(status, fmt.Sprintf(`"servers": %d`, want)); got != want {
				return fmt.Errorf("%d nodes count %d queue servers (%v)", got, want, err)
			}
			return nil
		})
	}
	awaitServers(4)
	fourth.Stop()
	awaitServers(3)
	fourth.Start()
	awaitServers(4)
	m.AwaitOutput("nothing needs attention", "status")
}
