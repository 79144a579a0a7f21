package main

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

func TestWantedReplicas(t *testing.T) {
	for _, row := range []struct{ current, online, total, want int }{
		{1, 0, 1, 1}, {1, 2, 3, 1}, {1, 3, 3, 3}, {3, 2, 3, 3}, {3, 4, 4, 3}, {3, 4, 5, 3},
		{1, 5, 5, 5}, {3, 7, 7, 5}, {5, 3, 5, 5}, {5, 3, 4, 5}, {5, 4, 4, 3}, {5, 3, 3, 3},
	} {
		if got := wantedReplicas(row.current, row.online, row.total); got != row.want {
			t.Errorf("%+v: got %d", row, got)
		}
	}
}

// currentServers returns the servers whose replicas are up to date, the leader first.
func currentServers(c *jetstream.ClusterInfo) []string {
	if c == nil || c.Leader == "" { // a server that is still creating its replica answers without these
		return nil
	}
	names := []string{c.Leader}
	for _, r := range c.Replicas {
		if r.Current && !r.Offline {
			names = append(names, r.Name)
		}
	}
	return names
}

// awaitReplicas waits until a queue and its reader have the given number of current replicas, and
// returns the queue's servers.
func awaitReplicas(t *testing.T, js jetstream.JetStream, queue string, replicas int) (names []string) {
	t.Helper()
	eventually(t, time.Minute, func() string {
		stream, err := js.Stream(t.Context(), queue)
		if err != nil {
			return err.Error()
		}
		reader, err := stream.Consumer(t.Context(), queuestore.AppReader)
		if err != nil {
			return err.Error()
		}
		info := stream.CachedInfo()
		names = currentServers(info.Cluster)
		readers := currentServers(reader.CachedInfo().Cluster)
		if info.Config.Replicas != replicas || len(names) != replicas || len(readers) != replicas {
			return fmt.Sprintf("the queue has %d replicas on %v, and its reader is on %v, want %d", info.Config.Replicas, names, readers, replicas)
		}
		return ""
	})
	return names
}

func TestQueueSurvivesTwoOfFiveServersAndTheirRemoval(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: starts five servers")
	}
	t.Parallel()
	var servers []*queues
	for _, s := range three(t, "a", "b", "c", "d", "e") {
		servers = append(servers, startServer(t, s))
	}
	ready(t, servers...)
	js := connect(t, servers[0])
	stream := makeQueue(t, js, "orders", 3)
	// succeed repeats a request, which gets no answer during an election.
	succeed := func(request func(context.Context) error) {
		t.Helper()
		eventually(t, time.Minute, func() string {
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
			defer cancel()
			if err := request(ctx); err != nil {
				return err.Error()
			}
			return ""
		})
	}
	publish := func(id string) {
		t.Helper()
		succeed(func(ctx context.Context) error {
			_, err := js.Publish(ctx, "orders", []byte(id), jetstream.WithMsgID(id))
			return err
		})
	}
	wantPending := func(want uint64) {
		t.Helper()
		succeed(func(ctx context.Context) error {
			reader, err := js.Consumer(ctx, "orders", queuestore.AppReader)
			if err != nil {
				return err
			}
			info := reader.CachedInfo()
			if on := currentServers(info.Cluster); len(on) == 0 || info.NumPending != want {
				return fmt.Errorf("the reader is on %v, and has %d of %d messages", on, info.NumPending, want)
			}
			return nil
		})
	}
	succeed(func(ctx context.Context) error { return queuestore.EnsureAppReader(ctx, stream) })
	publish("first")

	failed := awaitReplicas(t, js, "orders", 5)[:2]
	var members []string
	servers = slices.DeleteFunc(servers, func(q *queues) bool {
		if slices.Contains(failed, q.settings.Name) {
			q.close()
			return true
		}
		members = append(members, q.settings.Name)
		return false
	})
	js = connect(t, servers[0])
	publish("second")
	wantPending(2)

	for _, name := range failed {
		eventually(t, time.Minute, func() string {
			for _, q := range servers {
				others := otherServers(q.ns)
				if others == nil {
					continue
				}
				if !slices.ContainsFunc(others, func(p *server.PeerInfo) bool { return p.Peer == queueserver.PeerID(name) }) {
					return ""
				}
				q.janitor.setMembers(members)
				_ = q.janitor.removeDeparted(t.Context())
			}
			return name + " is still a member"
		})
	}
	awaitReplicas(t, js, "orders", 3)
	publish("third")
	wantPending(3)
}
