package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
)

// Acknowledgment types (NATS ADR-13).
const (
	ackOK       = "+ACK"
	ackNak      = "-NAK"
	ackTerm     = "+TERM"
	ackProgress = "+WPI"
)

// drainDelay is the redelivery delay for messages that a draining node returns. It is not zero,
// because the broker may not know yet that this node's last pull request has ended. It would
// then send the message here again and wait for ack_wait.
const drainDelay = 250 * time.Millisecond

// Headers that record the origin of a dead letter.
const (
	headerDeadStream   = "Fairlead-Dead-Letter-Stream"
	headerDeadSubject  = "Fairlead-Dead-Letter-Subject"
	headerDeadSequence = "Fairlead-Dead-Letter-Sequence"
	headerDeadID       = "Fairlead-Dead-Letter-Message-Id"
)

// delivery is a message in flight.
type delivery struct {
	storedMessage
	ses   *session
	reply string // subject for acknowledgments

	// settling is set once Settle is called. After that, only Settle responds to the broker.
	settling atomic.Bool
	// lastBeat is the boot clock time of the last heartbeat.
	lastBeat atomic.Int64

	// beatMu is held while a heartbeat is published, so that a heartbeat cannot follow a NAK and
	// cancel its delay.
	beatMu      sync.Mutex
	beatStopped bool
}

// deliveryOf wraps msg in a delivery. It returns nil if msg has no JetStream metadata.
func (ses *session) deliveryOf(msg *nats.Msg) *delivery {
	meta, err := msg.Metadata()
	if err != nil {
		ses.env.Log.Error("broker delivered a message without metadata", "error", err)
		return nil
	}
	d := &delivery{
		storedMessage: storedMessage{
			stream: meta.Stream, seq: meta.Sequence.Stream, stored: meta.Timestamp,
			subject: msg.Subject, header: msg.Header, data: msg.Data,
		},
		ses: ses, reply: msg.Reply,
	}
	d.id = d.key()
	d.lastBeat.Store(int64(bootclock.Now()))
	return d
}

// take delivers a message, unless it is a redelivery of a known one. It does not block: blocking
// steps are passed to work. release is called when the session is done with the message.
func (ses *session) take(ctx context.Context, msg *nats.Msg, deliver sdk.Deliver, work func(func()), release func()) {
	d := ses.deliveryOf(msg)
	if d == nil {
		release()
		return
	}
	if d.isMarker() {
		work(func() {
			defer release()
			if err := d.respond(context.WithoutCancel(ctx), ackOK); err != nil {
				ses.env.Log.Debug("cannot acknowledge delete marker", "key", d.key(), "error", err)
			}
		})
		return
	}
	switch is, answer := ses.dedup.arrived(d); {
	case is == arrivalNew && d.start(ctx, work, release):
	case is == arrivalNew:
		work(func() {
			defer release()
			defer ses.dedup.release(d)
			d.deliver(ctx, deliver)
		})
	case is == arrivalAcked:
		work(func() {
			defer release()
			// Usually the redelivery crossed the original acknowledgment, and this one is
			// redundant.
			if err := d.respond(context.WithoutCancel(ctx), answer); err != nil {
				ses.env.Log.Debug("cannot acknowledge redelivery of a settled message", "key", d.key(), "error", err)
			}
		})
	default:
		release()
	}
}

// start is the asynchronous form of deliver.
func (d *delivery) start(ctx context.Context, work func(func()), release func()) (started bool) {
	ses := d.ses
	ses.beats.add(d)
	item := sdk.Delivery{Item: d.item(), Open: d.open, Settle: d.settle, Body: d.body(), Acknowledge: d.acknowledge}
	return sdk.StartDelivery(ctx, item, func(_ sdk.Verdict, err error) {
		end := func() {
			d.stopBeat()
			ses.dedup.release(d)
			release()
		}
		if d.shouldRequeue(err) {
			work(func() { defer end(); d.requeue(ctx) })
			return
		}
		end()
	})
}

// acknowledge is the asynchronous form of settle for a delivered message.
func (d *delivery) acknowledge(done func(error)) (started bool) {
	c := d.ses.c
	if !c.connected() || !d.ses.isVerified(verifyEvery) {
		return false
	}
	d.settling.Store(true)
	c.mux.Load().start(&nats.Msg{Subject: d.reply, Data: []byte(ackOK)}, d.ses.p.Timeout.D(), func(_ *nats.Msg, err error) {
		if err != nil {
			done(d.unconfirmed(ackOK, err))
			return
		}
		d.ses.dedup.settled(d, ackOK)
		done(nil)
	})
	return true
}

// deliver passes the message to the runtime, and requeues it if the runtime does not settle it.
func (d *delivery) deliver(ctx context.Context, deliver sdk.Deliver) {
	ses := d.ses
	ses.beats.add(d)
	defer d.stopBeat()
	// The delivery continues after receiving stops. The SDK enforces its deadline.
	_, err := deliver(context.WithoutCancel(ctx), sdk.Delivery{Item: d.item(), Open: d.open, Settle: d.settle})
	if d.shouldRequeue(err) {
		d.requeue(ctx)
	}
}

// shouldRequeue reports whether to requeue the message after its delivery returned err.
func (d *delivery) shouldRequeue(err error) bool {
	return err != nil && !d.settling.Load() && !d.stale()
}

// requeue asks the broker to redeliver the message.
func (d *delivery) requeue(ctx context.Context) {
	ses := d.ses
	d.stopBeat()
	delay := ses.p.RetryDelay.D()
	if ctx.Err() != nil {
		delay = min(delay, drainDelay) // this node is stopping, so let another one take over soon
	}
	ses.dedup.release(d)
	// Best effort: if the NAK is lost, the broker redelivers after ack_wait.
	if err := d.respond(context.WithoutCancel(ctx), nak(delay)); err != nil {
		ses.env.Log.Debug("cannot requeue message", "key", d.key(), "error", err)
	}
}

// stale reports whether the broker may have redelivered the message to another client.
func (d *delivery) stale() bool {
	return bootclock.Now().Sub(bootclock.Time(d.lastBeat.Load())) >= d.ses.ackWait
}

// settle reports the verdict to the broker and returns nil only after the broker confirms it.
// Acknowledging is correct even if the message was redelivered in the meantime, because the ack
// applies to the stored message, whose fate is committed.
func (d *delivery) settle(ctx context.Context, v sdk.Verdict) error {
	d.settling.Store(true)
	switch v {
	case sdk.Delivered:
		return d.finish(ctx, ackOK)
	case sdk.Suspended:
		return d.suspend(ctx)
	case sdk.Retry:
		d.stopBeat() // a heartbeat would cancel the delay
		d.ses.dedup.release(d)
		return d.respond(ctx, nak(d.ses.p.RetryDelay.D()))
	}
	return fmt.Errorf("settle %s: unknown verdict %d", d.key(), v)
}

func nak(delay time.Duration) string {
	if delay <= 0 {
		return ackNak
	}
	return fmt.Sprintf("%s {\"delay\": %d}", ackNak, delay.Nanoseconds())
}

// respond sends an acknowledgment of any type and waits for the broker to confirm it. If the
// client is reconnecting, it waits for that first.
func (d *delivery) respond(ctx context.Context, text string) error {
	ctx, cancel := context.WithTimeout(ctx, d.ses.p.Timeout.D())
	defer cancel()
	if err := d.ses.c.waitConnected(ctx); err != nil {
		return err
	}
	if err := d.ses.verify(ctx); err != nil {
		return err
	}
	if _, err := d.ses.c.request(ctx, &nats.Msg{Subject: d.reply, Data: []byte(text)}); err != nil {
		return d.unconfirmed(text, err)
	}
	return nil
}

func (d *delivery) unconfirmed(answer string, err error) error {
	word, _, _ := strings.Cut(answer, " ")
	return fmt.Errorf("%s for message %s was not confirmed by the broker: %w", word, d.key(), err)
}

// suspend dead-letters the message or, without a dead-letter subject, terminates it so that it
// stays in its stream.
func (d *delivery) suspend(ctx context.Context) error {
	if d.ses.p.DeadLetterSubject == "" {
		return d.finish(ctx, ackTerm)
	}
	if err := d.publishDeadLetter(ctx); err != nil {
		return err
	}
	return d.finish(ctx, ackOK)
}

// finish sends the final acknowledgment for a message.
func (d *delivery) finish(ctx context.Context, text string) error {
	err := d.respond(ctx, text)
	if err == nil {
		d.ses.dedup.settled(d, text)
	}
	return err
}

// deadID returns the message ID of the dead letter for the given key.
func deadID(key string) string { return "dead:" + key }

// publishDeadLetter publishes a copy of the message. The copy's ID is derived from the key. This
// makes retries idempotent, and keeps the broker from dropping the copy as a duplicate if the
// dead-letter subject is in the same stream.
func (d *delivery) publishDeadLetter(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, d.ses.p.Timeout.D())
	defer cancel()
	if err := d.ses.c.waitConnected(ctx); err != nil {
		return err
	}
	subject := d.ses.p.DeadLetterSubject
	stream, err := deadStream(ctx, d.ses.c, d.ses.p)
	if err != nil {
		return err
	}
	if err := checkInterest(ctx, stream, subject); err != nil {
		return fmt.Errorf("dead letter: %w", err)
	}
	msg := &nats.Msg{Subject: subject, Data: d.data, Header: nats.Header{}}
	for key, values := range d.header {
		// Nats- headers are instructions to the broker (expiry, rollup, preconditions).
		if !strings.HasPrefix(strings.ToLower(key), "nats-") {
			msg.Header[key] = values
		}
	}
	msg.Header.Set(headerDeadStream, d.stream)
	msg.Header.Set(headerDeadSubject, escapeValue(d.subject))
	msg.Header.Set(headerDeadSequence, fmt.Sprint(d.seq))
	if id := headerValue(d.header, jetstream.MsgIDHeader); id != "" {
		msg.Header.Set(headerDeadID, escapeValue(id))
	}
	msg.Header.Set(jetstream.MsgIDHeader, deadID(d.key()))
	err = d.ses.c.publish(ctx, msg)
	if errors.Is(err, nats.ErrMaxPayload) {
		return fmt.Errorf("publish dead letter to %s: the message plus its dead-letter headers exceeds the broker's limit; raise max_payload: %w", subject, err)
	}
	if err != nil {
		return fmt.Errorf("publish dead letter to %s: %w", subject, err)
	}
	return nil
}
