package queuestore

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

const (
	// DeletionsStream is an empty stream whose metadata lists the queues that operators have deleted.
	// Nodes need the list to tell a deletion from a loss. It is not stored as messages, because
	// full servers accept none.
	DeletionsStream = "deleted~queues"

	deletionPrefix = "deleted."
	maxDeletions   = 500
)

// Deletions returns the creation time of each deleted stream, from the metadata of DeletionsStream.
func Deletions(metadata map[string]string) map[string]time.Time {
	all := map[string]time.Time{}
	for key, value := range metadata {
		name, ours := strings.CutPrefix(key, deletionPrefix)
		if created, err := time.Parse(time.RFC3339Nano, value); ours && err == nil {
			all[name] = created
		}
	}
	return all
}

// Delete records the deletion of a queue and its dead letters, and then deletes both.
func Delete(ctx context.Context, js jetstream.JetStream, queue *jetstream.StreamInfo) error {
	streams := []*jetstream.StreamInfo{queue}
	switch dead, err := js.Stream(ctx, queue.Config.Name+DeadSuffix); {
	case err == nil:
		streams = []*jetstream.StreamInfo{dead.CachedInfo(), queue} // the queue last, so that a retry finds it
	case !errors.Is(err, jetstream.ErrStreamNotFound):
		return err
	}
	if err := recordDeletions(ctx, js, streams, queue.Config.Replicas); err != nil {
		return fmt.Errorf("record the deletion: %w", err)
	}
	for _, s := range streams {
		if err := js.DeleteStream(ctx, s.Config.Name); err != nil {
			return err
		}
	}
	return nil
}

func recordDeletions(ctx context.Context, js jetstream.JetStream, streams []*jetstream.StreamInfo, replicas int) error {
	record, err := create(ctx, js, jetstream.StreamConfig{Name: DeletionsStream, Replicas: replicas})
	if err != nil {
		return err
	}
	cfg := record.CachedInfo().Config
	all := Deletions(cfg.Metadata)
	for name := range all {
		if len(all) > maxDeletions {
			delete(all, name)
		}
	}
	for _, s := range streams {
		all[s.Config.Name] = s.Created
	}
	cfg.Metadata = map[string]string{}
	for name, created := range all {
		cfg.Metadata[deletionPrefix+name] = created.Format(time.RFC3339Nano)
	}
	_, err = js.UpdateStream(ctx, cfg)
	return err
}
