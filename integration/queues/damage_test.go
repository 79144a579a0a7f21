package queues

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/queue/natsstore"
	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// damages change a file's content. at is an offset in the file.
var damages = map[string]func(data []byte, at int) []byte{
	"flip":     func(data []byte, at int) []byte { data[at] ^= 2; return data },
	"truncate": func(data []byte, at int) []byte { return data[:at] },
	"empty":    func([]byte, int) []byte { return nil },
}

// Each kind of file is damaged in turn on one node. That node must then serve every message.
func TestDamageToEachKindOfFile(t *testing.T) {
	t.Parallel()
	for _, stop := range []string{"stopped", "killed"} {
		for name, damage := range damages {
			t.Run(stop+"/"+name, func(t *testing.T) {
				t.Parallel()
				s := newDamageSite(t, 3)
				s.expected = append(s.expected, "node-quarantined") // it is killed so often
				victim := s.Nodes[2]
				s.Stop(t, victim) // writes the indexes and snapshots
				kinds := slices.Sorted(maps.Keys(filesByKind(t, victim)))
				if len(kinds) < 15 {
					t.Fatalf("found only these kinds of files: %q", kinds)
				}
				for _, kind := range kinds {
					if stop == "killed" && name == "flip" && filepath.Base(kind) == "o.dat" {
						continue // see TestPositionDamagedAfterACrashIsReported
					}
					if stop == "killed" {
						s.start(victim)
						s.checkServedBy(victim)
						s.must(victim.Kill())
					}
					file := filesByKind(t, victim)[kind]
					if file == "" { // the seal
						continue
					}
					s.damage(file, "", damage)
					s.start(victim)
					s.checkServedBy(victim)
					t.Logf("%s: copied again: %t", kind, s.forgetRepair(victim))
					s.Stop(t, victim)
				}
			})
		}
	}
}

// A reader's position has no checksum, and a killed node leaves no seal.
func TestPositionDamagedAfterACrashIsReported(t *testing.T) {
	t.Parallel()
	s := newDamageSite(t, 3)
	victim := s.Nodes[2]
	await.Until(t, "the position is on disk", func() bool {
		c, err := natsstore.Dir(queueDir(victim)).Consumer("orders", testReader)
		return err == nil && c.Delivered == uint64(s.read) && len(c.Pending) == 0
	})
	s.must(victim.Kill()) // a clean stop would leave a snapshot, which repairs the position
	s.damage(filesByKind(t, victim)["$G/streams/orders/obs/test/o.dat"], "", func(data []byte, _ int) []byte {
		const lastDelivered = 5 // offset
		data[lastDelivered] ^= 4
		return data
	})
	s.start(victim)
	s.awaitAlert("queue-loss", "reader test of queue orders may have skipped")
}

func TestDamageWhileRunningIsRepaired(t *testing.T) {
	t.Parallel()
	s := newDamageSite(t, 3, testcluster.Witness)
	s.expected = append(s.expected, "queue-loss") // the reader has just passed the damaged messages
	for i, name := range slices.Sorted(maps.Keys(damages)) {
		victim := s.Nodes[i] // the last one is the witness
		s.damage(s.block(victim), "order-2", damages[name])
		s.awaitAlert("queue-repaired", victim.Name)
		s.awaitHealthy()
		s.checkServedBy(s.Nodes[min(i, 1)])
		s.forgetRepair(victim)
	}
}

func TestRepairWaitsUntilItIsSafe(t *testing.T) {
	t.Parallel()
	s := newDamageSite(t, 3)
	s.expected = append(s.expected, "queue-loss") // the reader has just passed the damaged message
	victim, other := s.Nodes[2], s.Nodes[1]
	s.Stop(t, other)
	s.damage(s.block(victim), "order-2", damages["flip"])
	s.awaitAlert("queue-damaged", "node "+other.Name+" does not respond")
	s.start(other)
	s.checkServedBy(victim)

	s.damage(s.block(victim), "order-2", damages["flip"])
	s.awaitAlert("queue-damaged", "second damage in 24 hours")
	s.forgetRepair(victim)
	s.awaitAlert("queue-repaired", victim.Name)
	s.checkServedBy(victim)
}

// The test follows both remedies in the manual.
func TestTwoDamagedNodes(t *testing.T) {
	t.Parallel()
	s := newDamageSite(t, 3)
	whole, damaged := s.Nodes[0], s.Nodes[1:]
	damageBoth := func() {
		for _, n := range damaged {
			s.Stop(t, n)
			s.damage(s.block(n), "order-2", damages["flip"])
		}
		for _, n := range damaged {
			s.must(n.Start())
		}
		s.awaitAlert("queue-damaged", "cannot copy the queues again")
	}
	damageBoth()
	for _, n := range s.Nodes {
		s.Stop(t, n)
		if s.forgetRepair(n) {
			t.Fatalf("%s has moved its queues aside", n.Name)
		}
	}
	testcluster.NewCLI(t, whole.Dir).Run("cluster", "recover", "-c", "node.yaml", "--confirm", "demo", "--queues", "rebuild")
	for _, n := range damaged {
		s.must(os.RemoveAll(filepath.Join(n.Dir, "data", "raft")))
	}
	s.expected = append(s.expected, "queue-reset")
	s.start(s.Nodes...)
	s.checkServedBy(damaged[0])

	damageBoth()
	s.must(os.WriteFile(filepath.Join(queueDir(damaged[0]), "accept-damage"), nil, 0o600))
	s.expected = append(s.expected, "queue-loss")
	s.awaitAlert("queue-loss", "queue orders may have lost message 2")
	s.awaitAlert("queue-repaired", damaged[1].Name)
	s.awaitHealthy()
}

func TestSingleNodeReportsWhatItLost(t *testing.T) {
	t.Parallel()
	s := newDamageSite(t, 1)
	node := s.Nodes[0]
	s.damage(s.block(node), "order-5", damages["flip"])
	s.awaitAlert("queue-loss", "queue orders may have lost message 5")
	s.prints("queue peek orders 6", "order-6")

	s.Stop(t, node)
	s.damage(s.block(node), "order-6", damages["truncate"])
	s.must(node.Start())
	s.awaitAlert("queue-loss", "queue orders may have lost messages between 5 and 6")
	s.prints("queue peek orders 4", "order-4")
	s.publish()
	s.prints("queue peek orders 7", "order-7") // no number is used twice
}

func TestBlockMissingAfterACrashIsNoticed(t *testing.T) {
	t.Parallel()
	for nodes, alert := range map[int][2]string{
		1: {"queue-loss", "queue orders may have lost messages between 9 and 10"},
		3: {"queue-repaired", ""},
	} {
		t.Run(fmt.Sprint(nodes), func(t *testing.T) {
			t.Parallel()
			s := newDamageSite(t, nodes)
			victim := s.Nodes[nodes-1]
			for i := range 6 { // two fit into a block
				s.retry(s.via, func(ctx context.Context, js jetstream.JetStream) error {
					_, err := js.Publish(ctx, "queue.orders", make([]byte, 3<<20), jetstream.WithMsgID(fmt.Sprint("large-", i)))
					return err
				})
			}
			blocks := filepath.Dir(s.block(victim))
			await.Until(t, "the node has the last block", func() bool {
				info, err := os.Stat(filepath.Join(blocks, "3.blk"))
				return err == nil && info.Size() > 0
			})
			s.Stop(t, victim) // takes a snapshot, so the Raft log cannot restore the block
			s.must(os.Remove(filesByKind(t, victim)[".snap-staging/seal"]))
			s.must(os.Remove(filepath.Join(blocks, "index.db")))
			s.must(os.Remove(filepath.Join(blocks, "2.blk")))
			s.start(victim)
			s.awaitAlert(alert[0], alert[1])
		})
	}
}

func TestDamagedBatchIsReadFromAnotherReplica(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 3, testcluster.Adapters(t, "file", "fairlead-batch"), testcluster.QueueServers)
	s := &damageSite{site: newSite(t, c, "in", "out")}
	s.awaitRedundancy()
	s.deploy(`
hosts: {edi: {clustered: true}}
receive_locations:
  in: {host: edi, adapter: file, endpoint: {directory: DIR/in, stable_for: 0s}, schedule: {every: 200ms}, to: [out]}
send_ports:
  out: {host: edi, adapter: file, endpoint: {directory: DIR/out}, batch: {format: lines, max_age: 1h}}
`)
	for i := range 3 {
		s.write(fmt.Sprint("in/", i), fmt.Sprint("order-", i))
		testcluster.AwaitEmpty(t, filepath.Join(s.Dir, "in"), testcluster.Timeout)
	}
	var name, leader string
	s.retry(s.via, func(ctx context.Context, js jetstream.JetStream) error {
		for info := range js.ListStreams(ctx).Info() {
			name, leader = info.Config.Name, nodeOf(info.Cluster.Leader)
		}
		if leader == "" {
			return errors.New("the batch's stream has no leader")
		}
		return nil
	})
	s.awaitRedundancy(name)
	victim := s.Node(leader)
	s.damage(filepath.Join(queueserver.Storage(queueDir(victim)).StreamDir(name), "msgs", "1.blk"), "order-1", damages["flip"])
	s.run("port batch close out")
	testcluster.AwaitFiles(t, filepath.Join(s.Dir, "out"), 1)
	if got := s.contents("out"); !slices.Equal(strings.Fields(got[0]), []string{"order-0", "order-1", "order-2"}) {
		t.Errorf("got the batch %q", got)
	}
	s.awaitAlert("queue-repaired", victim.Name)
}

// damageSite has the queue orders, in which message N is "order-N", and a reader with a backlog.
type damageSite struct {
	*site
	published, read int
	// expected has the types of the alerts that a healthy site may have.
	expected []string
}

const testReader = "test"

func newDamageSite(t *testing.T, nodes int, options ...testcluster.Option) *damageSite {
	t.Helper()
	c := testcluster.Start(t, nodes, append(options, testcluster.Adapters(t, "file"), testcluster.QueueServers)...)
	s := &damageSite{site: newSite(t, c), expected: []string{"queue-repaired", "queue-reader-abandoned", "queue-unread"}}
	c.AwaitQueueServers(t)
	s.retry(s.via, func(ctx context.Context, js jetstream.JetStream) error {
		stream, err := queuestore.Ensure(ctx, js, "orders", nodes)
		if err == nil {
			_, err = stream.CreateOrUpdateConsumer(ctx, jetstream.ConsumerConfig{Durable: testReader, AckWait: 2 * time.Second})
		}
		return err
	})
	s.publish()
	s.checkServedBy(s.via)
	return s
}

func (s *damageSite) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func queueDir(n *cluster.Node) string { return filepath.Join(n.Dir, "data", "queue") }

func nodeOf(server string) string {
	node, _, _ := strings.Cut(server, "_")
	return node
}

func (s *damageSite) retry(n *cluster.Node, do func(context.Context, jetstream.JetStream) error) {
	s.t.Helper()
	retryAt(s.t, n, do)
}

// retryAt repeats a request to a node's queue server until it succeeds.
func retryAt(t *testing.T, n *cluster.Node, do func(context.Context, jetstream.JetStream) error) {
	t.Helper()
	await.Success(t, testcluster.Timeout, func() error {
		var access protocol.QueueAccess
		data, err := os.ReadFile(filepath.Join(queueDir(n), "access.json"))
		if err := errors.Join(err, json.Unmarshal(data, &access)); err != nil {
			return err
		}
		conn, err := nats.Connect("nats://"+access.Address, nats.UserInfo(access.User, access.Password))
		if err != nil {
			return err
		}
		defer conn.Close()
		js, err := jetstream.New(conn)
		if err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		return do(ctx, js)
	})
}

// publish adds three messages.
func (s *damageSite) publish() {
	s.t.Helper()
	for range 3 {
		s.published++
		content := fmt.Sprint("order-", s.published)
		s.retry(s.via, func(ctx context.Context, js jetstream.JetStream) error {
			_, err := js.Publish(ctx, "queue.orders", []byte(content), jetstream.WithMsgID(fmt.Sprint(s.published)))
			return err
		})
	}
}

// checkServedBy makes a node lead the queue and its reader. The queue must have every message, and
// the reader must get its backlog. It leaves a new backlog.
func (s *damageSite) checkServedBy(n *cluster.Node) {
	s.t.Helper()
	s.awaitHealthy()
	awaitCaughtUp(s.t, n) // it needs a stable leader for that, and lead deposes each one
	s.retry(n, func(ctx context.Context, js jetstream.JetStream) error {
		stream, err := js.Stream(ctx, "orders")
		if err != nil {
			return err
		}
		reader, err := stream.Consumer(ctx, testReader)
		if err != nil {
			return err
		}
		if err := errors.Join(
			lead(ctx, js, n, stream.CachedInfo().Cluster, "STREAM.LEADER.STEPDOWN.orders"),
			lead(ctx, js, n, reader.CachedInfo().Cluster, "CONSUMER.LEADER.STEPDOWN.orders."+testReader),
		); err != nil {
			return err
		}
		for i := 1; i <= s.published; i++ {
			if m, err := stream.GetMsg(ctx, uint64(i)); err != nil || string(m.Data) != fmt.Sprint("order-", i) {
				return fmt.Errorf("message %d is lost or changed (%w)", i, err)
			}
		}
		for s.read < s.published {
			m, err := reader.Next(jetstream.FetchContext(ctx))
			if err != nil {
				return fmt.Errorf("the reader has not received message %d: %w", s.read+1, err)
			}
			meta, err := m.Metadata()
			if err != nil || int(meta.Sequence.Stream) > s.read+1 {
				return fmt.Errorf("the reader got %s before message %d (%w)", m.Data(), s.read+1, err)
			}
			s.read = max(s.read, int(meta.Sequence.Stream))
			if err := m.DoubleAck(ctx); err != nil {
				return err
			}
		}
		return nil
	})
	s.publish()
	s.awaitHealthy()
}

// lead returns nil if a node leads a group of replicas, and otherwise asks for a transfer.
func lead(ctx context.Context, js jetstream.JetStream, n *cluster.Node, group *jetstream.ClusterInfo, stepDown string) error {
	if group == nil || len(group.Replicas) == 0 || nodeOf(group.Leader) == n.Name {
		return nil
	}
	disk, err := queueserver.DiskID(queueDir(n), "")
	if err == nil {
		request := fmt.Appendf(nil, `{"placement": {"preferred": %q}}`, queueserver.ServerName(n.Name, disk))
		_, err = js.Conn().RequestWithContext(ctx, "$JS.API."+stepDown, request)
	}
	return errors.Join(fmt.Errorf("%s is not the leader yet", n.Name), err)
}

func (s *damageSite) start(nodes ...*cluster.Node) {
	s.t.Helper()
	for _, n := range nodes {
		s.must(n.Start())
	}
}

// awaitHealthy waits until every queue server runs, orders has all replicas, and no alert is unexpected.
func (s *damageSite) awaitHealthy() {
	s.t.Helper()
	await.Success(s.t, testcluster.Timeout, func() error {
		status, err := s.via.Status(s.t.Context())
		if err != nil {
			return err
		}
		for _, a := range status.Attention {
			if !slices.Contains(s.expected, a.Type) {
				return errors.New(a.Text)
			}
		}
		replicas := 0
		for _, n := range status.Nodes {
			if n.QueueServer == nil || n.QueueServer.State != "running" {
				return fmt.Errorf("the queue server of %s is not running", n.Name)
			}
			for _, q := range n.QueueServer.Queues {
				replicas = max(replicas, q.Replicas)
			}
		}
		if replicas != len(s.Nodes) {
			return fmt.Errorf("the queue has %d replicas", replicas)
		}
		return nil
	})
}

func awaitCaughtUp(t *testing.T, n *cluster.Node) {
	t.Helper()
	await.Success(t, testcluster.Timeout, func() error {
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, n.Console()+"readyz/replicas", nil)
		if err != nil {
			return err
		}
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if response.StatusCode != http.StatusOK {
			return fmt.Errorf("the replicas of %s are not ready: %s", n.Name, response.Status)
		}
		return nil
	})
}

func (s *damageSite) awaitAlert(typ, text string) {
	s.t.Helper()
	await.Success(s.t, testcluster.Timeout, func() error {
		status, err := s.via.Status(s.t.Context())
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(status.Attention, func(a api.Attention) bool { return a.Type == typ && strings.Contains(a.Text, text) }) {
			return fmt.Errorf("no alert %s with %q in %+v", typ, text, status.Attention)
		}
		return nil
	})
}

// forgetRepair deletes the store that a node has moved aside, and reports whether there was one.
func (s *damageSite) forgetRepair(n *cluster.Node) bool {
	aside := queueserver.Storage(queueDir(n)).Replaced()
	s.must(os.RemoveAll(aside))
	return aside != ""
}

// block returns a node's file with the messages of orders, once it has all of them.
func (s *damageSite) block(n *cluster.Node) (file string) {
	s.t.Helper()
	await.Success(s.t, testcluster.Timeout, func() error {
		blocks, _ := filepath.Glob(filepath.Join(queueserver.Storage(queueDir(n)).StreamDir("orders"), "msgs", "*.blk"))
		for _, file = range blocks {
			if data, _ := os.ReadFile(file); bytes.Contains(data, []byte("order-2")) {
				return nil
			}
		}
		return fmt.Errorf("%s has no messages", n.Name)
	})
	return file
}

// damage changes a file in place, at a text or else in the middle.
func (s *damageSite) damage(file, text string, change func([]byte, int) []byte) {
	s.t.Helper()
	data, err := os.ReadFile(file)
	s.must(err)
	at := len(data) / 2
	if text != "" {
		at = bytes.Index(data, []byte(text))
	}
	data = change(data, at)
	f, err := os.OpenFile(file, os.O_WRONLY, 0)
	s.must(err)
	_, err = f.Write(data)
	s.must(errors.Join(err, f.Truncate(int64(len(data))), f.Close()))
}

// varying matches the parts of a path that differ between files of one kind.
var varying = regexp.MustCompile(`-R3F-\w+|[.0-9]{2,}`)

// filesByKind returns the largest file of each kind in a node's store, unless it is empty.
func filesByKind(t *testing.T, n *cluster.Node) map[string]string {
	t.Helper()
	root := filepath.Join(queueDir(n), "jetstream")
	files, sizes := map[string]string{}, map[string]int64{}
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || strings.Contains(name, queuestore.DeadSuffix) {
			return err
		}
		info, err := e.Info()
		if kind := varying.ReplaceAllString(name, "*"); err == nil && info.Size() > sizes[kind] {
			files[kind], sizes[kind] = filepath.Join(root, name), info.Size()
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}
