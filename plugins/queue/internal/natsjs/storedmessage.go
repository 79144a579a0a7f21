package natsjs

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

// storedMessage is a message as originally received, even if it is now a dead letter.
type storedMessage struct {
	stream  string
	seq     uint64
	stored  time.Time
	subject string
	header  nats.Header
	data    []byte
	id      string // cached result of key
}

// key uniquely identifies the stored message. It includes the timestamp, because sequence
// numbers restart when a stream is recreated.
func (l *storedMessage) key() string {
	if l.id != "" {
		return l.id
	}
	key := append(append(make([]byte, 0, 96), l.stream...), ':')
	key = append(strconv.AppendUint(key, l.seq, 10), ':')
	return string(strconv.AppendInt(key, l.stored.UnixNano(), 10))
}

// parseKey is the inverse of key.
func parseKey(key string) (l storedMessage, err error) {
	rest, nanos, ok := cutLast(key)
	stream, seq, ok2 := cutLast(rest)
	if !ok || !ok2 || stream == "" {
		return l, fmt.Errorf("invalid key %q: expected STREAM:SEQUENCE:TIME", key)
	}
	at, err := strconv.ParseInt(nanos, 10, 64)
	if err != nil {
		return l, fmt.Errorf("key %q: time: %w", key, err)
	}
	if l.seq, err = strconv.ParseUint(seq, 10, 64); err != nil {
		return l, fmt.Errorf("key %q: sequence: %w", key, err)
	}
	l.stream, l.stored = stream, time.Unix(0, at)
	return l, nil
}

// cutLast splits s at the last colon. Stream names may contain colons.
func cutLast(s string) (before, after string, found bool) {
	i := strings.LastIndexByte(s, ':')
	if i < 0 {
		return s, "", false
	}
	return s[:i], s[i+1:], true
}

// isMarker reports whether this is a delete marker, which the stream inserts when the last
// message of a subject is removed (subject_delete_marker_ttl, NATS ADR-43).
func (l *storedMessage) isMarker() bool {
	return len(l.data) == 0 && l.header.Get("Nats-Marker-Reason") != ""
}

// message converts the message for package mq.
func (l *storedMessage) message() *mq.Message {
	context := decodeHeaders(l.header)
	context[propDestination] = validUTF8(l.subject)
	id := headerValue(l.header, jetstream.MsgIDHeader)
	if id == "" {
		id = l.stream + ":" + strconv.FormatUint(l.seq, 10)
	}
	context[propMessageID] = validUTF8(id)
	return &mq.Message{
		Key: l.key(), Context: context, Body: l.data,
		PartName: textValue(l.header, headerPartName), ContentType: textValue(l.header, headerContentType),
	}
}

// CheckKey implements mq.Log.
func (b *Broker) CheckKey(key string) error {
	l, err := parseKey(key)
	if err == nil && l.stream != b.cfg.Stream {
		return fmt.Errorf("the message came from stream %q, but the location now reads %q; point the location back at the old stream to resume the message, or discard it", l.stream, b.cfg.Stream)
	}
	return err
}

// Fetch implements mq.Log.
func (b *Broker) Fetch(ctx context.Context, key string) (*mq.Message, error) {
	l, err := parseKey(key)
	if err != nil {
		return nil, err
	}
	_, stream, err := b.lookUp(ctx, l.stream)
	if err != nil {
		return nil, err
	}
	m, err := b.getMsg(ctx, stream, l.seq)
	if m == nil || !m.Time.Equal(l.stored) {
		return nil, err
	}
	l.subject, l.header, l.data = m.Subject, m.Header, m.Data
	return l.message(), nil
}

// getMsg reads a stored message within the timeout. It returns nil if there is none.
func (b *Broker) getMsg(ctx context.Context, stream jetstream.Stream, seq uint64, opts ...jetstream.GetMsgOpt) (*jetstream.RawStreamMsg, error) {
	ctx, cancel := context.WithTimeout(ctx, b.cfg.Timeout)
	defer cancel()
	m, err := stream.GetMsg(ctx, seq, opts...)
	if errors.Is(err, jetstream.ErrMsgNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, b.link.current().explain(fmt.Errorf("get message %d of stream %q: %w", seq, stream.CachedInfo().Config.Name, err))
	}
	return m, nil
}
