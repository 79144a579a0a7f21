package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/sdk"
)

// maxIndexed is the maximum size of the dead-letter index. Each entry takes about 150 bytes.
const maxIndexed = 100_000

// deadLetterIndex indexes the part of the dead-letter stream that has been scanned, so that the
// stream is scanned only once. The scan does not use a consumer, which would remove messages
// from a work queue.
type deadLetterIndex struct {
	// searching is a semaphore held during a search.
	searching chan struct{}

	// Guarded by searching:
	created  time.Time // when the stream was created; zero before the first search
	next     uint64    // first sequence number not yet indexed
	at       map[string]uint64
	capacity int // maximum number of entries
}

func newDeadLetterIndex() *deadLetterIndex {
	return &deadLetterIndex{searching: make(chan struct{}, 1), capacity: maxIndexed}
}

// find returns the dead letter for key, or nil if there is none.
func (g *deadLetterIndex) find(ctx context.Context, c *conn, p receiveProperties, key string) (*deadLetterRef, error) {
	select {
	case g.searching <- struct{}{}:
		defer func() { <-g.searching }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	stream, err := deadStream(ctx, c, p)
	if err != nil {
		return nil, err
	}
	info := stream.CachedInfo()
	if !info.Created.Equal(g.created) {
		g.created, g.next, g.at = info.Created, 0, map[string]uint64{}
	}
	id := deadID(key)
	m, err := g.search(ctx, p, stream, id)
	if m == nil || err != nil {
		return nil, err
	}
	return &deadLetterRef{c: c, p: p, stream: stream, created: info.Created, msg: m, forget: func() { g.forget(id) }}, nil
}

// deadStream finds the stream that stores the dead letters.
func deadStream(ctx context.Context, c *conn, p receiveProperties) (jetstream.Stream, error) {
	ctx, cancel := context.WithTimeout(ctx, p.Timeout.D())
	defer cancel()
	ctx, done := c.whileUp(ctx)
	defer done()
	name, err := c.js.StreamNameBySubject(ctx, p.DeadLetterSubject)
	if err != nil {
		return nil, sdk.Disconnected(fmt.Errorf("find stream for dead_letter_subject %q: %w", p.DeadLetterSubject, requestError(ctx, err)))
	}
	return lookUp(ctx, c, p, name)
}

// search finds the message with this ID in the index, or else in the unscanned part of the stream.
func (g *deadLetterIndex) search(ctx context.Context, p receiveProperties, stream jetstream.Stream, id string) (*jetstream.RawStreamMsg, error) {
	if seq, ok := g.at[id]; ok {
		m, err := getMsg(ctx, p, stream, seq)
		switch {
		case err == nil && hasMsgID(m.Header, id):
			return m, nil
		case err != nil && !errors.Is(err, jetstream.ErrMsgNotFound):
			return nil, err
		}
		delete(g.at, id) // the message was deleted
	}
	subject := p.DeadLetterSubject
	if stream.CachedInfo().Config.SubjectTransform != nil {
		subject = ">" // the stored subject differs from the published one
	}
	// Dead letters that do not fit in the index are scanned again next time.
	from, noted := max(1, g.next), true
	for {
		m, err := getMsg(ctx, p, stream, from, jetstream.WithGetMsgSubject(subject))
		if errors.Is(err, jetstream.ErrMsgNotFound) {
			return nil, nil
		}
		if err != nil {
			return nil, err // the next search continues from here
		}
		from = m.Sequence + 1
		found := m.Header.Get(jetstream.MsgIDHeader)
		if noted = noted && len(g.at) < g.capacity; noted {
			g.next, g.at[found] = from, m.Sequence
		}
		if found == id {
			return m, nil
		}
	}
}

// forget removes a deleted dead letter from the index. If a search is running, the entry stays
// until a lookup finds it stale.
func (g *deadLetterIndex) forget(id string) {
	select {
	case g.searching <- struct{}{}:
		delete(g.at, id)
		<-g.searching
	default:
	}
}
