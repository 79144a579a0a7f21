package natsstore

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

// pair is a cluster of two servers, each with a replica of the queue orders.
type pair struct {
	port int
	// maxBytes limits the queue, and thereby the size of its blocks.
	maxBytes int64
	dirs     [2]Dir
	servers  [2]*server.Server
	js       jetstream.JetStream
	stream   jetstream.Stream
}

func newPair(t *testing.T) *pair {
	t.Helper()
	port, release, err := freeport.Take(2)
	must(t, err)
	t.Cleanup(release)
	return &pair{port: port, dirs: [2]Dir{Dir(t.TempDir()), Dir(t.TempDir())}}
}

func (p *pair) start(t *testing.T) {
	t.Helper()
	for i, d := range p.dirs {
		p.servers[i], p.js = start(t, d, &server.Options{
			ServerName: fmt.Sprint(i), MaxPayload: 4 << 20, SyncAlways: true,
			Cluster: server.ClusterOpts{Name: "test", Host: "127.0.0.1", Port: p.port + i},
			Routes:  server.RoutesFromStr(fmt.Sprintf("nats://127.0.0.1:%d,nats://127.0.0.1:%d", p.port, p.port+1)),
		})
	}
	repeat(t, func(ctx context.Context) (err error) {
		config := jetstream.StreamConfig{Name: "orders", Replicas: 2, MaxBytes: p.maxBytes, Metadata: queueKind}
		p.stream, err = p.js.CreateStream(ctx, config)
		if err == nil && p.stream.CachedInfo().Cluster.Leader == "" {
			return fmt.Errorf("no leader in %+v", p.stream.CachedInfo().Cluster)
		}
		return err
	})
}

func (p *pair) leader(t *testing.T) Dir {
	t.Helper()
	info, err := p.stream.Info(t.Context())
	must(t, err)
	return p.dirs[info.Cluster.Leader[0]-'0']
}

func (p *pair) stop() {
	for _, s := range p.servers {
		stop(s)
	}
}

// repeat makes a request until it succeeds, because an election drops requests.
func repeat(t *testing.T, request func(context.Context) error) {
	t.Helper()
	await.Success(t, time.Minute, func() error {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		return request(ctx)
	})
}
