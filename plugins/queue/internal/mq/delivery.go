package mq

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync/atomic"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/contract/oncekey"
	"github.com/fairlead-io/fairlead/sdk"
)

// delivery is a message in flight.
type delivery struct {
	ses  *session
	m    *Message
	item sdk.Item
	// content is m as the runtime gets it.
	content *Message
	// formerKey is the key that earlier versions gave the message, if it differs.
	formerKey string
	// up is canceled once the broker may redeliver the message.
	up context.Context
	// offered is nil unless the next message waits for this one's offer.
	offered func()
	// settling is set once the runtime has given its verdict.
	settling atomic.Bool
	// settled is set once the message needs no further offer.
	settled atomic.Bool
	// deadLettered is set once the dead-letter queue has the message. Only settle uses it.
	deadLettered bool
}

func (ses *session) delivery(m *Message) *delivery {
	key, formerKey := ses.s.key(m)
	if oncekey.Is(key) {
		ses.s.env.Note("messages have no message ID, so a redelivery after a failure can be a duplicate; have the sender set message-id, or set message_id_header to a header that identifies each message")
	}
	up := ses.up
	if m.Held != nil {
		up = m.Held
	}
	content := ses.s.decoded(m)
	return &delivery{ses: ses, m: m, content: content, item: itemOf(key, content), formerKey: formerKey, up: up}
}

func itemOf(key string, m *Message) sdk.Item {
	item := sdk.Item{Key: cmp.Or(m.Key, key), Context: m.Context, Size: int64(len(m.Body)), SizeIs: sdk.Exact}
	if item.Context == nil {
		item.Context = decode(m)
	}
	maps.Copy(item.Context, m.Properties)
	addTrace(item.Context)
	noteBody(item.Context, m)
	item.Record = recordOf(m, item.Context)
	item.Dropped = m.dropped
	item.Arrived = m.Arrived
	item.Rewound = m.Rewound
	item.StableID = m.StableID
	item.Restored = m.Restored
	if m.Unfit != nil {
		item.Size, item.SizeIs = -1, sdk.Estimated
	}
	return item
}

func (m *Message) partName() string { return cmp.Or(m.PartName, Text(m.Headers[headerPartName])) }

// open returns the content of a message.
func (m *Message) open(context.Context) (*sdk.Content, error) {
	if m.Unfit != nil {
		return nil, sdk.Permanent(m.Unfit)
	}
	part := sdk.Part{Name: m.partName(), ContentType: validUTF8(m.ContentType), Reader: bytes.NewReader(m.Body)}
	return &sdk.Content{
		Parts: func(yield func(sdk.Part, error) bool) { yield(part, nil) },
		Close: func() error { return nil },
	}, nil
}

// run passes the message to the runtime, and retries until it is settled, the connection is lost
// or ctx is done. It does not requeue the message between attempts, because brokers drop a
// message that reaches their delivery limit.
func (d *delivery) run(ctx context.Context, deliver sdk.Deliver) {
	if d.ses.leases != nil {
		_, err := deliver(d.up, sdk.Delivery{Item: d.item, Open: d.content.open, Settle: d.settle, Offered: d.offered})
		d.endLease(ctx, err)
		return
	}
	for {
		v, err := deliver(d.up, sdk.Delivery{Item: d.item, Open: d.content.open, Settle: d.settle, Offered: d.offered, FormerKey: d.formerKey, Fresh: d.m.Fresh})
		if v == sdk.UseFormerKey {
			d.item.Key, d.formerKey = d.formerKey, ""
			continue
		}
		if err != nil && d.up.Err() == nil && ctx.Err() == nil {
			d.ses.s.env.Log.Debug("retrying message", "key", d.item.Key, "error", err)
		}
		if d.settled.Load() {
			return
		}
		if d.up.Err() != nil {
			if d.m.Held != nil { // the connection is still up, so free the message's slot
				d.ses.in.Return(d.m)
			}
			return
		}
		if ctx.Err() == nil {
			d.awaitRetry(ctx, err)
		}
		if ctx.Err() != nil {
			d.ses.in.Return(d.m)
			return
		}
	}
}

// awaitRetry waits until the message should be offered again after err, or until ctx is done or the
// connection is lost.
func (d *delivery) awaitRetry(ctx context.Context, err error) {
	var delayCh <-chan time.Time
	var confirmedCh <-chan struct{}
	if deferred, ok := errors.AsType[*DeferredError](err); ok {
		confirmedCh = deferred.Done
	} else {
		delayCh = time.After(d.ses.s.cfg.RetryDelay)
	}
	select {
	case <-delayCh:
	case <-confirmedCh:
	case <-ctx.Done():
	case <-d.up.Done():
	}
}

// settle acknowledges the message and returns nil only after the broker's confirmation.
func (d *delivery) settle(ctx context.Context, v sdk.Verdict) error {
	ctx, cancel := context.WithTimeout(ctx, d.ses.s.cfg.Timeout)
	defer cancel()
	d.settling.Store(true)
	var err error
	switch v {
	case sdk.Delivered:
		err = d.ses.in.Accept(ctx, d.m)
	case sdk.Suspended:
		err = d.suspend(ctx)
	case sdk.Retry:
		if d.ses.leases == nil {
			return nil
		}
		err = d.ses.leases.Requeue(ctx, d.m)
	case sdk.UseFormerKey:
		return nil
	default:
		return fmt.Errorf("settle %s: unknown verdict %d", d.item.Key, v)
	}
	if errors.As(err, new(*DeferredError)) {
		// A suspended message is not offered again, because it may be resumed and forgotten by then.
		d.settled.Store(v == sdk.Suspended)
		return sdk.Busy(err)
	}
	if err != nil {
		return fmt.Errorf("settle %s: %w", d.item.Key, err)
	}
	d.settled.Store(true)
	return nil
}

// suspend sends a copy to the dead-letter queue and then acknowledges the message. A crash between
// the two steps leads to a second copy, which is deleted together with the first.
func (d *delivery) suspend(ctx context.Context) error {
	if d.ses.s.cfg.DeadLetters == "" {
		return d.ses.in.Reject(ctx, d.m)
	}
	if !d.deadLettered {
		if err := d.ses.s.deadLetterOut.publish(ctx, deadLetter(d.ses.s.env.Endpoint, d.item.Key, d.m, sdk.Reason(ctx))); err != nil {
			return fmt.Errorf("dead letter: %w", err)
		}
		d.deadLettered = true
	}
	if d.m.Truncated {
		return d.ses.in.Reject(ctx, d.m)
	}
	return d.ses.in.Accept(ctx, d.m)
}

// deadLetter copies a message for the dead-letter queue, with the reason and without an expiry.
func deadLetter(location, key string, m *Message, reason string) *Message {
	dead := *m
	dead.Headers = maps.Clone(m.Headers)
	if dead.Headers == nil {
		dead.Headers = map[string]any{}
	}
	// The ID is stable across attempts and short enough for every broker. It differs between
	// locations, which may share a dead-letter queue that detects duplicates.
	dead.ID, dead.TimeToLive = uuid.NewSHA1(uuid.NameSpaceOID, []byte(location+"/"+key)).String(), 0
	maps.DeleteFunc(dead.Headers, func(name string, _ any) bool { return countsDeliveries(name) })
	dead.Headers[headerDeadKey] = key
	for name, value := range map[string]string{
		headerDeadFrom: m.Destination, headerDeadWhy: reason, headerDeadID: m.ID, headerDeadLocation: location,
	} {
		if value != "" {
			dead.Headers[name] = value
		}
	}
	if m.TimeToLive > 0 {
		dead.Headers[headerDeadTTL] = m.TimeToLive.String()
	}
	if !m.ExpiresAt.IsZero() {
		dead.Headers[headerProperty+"expires_at"], dead.ExpiresAt = Text(m.ExpiresAt), time.Time{}
	}
	return &dead
}

// restore returns the original message of a dead letter.
func restore(dead *Message) *Message {
	m := *dead
	m.Headers = maps.Clone(dead.Headers)
	m.ID, m.Destination = Text(dead.Headers[headerDeadID]), Text(dead.Headers[headerDeadFrom])
	m.TimeToLive, _ = time.ParseDuration(Text(dead.Headers[headerDeadTTL])) // 0 if the header is missing
	if place, ok := strings.CutPrefix(Text(dead.Headers[headerDeadKey]), keyPlace); ok {
		m.Place = place
	}
	maps.DeleteFunc(m.Headers, func(name string, _ any) bool { return strings.HasPrefix(name, headerDead) })
	return &m
}
