package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/sdk"
)

// Recall implements sdk.Recaller. It looks for a suspended message by ID in the dead-letter
// stream, then by sequence number in its original stream.
func (s *source) Recall(ctx context.Context, key string) (sdk.Delivery, error) {
	wanted, err := parseKey(key)
	if err != nil {
		return sdk.Delivery{}, sdk.Permanent(err)
	}
	if wanted.stream != s.p.Stream {
		return sdk.Delivery{}, sdk.Permanent(fmt.Errorf("the message came from stream %q, but the location now reads %q; point the location back at the old stream to resume the message, or discard it", wanted.stream, s.p.Stream))
	}
	c, err := s.link.connect(ctx)
	if err != nil {
		return sdk.Delivery{}, err
	}
	if s.p.DeadLetterSubject != "" {
		found, err := s.deadLetters.find(ctx, c, s.p, key)
		if err != nil {
			return sdk.Delivery{}, fmt.Errorf("find dead letter for message %s: %w", key, err)
		}
		if found != nil {
			return found.delivery(wanted), nil
		}
		// The message may have been suspended before dead_letter_subject was set.
	}
	return s.recallInPlace(ctx, c, wanted)
}

// recallInPlace resumes a message from its original stream. The message was acknowledged or
// terminated when it was suspended, so settling it is a no-op.
func (s *source) recallInPlace(ctx context.Context, c *conn, wanted storedMessage) (sdk.Delivery, error) {
	stream, err := lookUp(ctx, c, s.p, s.p.Stream)
	if err != nil {
		return sdk.Delivery{}, err
	}
	m, err := getMsg(ctx, s.p, stream, wanted.seq)
	if errors.Is(err, jetstream.ErrMsgNotFound) || err == nil && !m.Time.Equal(wanted.stored) {
		return sdk.Delivery{}, sdk.Gone(fmt.Errorf("message %s is no longer in stream %q and has no dead letter", wanted.key(), s.p.Stream))
	}
	if err != nil {
		return sdk.Delivery{}, fmt.Errorf("get message %d of stream %q: %w", wanted.seq, s.p.Stream, err)
	}
	wanted.subject, wanted.header, wanted.data = m.Subject, m.Header, m.Data
	return sdk.Delivery{
		Item: wanted.item(), Open: wanted.open,
		Settle: func(context.Context, sdk.Verdict) error { return nil },
	}, nil
}

// lookUp finds a stream within the timeout.
func lookUp(ctx context.Context, c *conn, p receiveProperties, name string) (jetstream.Stream, error) {
	ctx, cancel := context.WithTimeout(ctx, p.Timeout.D())
	defer cancel()
	ctx, done := c.whileUp(ctx)
	defer done()
	stream, err := c.js.Stream(ctx, name)
	if err != nil {
		return nil, sdk.Disconnected(streamError(name, requestError(ctx, err)))
	}
	return stream, nil
}

// getMsg reads a stored message within the timeout.
func getMsg(ctx context.Context, p receiveProperties, stream jetstream.Stream, seq uint64, opts ...jetstream.GetMsgOpt) (*jetstream.RawStreamMsg, error) {
	ctx, cancel := context.WithTimeout(ctx, p.Timeout.D())
	defer cancel()
	return stream.GetMsg(ctx, seq, opts...)
}

// deadLetterRef refers to a stored dead letter.
type deadLetterRef struct {
	c       *conn
	p       receiveProperties
	stream  jetstream.Stream
	created time.Time // identifies the stream; a recreated one reuses sequence numbers
	msg     *jetstream.RawStreamMsg
	forget  func()
}

// delivery returns a delivery of the original message. The dead letter is deleted only if the
// verdict is Delivered.
func (g *deadLetterRef) delivery(wanted storedMessage) sdk.Delivery {
	wanted.data = g.msg.Data
	wanted.subject, wanted.header = restoreHeaders(g.msg.Header)
	return sdk.Delivery{
		Item: wanted.item(), Open: wanted.open,
		Settle: func(ctx context.Context, v sdk.Verdict) error {
			if v != sdk.Delivered {
				return nil
			}
			return g.remove(ctx)
		},
	}
}

// restoreHeaders reverses the header changes made by publishDeadLetter.
func restoreHeaders(dead nats.Header) (subject string, h nats.Header) {
	h = nats.Header{}
	for key, values := range dead {
		switch key {
		case headerDeadStream, headerDeadSubject, headerDeadSequence, headerDeadID, jetstream.MsgIDHeader:
		default:
			h[key] = values
		}
	}
	if id := dead.Get(headerDeadID); id != "" {
		h.Set(jetstream.MsgIDHeader, unescape(id))
	}
	return unescape(dead.Get(headerDeadSubject)), h
}

// remove deletes a dead letter. It returns nil if the dead letter does not exist.
func (g *deadLetterRef) remove(ctx context.Context) error {
	stream, err := lookUp(ctx, g.c, g.p, g.stream.CachedInfo().Config.Name)
	if err != nil {
		return err
	}
	info := stream.CachedInfo()
	if !info.Created.Equal(g.created) {
		return nil // it was deleted with its stream
	}
	if info.Config.DenyDelete {
		return nil // only the stream's limits can remove it
	}
	ctx, cancel := context.WithTimeout(ctx, g.p.Timeout.D())
	defer cancel()
	ctx, done := g.c.whileUp(ctx)
	defer done()
	err = stream.DeleteMsg(ctx, g.msg.Sequence)
	if err != nil && !errors.Is(err, jetstream.ErrMsgNotFound) && !g.isGone(ctx, stream) {
		return fmt.Errorf("delete dead letter %d of stream %q: %w", g.msg.Sequence, info.Config.Name, requestError(ctx, err))
	}
	g.forget()
	return nil
}

// isGone reports whether a deletion failed because the dead letter does not exist. The broker's
// error for this differs between versions.
func (g *deadLetterRef) isGone(ctx context.Context, stream jetstream.Stream) bool {
	_, err := getMsg(ctx, g.p, stream, g.msg.Sequence)
	return errors.Is(err, jetstream.ErrMsgNotFound)
}
