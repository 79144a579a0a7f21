package mq

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"strings"
	"sync/atomic"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/sdk"
)

// Prefixes of item keys: the key contains a message ID, a place, or a random ID.
const (
	keyID    = "id:"
	keyPlace = "at:"
	keyNone  = "once:" // made up for one offer: a message that comes again is another one
)

// delivery is the delivery of one message.
type delivery struct {
	ses  *session
	m    *Message
	item sdk.Item
	// up ends when the broker may deliver the message again.
	up context.Context
	// settled means that the broker has confirmed the acknowledgement.
	settled atomic.Bool
	// buried means that the dead-letter queue has the message. Only settle uses the field.
	buried bool
}

func (ses *session) delivery(m *Message) *delivery {
	key, anonymous := ses.s.key(m)
	if anonymous {
		ses.s.env.Note("messages have no message ID, so one that the broker offers again after a failure is sent again: have the sender set message-id, or name a header that identifies them in message_id_header")
	}
	up := ses.up
	if m.Held != nil {
		up = m.Held
	}
	return &delivery{ses: ses, m: m, item: itemOf(key, m), up: up}
}

// key returns the item's key. A message without an ID gets a new key at every offer.
func (s *Source) key(m *Message) (key string, anonymous bool) {
	if m.Place != "" {
		return keyPlace + m.Place, false
	}
	id := m.ID
	if s.cfg.IDHeader != "" {
		id = Text(m.Headers[s.cfg.IDHeader])
	}
	if id != "" {
		return keyID + valid(id), false
	}
	return keyNone + uuid.Must(uuid.NewV7()).String(), true
}

func itemOf(key string, m *Message) sdk.Item {
	item := sdk.Item{Key: key, Context: decode(m), Size: int64(len(m.Body)), SizeIs: sdk.Exact}
	maps.Copy(item.Context, m.Properties)
	if m.Unfit != nil {
		item.Size, item.SizeIs = -1, sdk.Estimated
	}
	return item
}

// open returns the content of a message.
func (m *Message) open(context.Context) (*sdk.Content, error) {
	if m.Unfit != nil {
		return nil, sdk.Permanent(m.Unfit)
	}
	part := sdk.Part{Name: Text(m.Headers[headerPartName]), ContentType: valid(m.ContentType), Reader: bytes.NewReader(m.Body)}
	return &sdk.Content{
		Parts: func(yield func(sdk.Part, error) bool) { yield(part, nil) },
		Close: func() error { return nil },
	}, nil
}

// run delivers the message to the runtime, and repeats this with pauses until the message is
// settled, the connection is lost, or ctx ends. Between the attempts the message is not returned to
// the queue, because brokers count deliveries and drop a message after a number of them.
func (d *delivery) run(ctx context.Context, deliver sdk.Deliver) {
	for {
		_, err := deliver(d.up, sdk.Delivery{Item: d.item, Open: d.m.open, Settle: d.settle})
		if err != nil && d.up.Err() == nil && ctx.Err() == nil {
			d.ses.s.env.Log.Debug("message is delivered again", "key", d.item.Key, "error", err)
		}
		if d.settled.Load() {
			return
		}
		if d.up.Err() != nil {
			if d.m.Held != nil { // the connection is there, and has room for another message
				d.ses.in.Return(d.m)
			}
			return
		}
		if ctx.Err() == nil {
			d.pause(ctx, d.ses.s.cfg.RetryDelay)
		}
		if ctx.Err() != nil {
			d.ses.in.Return(d.m)
			return
		}
	}
}

// pause ends with ctx and with the connection.
func (d *delivery) pause(ctx context.Context, delay time.Duration) {
	timer := time.NewTimer(delay)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	case <-d.up.Done():
	}
}

// settle acknowledges the message and returns nil only after the broker's confirmation.
func (d *delivery) settle(ctx context.Context, v sdk.Verdict) error {
	ctx, cancel := context.WithTimeout(ctx, d.ses.s.cfg.Timeout)
	defer cancel()
	var err error
	switch v {
	case sdk.Delivered:
		err = d.ses.in.Accept(ctx, d.m)
	case sdk.Suspended:
		err = d.suspend(ctx)
	case sdk.Retry:
		return nil
	default:
		return fmt.Errorf("settle %s: unknown verdict %d", d.item.Key, v)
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
	if !d.buried {
		if err := d.ses.s.letters.publish(ctx, deadLetter(d.item.Key, d.m, sdk.Reason(ctx))); err != nil {
			return fmt.Errorf("dead letter: %w", err)
		}
		d.buried = true
	}
	return d.ses.in.Accept(ctx, d.m)
}

// deadLetter copies a message for the dead-letter queue, with the reason and without an expiry.
func deadLetter(key string, m *Message, reason string) *Message {
	dead := *m
	dead.Headers = maps.Clone(m.Headers)
	if dead.Headers == nil {
		dead.Headers = map[string]any{}
	}
	// The ID is the same at every attempt, and short enough for every broker.
	dead.ID, dead.TimeToLive = uuid.NewSHA1(uuid.NameSpaceOID, []byte(key)).String(), 0
	maps.DeleteFunc(dead.Headers, func(name string, _ any) bool { return countsDeliveries(name) })
	dead.Headers[headerDeadKey] = key
	for name, value := range map[string]string{headerDeadFrom: m.Destination, headerDeadWhy: reason, headerDeadID: m.ID} {
		if value != "" {
			dead.Headers[name] = value
		}
	}
	if m.TimeToLive > 0 {
		dead.Headers[headerDeadTTL] = m.TimeToLive.String()
	}
	return &dead
}

// revived returns the original message of a dead letter.
func revived(dead *Message) *Message {
	m := *dead
	m.Headers = maps.Clone(dead.Headers)
	m.ID, m.Destination = Text(dead.Headers[headerDeadID]), Text(dead.Headers[headerDeadFrom])
	m.TimeToLive, _ = time.ParseDuration(Text(dead.Headers[headerDeadTTL])) // 0 without one
	if place, ok := strings.CutPrefix(Text(dead.Headers[headerDeadKey]), keyPlace); ok {
		m.Place = place
	}
	maps.DeleteFunc(m.Headers, func(name string, _ any) bool { return strings.HasPrefix(name, headerDead) })
	return &m
}
