package natsjs

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/fairlead-io/fairlead/sdk/bootclock"
)

// Acknowledgment types (NATS ADR-13).
const (
	ackOK       = "+ACK"
	ackNak      = "-NAK"
	ackTerm     = "+TERM"
	ackProgress = "+WPI"
)

var ackOKBytes = []byte(ackOK)

// drainDelay is the redelivery delay for messages that a draining node returns. It is not zero,
// because the broker may not know yet that this node's last pull request has ended. It would
// then send the message here again and wait for ack_wait.
const drainDelay = 250 * time.Millisecond

// delivery is a message in flight.
type delivery struct {
	storedMessage
	ses *session
	msg *nats.Msg // its reply subject takes the acknowledgments
	// number counts the consumer's deliveries to all of its clients.
	number uint64
	// unanswered means that the last acknowledgment failed, so the message may become an orphan.
	unanswered atomic.Bool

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
		ses: ses, msg: msg, number: meta.Sequence.Consumer,
	}
	d.id = d.key()
	d.lastBeat.Store(int64(bootclock.Now()))
	return d
}

// acknowledge is the asynchronous form of finish with ackOK.
func (d *delivery) acknowledge(done func(error)) (started bool) {
	c := d.ses.c
	if !c.connected() || !d.ses.isVerified(verifyEvery) {
		return false
	}
	c.mux.Load().start(&nats.Msg{Subject: d.msg.Reply, Data: ackOKBytes}, d.ses.cfg.Timeout, func(_ *nats.Msg, err error) {
		if c.elections != nil && isLeaderless(err) {
			go func() { // the caller waits for done
				ctx, cancel := context.WithTimeout(context.Background(), d.ses.cfg.Timeout)
				defer cancel()
				d.ses.invalidate()
				done(d.finish(ctx, ackOK))
			}()
			return
		}
		if err != nil {
			d.unanswered.Store(true)
			done(d.unconfirmed(ackOK, err))
			return
		}
		d.ses.dedup.settled(d, ackOK)
		done(nil)
	})
	return true
}

// requeue asks the broker to redeliver the message after delay, unless it may have done so already.
func (d *delivery) requeue(ctx context.Context, delay time.Duration) error {
	d.stopBeat() // a heartbeat would cancel the delay
	d.ses.dedup.release(d)
	if d.stale() {
		return nil
	}
	return d.respond(ctx, nak(delay))
}

// stale reports whether the broker may have redelivered the message to another client.
func (d *delivery) stale() bool {
	return bootclock.Now().Sub(bootclock.Time(d.lastBeat.Load())) >= d.ses.ackWait
}

func nak(delay time.Duration) string {
	if delay <= 0 {
		return ackNak
	}
	return fmt.Sprintf("%s {\"delay\": %d}", ackNak, delay.Nanoseconds())
}

// respond sends an acknowledgment of any type and waits for the broker to confirm it. If the
// client is reconnecting, it waits for that first.
func (d *delivery) respond(ctx context.Context, text string) (err error) {
	defer func() { d.unanswered.Store(err != nil) }()
	if err := d.ses.c.waitConnected(ctx); err != nil {
		return err
	}
	return d.ses.c.elections.retry(ctx, func(ctx context.Context) error {
		if err := d.ses.verify(ctx); err != nil {
			return err
		}
		if _, err := d.ses.c.request(ctx, &nats.Msg{Subject: d.msg.Reply, Data: []byte(text)}); err != nil {
			d.ses.invalidate() // the next leader may belong to a recreated consumer
			return d.unconfirmed(text, err)
		}
		return nil
	})
}

func (d *delivery) unconfirmed(answer string, err error) error {
	word, _, _ := strings.Cut(answer, " ")
	return fmt.Errorf("%s for message %s was not confirmed by the broker: %w", word, d.key(), d.ses.c.explain(err))
}

// finish sends the final acknowledgment for a message. That is correct even if the message was
// redelivered in the meantime, because it applies to the stored message, whose fate is committed.
func (d *delivery) finish(ctx context.Context, text string) error {
	err := d.respond(ctx, text)
	if err == nil {
		d.ses.dedup.settled(d, text)
	}
	return err
}
