package main

import (
	"bytes"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/sdk"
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
	return l.stream + ":" + strconv.FormatUint(l.seq, 10) + ":" + strconv.FormatInt(l.stored.UnixNano(), 10)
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

func (l *storedMessage) item() sdk.Item {
	context := decodeHeaders(l.header)
	context[propDestination] = strings.ToValidUTF8(l.subject, "\uFFFD")
	id := headerValue(l.header, jetstream.MsgIDHeader)
	if id == "" {
		id = l.stream + ":" + strconv.FormatUint(l.seq, 10)
	}
	context[propMessageID] = strings.ToValidUTF8(id, "\uFFFD")
	return sdk.Item{Key: l.key(), Context: context, Size: int64(len(l.data)), SizeIs: sdk.Exact}
}

// body returns the content for an asynchronous delivery.
func (l *storedMessage) body() *sdk.MessagePart {
	part := sdk.InlinePart(textValue(l.header, headerPartName), textValue(l.header, headerContentType), l.data)
	return &part
}

func (l *storedMessage) open(context.Context) (*sdk.Content, error) {
	part := sdk.Part{
		Name:        textValue(l.header, headerPartName),
		ContentType: textValue(l.header, headerContentType),
		Reader:      bytes.NewReader(l.data),
	}
	return &sdk.Content{
		Parts: func(yield func(sdk.Part, error) bool) { yield(part, nil) },
		Close: func() error { return nil },
	}, nil
}
