package integration

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func repo(t testing.TB) string {
	t.Helper()
	dir, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// seed returns the test's random source. It logs the seed, and FAIRLEAD_SEED overrides it.
func seed(t testing.TB) *rand.Rand {
	t.Helper()
	s := uint64(time.Now().UnixNano())
	if given := os.Getenv("FAIRLEAD_SEED"); given != "" {
		var err error
		if s, err = strconv.ParseUint(given, 10, 64); err != nil {
			t.Fatalf("FAIRLEAD_SEED: %v", err)
		}
	}
	t.Logf("FAIRLEAD_SEED=%d repeats this run's choices", s)
	return rand.New(rand.NewPCG(s, 0))
}

// startCluster starts nodes from the built binaries.
func startCluster(t testing.TB, nodes int, options ...func(*cluster.Config)) *cluster.Cluster {
	t.Helper()
	bin := filepath.Join(repo(t), "bin")
	if _, err := os.Stat(filepath.Join(bin, "fairlead")); err != nil {
		t.Fatal("bin/fairlead is missing: run `make` first (`make test` does)")
	}
	dir, err := os.MkdirTemp("", "fl-it-") // short, because of the sockets
	if err != nil {
		t.Fatal(err)
	}
	cfg := cluster.Config{
		Binary: filepath.Join(bin, "fairlead"), Adapters: filepath.Join(bin, "adapters"), Dir: dir, Nodes: nodes,
	}
	for _, o := range options {
		o(&cfg)
	}
	c, err := cluster.Start(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = c.Close()
		if t.Failed() {
			t.Logf("the nodes' logs are in %s", dir)
			for _, n := range c.Nodes {
				tail(t, n.LogFile(), 60)
			}
			return
		}
		os.RemoveAll(dir)
	})
	if cfg.Join {
		awaitVoters(t, c)
	}
	return c
}

// awaitVoters waits until the nodes that have joined vote, so that the cluster survives a failure.
func awaitVoters(t testing.TB, c *cluster.Cluster) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if _, err := c.WaitStatus(ctx, "every node votes", func(s *api.Status) bool { return len(s.Cluster.Voters) == len(c.Nodes) }); err != nil {
		t.Fatal(err)
	}
}

// asDocumented sets the nodes up with `cluster init` and `cluster join`.
func asDocumented(cfg *cluster.Config) { cfg.Join = true }

func tail(t testing.TB, file string, lines int) {
	data, err := os.ReadFile(file)
	if err != nil {
		return
	}
	all := strings.Split(strings.TrimSpace(string(data)), "\n")
	t.Logf("--- %s\n%s", file, strings.Join(all[max(0, len(all)-lines):], "\n"))
}

// server is one real server.
type server struct{ *servers.Server }

func startServer(t testing.TB, name string, settings ...string) *server {
	t.Helper()
	return &server{servers.Start(t, name, settings...)}
}

func (s *server) addr() string { return s.Address(0) }

// put atomically creates a file in a server's directory, owned by the session user.
func (s *server) put(t testing.TB, folder, name string, content []byte) {
	t.Helper()
	staged := filepath.Join(s.Dir, "staged")
	if err := os.WriteFile(staged, content, 0o644); err != nil {
		t.Error(err)
		return
	}
	if os.Getuid() == 0 {
		if err := os.Chown(staged, servers.SessionUID, servers.SessionUID); err != nil {
			t.Error(err)
			return
		}
	}
	if err := os.Rename(staged, filepath.Join(s.Data, folder, name)); err != nil {
		t.Error(err)
	}
}

// folder creates a directory in the server's data that sessions can write to.
func (s *server) folder(t testing.TB, name string) string {
	t.Helper()
	dir := filepath.Join(s.Data, name)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if os.Getuid() == 0 {
		if err := os.Chown(dir, servers.SessionUID, servers.SessionUID); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// drained waits until nothing is left in a folder of the server.
func (s *server) drained(t testing.TB, folder string, within time.Duration) {
	t.Helper()
	eventually(t, within, func() string {
		left, err := os.ReadDir(filepath.Join(s.Data, folder))
		if err != nil {
			return err.Error()
		}
		if len(left) > 0 {
			return fmt.Sprintf("%d items are still in %s, such as %q", len(left), folder, left[0].Name())
		}
		return ""
	})
}

// eventually waits until missing returns nothing.
func eventually(t testing.TB, within time.Duration, missing func() string) {
	t.Helper()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for end := time.Now().Add(within); ; <-tick.C {
		what := missing()
		if what == "" {
			return
		}
		if time.Now().After(end) {
			t.Fatalf("after %v: %s", within, what)
		}
	}
}

// broker is a real NATS server with one stream.
type broker struct {
	*server
	js     jetstream.JetStream
	stream jetstream.Stream
}

func startBroker(t testing.TB) *broker {
	t.Helper()
	b := &broker{server: startServer(t, "nats", "EXTRA=max_payload: 16MB")}
	nc, err := nats.Connect("nats://"+b.addr(), nats.UserInfo("tester", "secret"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(nc.Close)
	if b.js, err = jetstream.New(nc); err != nil {
		t.Fatal(err)
	}
	b.stream, err = b.js.CreateStream(t.Context(), jetstream.StreamConfig{Name: "OUT", Subjects: []string{"out.>"}})
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func (b *broker) port(subject string) string {
	return fmt.Sprintf("{broker: %q, user: tester, password: secret, stream: OUT, subject: %s}", "nats://"+b.addr(), subject)
}

// count is how many messages the stream holds.
func (b *broker) count(t testing.TB) int {
	t.Helper()
	info, err := b.stream.Info(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return int(info.State.Msgs)
}

// hashes reads the whole stream.
func (b *broker) hashes(t testing.TB) []string {
	t.Helper()
	n := b.count(t)
	consumer, err := b.stream.OrderedConsumer(t.Context(), jetstream.OrderedConsumerConfig{})
	if err != nil {
		t.Fatal(err)
	}
	var hashes []string
	for range n {
		m, err := consumer.Next(jetstream.FetchMaxWait(10 * time.Second))
		if err != nil {
			t.Fatalf("after %d of %d messages: %v", len(hashes), n, err)
		}
		hashes = append(hashes, cluster.Hash(m.Data()))
	}
	return hashes
}

func (b *broker) waitFor(t testing.TB, n int, within time.Duration) {
	t.Helper()
	eventually(t, within, func() string {
		if have := b.count(t); have < n {
			return fmt.Sprintf("%d of %d messages arrived", have, n)
		}
		return ""
	})
}

func deploy(t testing.TB, c *cluster.Cluster, source string, hosts ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 40*time.Second)
	defer cancel()
	if err := c.Deploy(ctx, "test.yaml", source); err != nil {
		t.Fatal(err)
	}
	if _, err := c.WaitStatus(ctx, "the hosts run", cluster.Running(hosts...)); err != nil {
		t.Fatal(err)
	}
}

func owner(t testing.TB, c *cluster.Cluster, host, not string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 40*time.Second)
	defer cancel()
	s, err := c.WaitStatus(ctx, host+" runs on a node other than "+strconv.Quote(not), cluster.OwnedBy(host, not))
	if err != nil {
		t.Fatal(err)
	}
	return cluster.Owner(s, host)
}

// through calls do on each node in turn until one succeeds.
func through(ctx context.Context, c *cluster.Cluster, do func(context.Context, *api.Client) error) (err error) {
	for _, n := range c.Nodes {
		var client *api.Client
		if client, err = n.Client(); err != nil {
			continue
		}
		err = do(ctx, client)
		client.Close()
		if err == nil {
			return nil
		}
	}
	return err
}

func verify(t testing.TB, in []cluster.Item, out []string) {
	t.Helper()
	v := cluster.Judge(in, out)
	t.Log(v)
	if !v.OK() {
		t.Errorf("%v\n%s", v, strings.Join(v.Problems, "\n"))
	}
}

// verifyDirectory checks that the directory contains each item exactly once.
func verifyDirectory(t testing.TB, in []cluster.Item, dir string) {
	t.Helper()
	var hashes []string
	for _, name := range finalNames(t, dir) {
		data, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		hashes = append(hashes, cluster.Hash(data))
	}
	verify(t, in, hashes)
}

// setPartnerPort starts or stops the send port "partner".
func setPartnerPort(t *testing.T, c *cluster.Cluster, order string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := through(ctx, c, func(ctx context.Context, client *api.Client) error {
		_, err := client.SetPort(ctx, "partner", order)
		return err
	}); err != nil {
		t.Fatal(err)
	}
}
