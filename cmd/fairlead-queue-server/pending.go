package main

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/queue/natsstore"
	"github.com/fairlead-io/fairlead/internal/queue/queuedump"
)

// stateInterval is how often a reader's saved position is checked.
const stateInterval = 10 * time.Millisecond

// servePending answers each queuedump.PendingRequest about a reader with a replica on this server.
func servePending(conn *nats.Conn, store natsstore.Dir) error {
	_, err := conn.Subscribe(queuedump.PendingSubject, func(m *nats.Msg) {
		var r queuedump.PendingRequest
		if json.Unmarshal(m.Data, &r) != nil {
			return
		}
		if pending, ok := awaitPending(store, r); ok {
			reply, _ := json.Marshal(pending) // never fails
			_ = m.Respond(reply)              // the caller times out
		}
	})
	return err
}

func awaitPending(store natsstore.Dir, r queuedump.PendingRequest) (pending []uint64, ok bool) {
	if !store.HasConsumer(r.Stream, r.Reader) {
		return nil, false
	}
	ctx, cancel := context.WithTimeout(context.Background(), queuedump.PendingTimeout)
	defer cancel()
	for {
		pending, ok = readPending(store, r)
		if ok || !pause.For(ctx, stateInterval) {
			return pending, ok
		}
	}
}

// readPending returns false unless the saved position is at least as recent as the request.
func readPending(store natsstore.Dir, r queuedump.PendingRequest) (pending []uint64, ok bool) {
	reader, err := store.Consumer(r.Stream, r.Reader)
	if err != nil || reader.Delivered < r.Delivered {
		return nil, false
	}
	pending = slices.DeleteFunc(reader.Pending, func(sequence uint64) bool { return sequence > r.Delivered })
	return pending, len(pending) <= r.Count
}
