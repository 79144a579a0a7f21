package main

import (
	"cmp"
	"context"
	"math"
	"sync"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/queue/natsstore"
	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// purgeLag is the time that a purge gets to reach the queue's leader after it has moved a reader.
const purgeLag = 500 * time.Millisecond

// skipDetector finds readers that have passed a message without receiving it. NATS skips a message
// that it cannot read, and reports no error. Safe for concurrent use.
type skipDetector struct {
	ns *server.Server
	js jetstream.JetStream

	mu      sync.Mutex
	readers map[readerID]*readerProgress
	held    map[string]queueserver.Loss // the first recent skip in each queue

	foundMu sync.Mutex
	found   []queueserver.Loss // not yet reported
}

type readerID struct {
	queue, name string
	created     int64
}

type readerProgress struct {
	delivered server.SequenceInfo
	// servedHere is true if this server has ever led the reader, and so read messages for it.
	servedHere bool
	// atScan and atCleanScan are its positions when the current and the previous scan began.
	atScan, atCleanScan uint64
}

// check compares each reader of a local replica with its previous position.
func (d *skipDetector) check(ctx context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	account, err := d.ns.JszAccount(&server.JSzOptions{Account: server.DEFAULT_GLOBAL_ACCOUNT, Streams: true, Consumer: true, Config: true})
	if err != nil {
		return err
	}
	readers := map[readerID]*readerProgress{}
	for _, stream := range account.Streams {
		for _, c := range stream.Consumer {
			if !getsEveryMessage(stream.Config, c.Config) {
				continue
			}
			id := readerID{stream.Name, c.Name, c.Created.UnixNano()}
			r := cmp.Or(d.readers[id], &readerProgress{})
			readers[id] = r
			r.servedHere = r.servedHere || c.Cluster == nil || c.Cluster.Leader == d.ns.Name()
			if hasSkipped(r.delivered, c.Delivered, stream.State.FirstSeq) {
				if failed := d.confirmLocked(ctx, id, r.delivered, c.Delivered); failed != nil {
					err = failed
					continue // the next check starts from the same position
				}
			}
			r.delivered = c.Delivered
		}
	}
	d.readers = readers
	return err
}

func getsEveryMessage(stream *server.StreamConfig, c *server.ConsumerConfig) bool {
	if stream.Metadata[protocol.QueueKindKey] != protocol.QueueKind || c.Durable == "" {
		return false
	}
	unfiltered := c.FilterSubject == "" || c.FilterSubject == queuestore.SubjectPrefix+stream.Name
	return unfiltered && c.DeliverPolicy == server.DeliverAll
}

// hasSkipped reports whether a reader has passed more messages than it has received. Messages before
// first were purged. A queue has no other gaps.
func hasSkipped(from, to server.SequenceInfo, first uint64) bool {
	start := max(from.Stream+1, first)
	return to.Stream >= start && to.Consumer >= from.Consumer && to.Stream-start+1 > to.Consumer-from.Consumer
}

// confirmLocked records a skip, unless the queue's leader knows of a purge that explains it.
func (d *skipDetector) confirmLocked(ctx context.Context, id readerID, from, to server.SequenceInfo) error {
	ctx, cancel := context.WithTimeout(ctx, followerTimeout)
	defer cancel()
	pause.For(ctx, purgeLag)
	stream, err := d.js.Stream(ctx, id.queue)
	if err != nil {
		return err
	}
	if err := queuestore.CheckLeader(stream.CachedInfo()); err != nil {
		return err
	}
	first := stream.CachedInfo().State.FirstSeq
	if !hasSkipped(from, to, first) {
		return nil
	}
	d.recordLocked(id, max(from.Stream+1, first), to.Stream)
	return d.js.Conn().Publish(queuestore.VerifySubject(d.ns.Name()), []byte(id.queue))
}

func (d *skipDetector) recordLocked(id readerID, first, last uint64) {
	loss := queueserver.Loss{Queue: id.queue, Reader: id.name, First: first, Last: last, Detected: time.Now()}
	if held := d.held[id.queue]; first < held.First || time.Since(held.Detected) > queueserver.ResetReportedFor {
		d.held[id.queue] = loss
	}
	d.foundMu.Lock()
	defer d.foundMu.Unlock()
	d.found = append(d.found, loss)
}

// beginScan must be called before each periodic scan of a stream.
func (d *skipDetector) beginScan(queue string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for id, r := range d.readers {
		if id.queue == queue {
			r.atCleanScan, r.atScan = r.atScan, r.delivered.Stream
		}
	}
}

// blame records the readers that have passed a damaged message since it was last seen intact. check
// alone can miss them, because a redelivery counts as a received message.
func (d *skipDetector) blame(damage natsstore.Damage) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for id, r := range d.readers {
		first := max(damage.First, r.atCleanScan+1)
		last := min(cmp.Or(damage.Last, math.MaxUint64), r.delivered.Stream)
		if id.queue == damage.Stream() && r.servedHere && first <= last {
			d.recordLocked(id, first, last)
		}
	}
}

// firstHeld returns the first message of a queue that an operator may still need to fetch.
func (d *skipDetector) firstHeld(queue string) uint64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	if held := d.held[queue]; time.Since(held.Detected) < queueserver.ResetReportedFor {
		return held.First
	}
	return math.MaxUint64
}

// take returns each skip once.
func (d *skipDetector) take() (found []queueserver.Loss) {
	d.foundMu.Lock()
	defer d.foundMu.Unlock()
	found, d.found = d.found, nil
	return found
}
