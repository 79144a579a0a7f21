package main

import (
	"context"
	"io"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/queue/queuedump"
	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
)

// A restore never delivers a message that the backup counts as settled.
func TestBackupListsTheOldestAndNewestUnacknowledgedMessages(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	js := connect(t, startServer(t, settingsOf(t, "a")))
	orders, err := queuestore.Ensure(ctx, js, "orders", 1)
	noError(t, err)
	noError(t, queuestore.EnsureAppReader(ctx, orders))
	consumer, err := orders.Consumer(ctx, queuestore.AppReader)
	noError(t, err)
	const newest = 4
	unacknowledged := []uint64{1, newest}
	for range newest {
		ack, err := js.Publish(ctx, "queue.orders", nil)
		noError(t, err)
		m, err := consumer.Next()
		noError(t, err)
		if !slices.Contains(unacknowledged, ack.Sequence) {
			noError(t, m.DoubleAck(ctx))
		}
	}

	exporter := queuedump.NewExporter(js, io.Discard)
	noError(t, exporter.CatchUp(ctx))
	var reader queuedump.Reader
	eventually(t, time.Minute, func() string {
		manifest, err := exporter.Cut(ctx)
		noError(t, err)
		i := slices.IndexFunc(manifest.Streams, func(s queuedump.Stream) bool { return len(s.Readers) > 0 })
		if i < 0 {
			return "the dump has no reader"
		}
		if reader = manifest.Streams[i].Readers[0]; reader.Rewound {
			return "the reader's pending messages are unknown"
		}
		return ""
	})
	if reader.Delivered != newest || !slices.Equal(reader.Pending, unacknowledged) {
		t.Errorf("got messages %v pending of the first %d, want %v of %d", reader.Pending, reader.Delivered, unacknowledged, newest)
	}
}
