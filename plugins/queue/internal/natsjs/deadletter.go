package natsjs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

// Headers that record the origin of a dead letter.
const (
	headerDeadStream   = "Fairlead-Dead-Letter-Stream"
	headerDeadSubject  = "Fairlead-Dead-Letter-Subject"
	headerDeadSequence = "Fairlead-Dead-Letter-Sequence"
	headerDeadID       = "Fairlead-Dead-Letter-Message-Id"
)

// deadIDPrefix precedes the original's key in the message ID of a dead letter. This ID makes
// retries idempotent, and keeps the broker from dropping the dead letter as a duplicate of an
// original in the same stream.
const deadIDPrefix = "dead:"

// consumerSeparator precedes the consumer's name in the ID of an additional dead letter. Keys
// cannot contain it.
const consumerSeparator = "."

// deadLetter returns the dead letter for the message.
func (l *storedMessage) deadLetter(subject string) *nats.Msg {
	msg := &nats.Msg{Subject: subject, Data: l.data, Header: nats.Header{}}
	for key, values := range l.header {
		if !isInstruction(key) {
			msg.Header[key] = values
		}
	}
	msg.Header.Set(headerDeadStream, l.stream)
	msg.Header.Set(headerDeadSubject, escapeValue(l.subject))
	msg.Header.Set(headerDeadSequence, strconv.FormatUint(l.seq, 10))
	if id := headerValue(l.header, jetstream.MsgIDHeader); id != "" {
		msg.Header.Set(headerDeadID, escapeValue(id))
	}
	msg.Header.Set(jetstream.MsgIDHeader, deadIDPrefix+l.key())
	return msg
}

// original reverses deadLetter. The result is empty if another program stored the message.
func original(dead *jetstream.RawStreamMsg) *mq.Message {
	key, ours := strings.CutPrefix(dead.Header.Get(jetstream.MsgIDHeader), deadIDPrefix)
	key, _, _ = strings.Cut(key, consumerSeparator)
	l, err := parseKey(key)
	if !ours || err != nil {
		return &mq.Message{}
	}
	l.subject, l.header, l.data = unescape(dead.Header.Get(headerDeadSubject)), nats.Header{}, dead.Data
	for key, values := range dead.Header {
		switch key {
		case headerDeadStream, headerDeadSubject, headerDeadSequence, headerDeadID, jetstream.MsgIDHeader:
		default:
			l.header[key] = values
		}
	}
	if id := dead.Header.Get(headerDeadID); id != "" {
		l.header.Set(jetstream.MsgIDHeader, unescape(id))
	}
	return l.message()
}

// deadStream finds the stream that stores the dead letters.
func (b *Broker) deadStream(ctx context.Context) (jetstream.Stream, error) {
	name, err := b.Look(ctx, mq.Target{Queue: b.cfg.DeadLetterSubject})
	if err != nil {
		return nil, fmt.Errorf("dead_letter_subject: %w", err)
	}
	_, stream, err := b.lookUp(ctx, name)
	return stream, err
}

// deadLetterSender publishes dead letters, each on the connection that delivered its original.
type deadLetterSender struct{ b *Broker }

// Publish implements mq.Sender.
func (s deadLetterSender) Publish(ctx context.Context, m *mq.Message) error {
	d, subject := m.Raw.(*delivery), s.b.cfg.DeadLetterSubject
	c := d.ses.c
	if err := c.waitConnected(ctx); err != nil {
		return err
	}
	stream, err := s.b.deadStream(ctx)
	if err != nil {
		return err
	}
	if err := checkInterest(ctx, stream, subject); err != nil {
		return err
	}
	err = s.store(ctx, c, d.deadLetter(subject))
	if errors.Is(err, nats.ErrMaxPayload) {
		return fmt.Errorf("publish to %s: the message plus its dead-letter headers exceeds the broker's limit; raise max_payload: %w", subject, err)
	}
	if err != nil {
		return c.explain(fmt.Errorf("publish to %s: %w", subject, err))
	}
	return nil
}

// store publishes a dead letter. If the broker already knows its ID, another consumer may have
// suspended the same message. Resuming deletes one dead letter, so each consumer needs its own.
func (s deadLetterSender) store(ctx context.Context, c *conn, dead *nats.Msg) error {
	answer, err := c.store(ctx, dead, false)
	if err := confirmation(answer, err); err != nil {
		return err
	}
	var ack jetstream.PubAck
	if err := json.Unmarshal(answer.Data, &ack); err != nil || !ack.Duplicate {
		return err
	}
	_, origin, err := s.b.lookUp(ctx, s.b.cfg.Stream)
	if err != nil || origin.CachedInfo().State.Consumers < 2 {
		return err
	}
	dead.Header.Set(jetstream.MsgIDHeader, dead.Header.Get(jetstream.MsgIDHeader)+consumerSeparator+s.b.cfg.Consumer)
	return c.publish(ctx, dead)
}

func (deadLetterSender) Largest() int64        { return 0 }
func (deadLetterSender) Lost() <-chan struct{} { return nil }
func (deadLetterSender) Close()                {}
