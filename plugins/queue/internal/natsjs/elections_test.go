package natsjs

import (
	"context"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/sdk"
)

// leaderless describes each stream as the last of its three replicas would.
type leaderless struct{ jetstream.JetStream }

func (l leaderless) Stream(ctx context.Context, name string) (jetstream.Stream, error) {
	stream, err := l.JetStream.Stream(ctx, name)
	if err != nil {
		return nil, err
	}
	stream.CachedInfo().Config.Replicas = 3
	stream.CachedInfo().Cluster = &jetstream.ClusterInfo{}
	return stream, nil
}

func TestStreamWithoutLeaderIsAnOutage(t *testing.T) {
	b := newServer(t, jetstream.LimitsPolicy).broker(t)
	c, err := b.link.connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	c.js = leaderless{c.js}
	if err := (&sender{b: b, c: c}).Ping(t.Context()); err == nil {
		t.Error("Ping succeeded, so an unconfirmed message would lose an attempt")
	}
	if arrival, _, err := b.Find(t.Context(), "order-1", time.Now()); !sdk.IsDisconnected(err) {
		t.Errorf("Find returned %v, %v, want a Disconnected error", arrival, err)
	}
}
