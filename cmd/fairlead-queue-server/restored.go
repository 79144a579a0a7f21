package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/queue/queuedump"
	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
)

const (
	// slowestReplication, in bytes per second, limits the wait for a restored stream's replicas.
	slowestReplication = 256 << 10
	restoredInterval   = 50 * time.Millisecond
)

// awaitRestored waits for a stream's replicas and readers, which a cluster creates after it has
// confirmed the restore. A location that found no reader would start again at the oldest message.
func awaitRestored(ctx context.Context, js jetstream.JetStream, admin *nats.Conn, s queuedump.Stream) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute+time.Duration(s.State.Bytes/slowestReplication)*time.Second)
	defer cancel()
	for {
		err := checkRestored(ctx, js, admin, s)
		if err == nil || !pause.For(ctx, restoredInterval) {
			return err
		}
	}
}

func checkRestored(ctx context.Context, js jetstream.JetStream, admin *nats.Conn, s queuedump.Stream) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second+2*replicaTimeout)
	defer cancel()
	stream, err := js.Stream(ctx, s.Config.Name)
	if err != nil {
		return err
	}
	info := stream.CachedInfo()
	if err := queuestore.CheckLeader(info); err != nil {
		return err
	}
	if info.State.Msgs != s.State.Msgs {
		return fmt.Errorf("it has %d of %d messages", info.State.Msgs, s.State.Msgs)
	}
	behind := serversBehind(ctx, admin, info)
	if info.Cluster != nil && 2*len(behind) > len(info.Cluster.Replicas) {
		return errors.New("its replicas have not caught up")
	}
	for _, r := range s.Readers {
		consumer, err := stream.Consumer(ctx, r.Config.Durable)
		if err != nil {
			return fmt.Errorf("reader %s: %w", r.Config.Durable, err)
		}
		reader := consumer.CachedInfo()
		if reader.Delivered.Stream < min(r.Delivered, s.State.LastSeq) {
			return fmt.Errorf("reader %s has not reached its position", r.Config.Durable)
		}
		// A leader without the messages would postpone the unsettled ones, and deliver later ones first.
		if reader.Cluster != nil && slices.Contains(behind, reader.Cluster.Leader) {
			return fmt.Errorf("the leader of reader %s has not caught up", r.Config.Durable)
		}
	}
	return nil
}

// serversBehind returns the followers that lack some of a stream's messages. It asks each of them,
// because the leader calls a follower current if its request for the messages was lost.
func serversBehind(ctx context.Context, admin *nats.Conn, info *jetstream.StreamInfo) []string {
	if info.Cluster == nil {
		return nil
	}
	var behind []string
	others := newFollowers(admin)
	for _, r := range info.Cluster.Replicas {
		if !r.Current || !others.has(ctx, r.Name, info.Config.Name, info.State.LastSeq) {
			behind = append(behind, r.Name)
		}
	}
	return behind
}
