//go:build linux

package queues

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"testing"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/testkit/disks"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// A stream that deletes by subject, as kept content does, replaces its last block whenever it becomes empty.
func TestEmptiedStreamSurvivesAPowerCutOfAllNodes(t *testing.T) {
	disks.Require(t)
	t.Parallel()
	for _, kind := range disks.Kinds {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			dir := testcluster.TempDir(t)
			var all []*disks.Disk
			for _, node := range []string{"node-a", "node-b", "node-c"} {
				all = append(all, disks.New(t, kind, filepath.Join(dir, node, "data")))
			}
			c := testcluster.Start(t, 3, testcluster.InDir(dir), testcluster.QueueServers, testcluster.Adapters(t, "file"))
			c.AwaitQueueServers(t)
			retryAt(t, c.Nodes[0], func(ctx context.Context, js jetstream.JetStream) error {
				_, err := js.CreateStream(ctx, jetstream.StreamConfig{Name: "items", Subjects: []string{"items.*"}, Replicas: 3})
				return err
			})
			retryAt(t, c.Nodes[0], putItem("old", 1))
			for _, n := range c.Nodes { // a server that stops takes a snapshot
				c.Restart(t, n)
				awaitCaughtUp(t, n)
			}
			retryAt(t, c.Nodes[0], func(ctx context.Context, js jetstream.JetStream) error {
				stream, err := js.Stream(ctx, "items")
				if err != nil {
					return err
				}
				return stream.Purge(ctx, jetstream.WithPurgeSubject("items.old"))
			})
			retryAt(t, c.Nodes[0], putItem("confirmed", 2))

			for _, n := range c.Nodes {
				if err := n.Kill(); err != nil {
					t.Fatal(err)
				}
			}
			for i, n := range c.Nodes {
				if err := errors.Join(all[i].PowerCycle(), n.Start()); err != nil {
					t.Fatal(err)
				}
			}
			retryAt(t, c.Nodes[0], putItem("new", 3))
			for _, n := range c.Nodes {
				awaitCaughtUp(t, n)
			}
			for _, n := range c.Nodes { // each stop moves the leadership, if that node has it
				c.Stop(t, n)
				for _, other := range c.Nodes {
					if other != n {
						retryAt(t, other, hasItems("confirmed", "new"))
					}
				}
				c.Restart(t, n)
				awaitCaughtUp(t, n)
			}
		})
	}
}

func putItem(name string, sequence uint64) func(context.Context, jetstream.JetStream) error {
	return func(ctx context.Context, js jetstream.JetStream) error {
		ack, err := js.Publish(ctx, "items."+name, []byte(name), jetstream.WithMsgID(name))
		if err == nil && ack.Sequence != sequence {
			return fmt.Errorf("item %s has the number %d, want %d", name, ack.Sequence, sequence)
		}
		return err
	}
}

func hasItems(names ...string) func(context.Context, jetstream.JetStream) error {
	return func(ctx context.Context, js jetstream.JetStream) error {
		stream, err := js.Stream(ctx, "items")
		if err != nil {
			return err
		}
		if state := stream.CachedInfo().State; state.Msgs != uint64(len(names)) {
			return fmt.Errorf("the stream has %+v, want %q", state, names)
		}
		for _, name := range names {
			if _, err := stream.GetLastMsgForSubject(ctx, "items."+name); err != nil {
				return fmt.Errorf("item %s: %w", name, err)
			}
		}
		return nil
	}
}
