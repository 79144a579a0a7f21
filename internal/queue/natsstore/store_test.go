package natsstore

import (
	"context"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/released"
)

// reviewedVersion is the version of the library whose source was compared with this package.
const reviewedVersion = "v2.15.4"

func TestLibraryVersionWasReviewed(t *testing.T) {
	got := released.Run(t, "", "go", "list", "-m", "-f", "{{.Version}}{{with .Replace}} => {{.}}{{end}}", "github.com/nats-io/nats-server/v2")
	if got = strings.TrimSpace(got); got != reviewedVersion {
		t.Errorf("NATS has changed from %s to %s. Compare each item in doc.go with its source, and use its public API where that now serves. "+
			"Run all tests of this package and of cmd/fairlead-queue-server, and then update reviewedVersion.", reviewedVersion, got)
	}
}

func TestElectionTimingIsLinked(t *testing.T) {
	if !hasDefaultTiming() {
		t.Errorf("NATS has changed its Raft timing (%v, %v, %v); review elections.go", natsHeartbeat, natsMinElection, natsMaxElection)
	}
	if natsRejoinDelay != 5*time.Minute {
		t.Errorf("NATS has changed its delay for removed servers (%v); review elections.go", natsRejoinDelay)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// start runs a server on a directory.
func start(t *testing.T, d Dir, o *server.Options) (*server.Server, jetstream.JetStream) {
	t.Helper()
	o.Host, o.Port = "127.0.0.1", server.RANDOM_PORT
	o.JetStream, o.StoreDir = true, string(d)
	o.NoSigs = true
	s, err := server.NewServer(o)
	must(t, err)
	s.Start()
	t.Cleanup(s.Shutdown)
	conn, err := nats.Connect("", nats.InProcessServer(s), nats.Timeout(await.Limit))
	must(t, err)
	t.Cleanup(conn.Close)
	js, err := jetstream.New(conn, jetstream.WithDefaultTimeout(await.Limit))
	must(t, err)
	return s, js
}

// openAlone opens the stream orders as a recovery does.
func openAlone(t *testing.T, d Dir) jetstream.Stream {
	t.Helper()
	must(t, d.MakeStandalone("orders"))
	_, js := start(t, d, &server.Options{})
	stream, err := js.Stream(t.Context(), "orders")
	must(t, err)
	return stream
}

func TestStoredQueuesOfEveryRelease(t *testing.T) {
	t.Parallel()
	for _, r := range released.All[1:] { // the first had no embedded queues
		t.Run(r.Version, func(t *testing.T) {
			root := t.TempDir()
			released.Run(t, "", "tar", "-xzf", "../../../integration/upgrade/testdata/stored/"+r.Version+".tar.gz", "--strip-components=1", "-C", root)
			d := Dir(filepath.Join(root, "data", "queue"))
			if !d.WasUsed() || d.WasClustered() {
				t.Errorf("got used %t and clustered %t, want a standalone store", d.WasUsed(), d.WasClustered())
			}
			if names, err := d.Streams(); !slices.Contains(names, "orders") {
				t.Errorf("got the streams %v, %v, want orders among them", names, err)
			}
			if damage := check(t, d); len(damage) > 0 {
				t.Errorf("got the damage %+v", damage)
			}
			stored, err := d.Consumer("orders", "fairlead")
			must(t, err)
			consumer, err := openAlone(t, d).Consumer(t.Context(), "fairlead")
			must(t, err)
			info := consumer.CachedInfo()
			if info.NumPending != 5 || stored.Delivered != info.Delivered.Stream || len(stored.Pending) > 0 {
				t.Fatalf("the file has %+v and the server %+v, want 5 waiting messages", stored, info)
			}

			for _, acknowledge := range []bool{true, false, true, false} {
				m, err := consumer.Next()
				must(t, err)
				if acknowledge {
					must(t, m.DoubleAck(t.Context()))
				}
			}
			want := Consumer{Delivered: stored.Delivered + 4, Pending: []uint64{stored.Delivered + 2, stored.Delivered + 4}}
			await.Success(t, await.Limit, func() error {
				if got, err := d.Consumer("orders", "fairlead"); err != nil || !reflect.DeepEqual(got, want) {
					return fmt.Errorf("got %+v, %v, want %+v", got, err, want)
				}
				return nil
			})
		})
	}
}

func TestReplicaOpensWithoutItsCluster(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: waits for elections")
	}
	t.Parallel()
	port, release, err := freeport.Take(2)
	must(t, err)
	t.Cleanup(release)
	dirs := map[string]Dir{}
	var servers []*server.Server
	var clients []jetstream.JetStream
	for i, name := range []string{"a", "b"} {
		dirs[name] = Dir(t.TempDir())
		s, js := start(t, dirs[name], &server.Options{
			ServerName: name,
			Cluster:    server.ClusterOpts{Name: "test", Host: "127.0.0.1", Port: port + i},
			Routes:     server.RoutesFromStr(fmt.Sprintf("nats://127.0.0.1:%d,nats://127.0.0.1:%d", port, port+1)),
		})
		servers = append(servers, s)
		clients = append(clients, js)
	}
	var stream jetstream.Stream
	await.Success(t, time.Minute, func() (err error) {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second) // an election drops requests
		defer cancel()
		stream, err = clients[0].CreateStream(ctx, jetstream.StreamConfig{Name: "orders", Replicas: 2})
		return err
	})
	_, err = clients[0].Publish(t.Context(), "orders", nil)
	must(t, err)
	info, err := stream.Info(t.Context())
	must(t, err)
	for _, s := range servers {
		s.Shutdown()
	}

	d := dirs[info.Cluster.Leader]
	want := slices.Sorted(slices.Values([]string{PeerID("a"), PeerID("b")}))
	if got := slices.Sorted(slices.Values(d.Peers())); !slices.Equal(got, want) {
		t.Errorf("got the peers %v, want %v", got, want)
	}
	if got := openAlone(t, d).CachedInfo().State.Msgs; got != 1 {
		t.Errorf("the replica has %d messages, want 1", got)
	}
}

// A position that is cut short would count pending messages as acknowledged.
func TestTruncatedConsumerIsRefused(t *testing.T) {
	whole := append([]byte(consumerHeader), 1, 1, 3, 3, 1, 0, 2, 2, 0)
	for n := range len(whole) + 1 {
		if got, err := decodeConsumer(whole[:n]); (err == nil) != (n == len(whole)) {
			t.Errorf("%d of %d bytes: got %+v, %v", n, len(whole), got, err)
		}
	}
}
