package main

import (
	"slices"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

func TestFollowerThatKeepsUpIsNotMissing(t *testing.T) {
	old := time.Now().Add(-time.Hour)
	upTo := func(last uint64) []server.StreamDetail {
		return []server.StreamDetail{{Name: "orders", State: server.StreamState{LastSeq: last}}}
	}
	f := &followers{streams: map[string][]server.StreamDetail{"busy": upTo(99), "stuck": upTo(49), "silent": nil}}
	replicas := []*jetstream.PeerInfo{{Name: "busy"}, {Name: "current", Current: true}, {Name: "offline", Offline: true}, {Name: "silent"}, {Name: "stuck"}}
	for name, tt := range map[string]struct {
		created  time.Time
		previous queueserver.Position
		want     []string
	}{
		"under load":       {old, queueserver.Position{Last: 50, Created: old}, []string{"offline", "silent", "stuck"}},
		"no earlier sweep": {old, queueserver.Position{}, []string{"busy", "offline", "silent", "stuck"}},
		"new queue":        {time.Now(), queueserver.Position{}, []string{"offline"}},
	} {
		info := &jetstream.StreamInfo{
			Config: jetstream.StreamConfig{Name: "orders"}, Created: tt.created,
			State: jetstream.StreamState{LastSeq: 100}, Cluster: &jetstream.ClusterInfo{Replicas: replicas},
		}
		if got := f.missing(t.Context(), info, tt.previous); !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}
