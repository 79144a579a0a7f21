package kept

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/nats-io/nats.go/jetstream"
	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// minBulk is the smallest backlog that is read through a consumer. Creating one can take seconds
	// after a failover, because the queue servers may place it on the failed node.
	minBulk = 500
	// A consumer sends at most bulkMessages and bulkBytes at a time.
	bulkMessages, bulkBytes = 2000, 2 << 20
	// A bulk read starts a new request after bulkSilence, and fails after maxBulkStalls without a result.
	bulkSilence, maxBulkStalls = time.Second, 10
	// bulkIdle is how long the queue servers keep an unused consumer.
	bulkIdle = 10 * time.Second
	// maxReadsInFlight limits the concurrent requests for single headers.
	maxReadsInFlight = 8
)

// stored reads the headers of all items. The leader's list of subjects decides which items exist, so a
// header that the bulk read has missed is requested separately.
func (r *record) stored(ctx context.Context, s *session, owner uint64) (map[string]*sharedItem, error) {
	subjects, err := subjectsBelow(ctx, s, itemSubjects(r.name), owner)
	if err != nil {
		return nil, err
	}
	var bulk map[string]*sharedItem
	if len(subjects) >= minBulk && owner != 0 {
		if bulk, err = r.readBulk(ctx, s, owner); err != nil && ctx.Err() == nil {
			r.cfg.Log.Warn("cannot load the stored messages in bulk; loading them one by one", "error", err)
		}
	}
	all := make([]*sharedItem, len(subjects))
	reads, readCtx := errgroup.WithContext(ctx)
	reads.SetLimit(maxReadsInFlight)
	for i, subject := range subjects {
		if all[i] = bulk[subject]; all[i] == nil {
			reads.Go(func() (err error) {
				all[i], err = r.readOne(readCtx, s, subject)
				return err
			})
		}
	}
	if err := reads.Wait(); err != nil {
		return nil, err
	}
	found := make(map[string]*sharedItem, len(all))
	for _, item := range all {
		if item != nil {
			found[item.Item.Item.GetKey()] = item
		}
	}
	return found, nil
}

// readOne returns nil for a damaged header.
func (r *record) readOne(ctx context.Context, s *session, subject string) (*sharedItem, error) {
	m, err := lastOf(ctx, s, subject)
	if err != nil {
		return nil, err
	}
	h, err := decodeMetadata(subject, m.Data)
	if err != nil {
		r.cfg.Log.Error("kept content on the queue servers is damaged: the item is in doubt", "error", err)
		return nil, nil
	}
	return newSharedItem(h, m.Sequence)
}

// readBulk returns the intact headers by subject. It reads up to this owner's message, which follows
// all headers, so a replica that is behind cannot pass off an outdated one.
func (r *record) readBulk(ctx context.Context, s *session, owner uint64) (map[string]*sharedItem, error) {
	consumer, err := r.createConsumer(ctx, s)
	if err != nil {
		return nil, err
	}
	found := map[string]*sharedItem{}
	for stalls := 0; ; {
		before := len(found)
		err := pull(ctx, consumer, owner, found)
		if err == nil {
			return found, nil
		}
		if len(found) == before {
			stalls++
		}
		if stalls == maxBulkStalls || ctx.Err() != nil {
			return nil, err
		}
	}
}

// pull adds a consumer's headers to found until it reaches the given sequence. It fails after a short
// silence, because the client library would take much longer to repeat a lost request.
func pull(ctx context.Context, consumer jetstream.Consumer, until uint64, found map[string]*sharedItem) error {
	messages, err := consumer.Messages(jetstream.PullMaxMessagesWithBytesLimit(bulkMessages, bulkBytes))
	if err != nil {
		return err
	}
	defer messages.Stop()
	defer context.AfterFunc(ctx, messages.Stop)()
	for {
		m, err := messages.Next(jetstream.NextMaxWait(bulkSilence))
		if err != nil {
			return err
		}
		meta, err := m.Metadata()
		if err != nil || meta.Sequence.Stream >= until {
			return err
		}
		if h, err := decodeMetadata(m.Subject(), m.Data()); err == nil {
			found[m.Subject()], _ = newSharedItem(h, meta.Sequence.Stream) // readOne reports the errors
		}
	}
}

// createConsumer returns a temporary consumer of the record's headers and its owner message.
func (r *record) createConsumer(ctx context.Context, s *session) (consumer jetstream.Consumer, err error) {
	cfg := jetstream.ConsumerConfig{
		FilterSubjects: []string{itemSubjects(r.name) + ".>", ownerSubject(r.name)},
		AckPolicy:      jetstream.AckNonePolicy, Replicas: 1, MemoryStorage: true, InactiveThreshold: bulkIdle,
	}
	unavailable := retry(ctx, func(ctx context.Context) error {
		consumer, err = s.stream.CreateConsumer(ctx, cfg)
		if refused, ok := errors.AsType[*jetstream.APIError](err); ok && refused.Code == http.StatusBadRequest {
			return nil // another attempt would be refused too
		}
		return err
	})
	return consumer, cmp.Or(unavailable, err)
}

func newSharedItem(h *header, sequence uint64) (*sharedItem, error) {
	item := &adapterpb.Item{}
	if err := proto.Unmarshal(h.Item, item); err != nil {
		return nil, fmt.Errorf("kept content: message %s: %w", h.Message, err)
	}
	return &sharedItem{Item: Item{h.Message, item, h.At, h.Known, h.Direct}, sequence: sequence, pieces: h.Pieces, size: h.size()}, nil
}
