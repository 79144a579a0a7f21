package integration

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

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
	await.Success(t, within, func() error {
		left, err := os.ReadDir(filepath.Join(s.Data, folder))
		if err != nil {
			return err
		}
		if len(left) > 0 {
			return fmt.Errorf("%d items are still in %s, such as %q", len(left), folder, left[0].Name())
		}
		return nil
	})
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
	await.Success(t, within, func() error {
		if have := b.count(t); have < n {
			return fmt.Errorf("%d of %d messages arrived", have, n)
		}
		return nil
	})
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
func setPartnerPort(t *testing.T, c *testcluster.Cluster, order string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := c.CallAny(ctx, func(ctx context.Context, client *api.Client) error {
		_, err := client.SetPort(ctx, "partner", order)
		return err
	}); err != nil {
		t.Fatal(err)
	}
}

// status retries, because a busy machine can exceed the timeout of a single query.
func status(t *testing.T, c *testcluster.Cluster) *api.Status {
	t.Helper()
	return c.AwaitStatus(t, "a node answers", func(*api.Status) bool { return true })
}
