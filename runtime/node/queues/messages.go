package queues

import (
	"context"
	"errors"
	"regexp"
	"strings"
	"unicode"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ledger"
)

// codeAccountFull is JetStream's error code while queue_server.max_bytes is reached.
const codeAccountFull = 10002

// PeekQueue implements api.QueueManager.
func (m *Manager) PeekQueue(ctx context.Context, name string, from uint64, limit int) ([]api.QueueMessage, error) {
	return manage(ctx, m, func(ctx context.Context, c connection) (found []api.QueueMessage, err error) {
		stream, err := c.open(ctx, name)
		if err == nil && from == 0 {
			_, from, err = c.describe(ctx, stream)
		}
		for err == nil && len(found) < limit {
			var next *jetstream.RawStreamMsg
			if next, err = stream.GetMsg(ctx, from, jetstream.WithGetMsgSubject(queuestore.SubjectPrefix+name)); err == nil {
				message := messageOf(next)
				message.Data = append([]byte{}, next.Data[:min(len(next.Data), api.PeekBytes)]...)
				found, from = append(found, *message), next.Sequence+1
			}
		}
		if errors.Is(err, jetstream.ErrMsgNotFound) {
			return found, nil
		}
		return found, err
	})
}

// QueueMessage implements api.QueueManager.
func (m *Manager) QueueMessage(ctx context.Context, name string, sequence uint64) (*api.QueueMessage, error) {
	return manage(ctx, m, func(ctx context.Context, c connection) (*api.QueueMessage, error) {
		stream, err := c.open(ctx, name)
		if err != nil {
			return nil, err
		}
		stored, err := stream.GetMsg(ctx, sequence)
		if errors.Is(err, jetstream.ErrMsgNotFound) {
			return nil, api.NotFound("queue %s has no message %d; see `fairlead queue peek %[1]s`", name, sequence)
		}
		if err != nil {
			return nil, err
		}
		return messageOf(stored), nil
	})
}

func messageOf(m *jetstream.RawStreamMsg) *api.QueueMessage {
	data := m.Data
	if data == nil {
		data = []byte{} // encodes as "" instead of null
	}
	return &api.QueueMessage{Sequence: m.Sequence, Stored: m.Time, Size: len(m.Data), Headers: hideCredentials(m.Header), Data: data}
}

// PutQueue implements api.QueueManager. It creates a queue only if an endpoint or token uses it,
// so that a misspelled name is an error.
func (m *Manager) PutQueue(ctx context.Context, name string, r api.QueuePut) (*api.QueuePutReply, error) {
	header, err := headerOf(r)
	if err != nil {
		return nil, err
	}
	return manage(ctx, m, func(ctx context.Context, c connection) (_ *api.QueuePutReply, err error) {
		if _, used := c.usage.queues[name]; used && queuestore.CheckName(name) == nil {
			_, err = queuestore.Ensure(ctx, c.js, name, c.replicas)
		} else {
			_, err = c.open(ctx, name)
		}
		if err == nil {
			err = m.record(ctx, ledger.NoteQueuePut, "%d bytes to %s", len(r.Data), name)
		}
		if err != nil {
			return nil, err
		}
		ack, err := c.js.PublishMsg(ctx, &nats.Msg{Subject: queuestore.SubjectPrefix + name, Header: header, Data: r.Data})
		refused, _ := errors.AsType[*jetstream.APIError](err)
		switch {
		case err == nil:
			return &api.QueuePutReply{Sequence: ack.Sequence, Duplicate: ack.Duplicate}, nil
		case errors.Is(err, nats.ErrMaxPayload):
			return nil, api.BadRequest("the message with its headers is larger than the limit of %d MiB", api.MaxQueueMessage>>20)
		case refused == nil:
			return nil, api.TimedOut("the message may or may not be stored (%v); check with `fairlead queue peek %s`", err, name)
		case refused.ErrorCode == codeAccountFull:
			return nil, api.Conflict("the queue servers are full: raise queue_server.max_bytes, or check that all queues are read")
		}
		return nil, api.Conflict("queue %s refused the message: %s", name, refused.Description)
	})
}

var headerName = regexp.MustCompile(`^[A-Za-z0-9._-]+$`)

func headerOf(r api.QueuePut) (nats.Header, error) {
	header := nats.Header{}
	for name, value := range r.Headers {
		if !headerName.MatchString(name) || strings.HasPrefix(strings.ToLower(name), "nats-") {
			return nil, api.BadRequest("invalid header name %q: use letters, digits, dots, dashes and underscores, and no Nats- prefix", name)
		}
		header.Set(name, value)
	}
	if r.ID != "" {
		header.Set(jetstream.MsgIDHeader, r.ID)
	}
	for name := range header {
		if strings.ContainsFunc(header.Get(name), unicode.IsControl) {
			return nil, api.BadRequest("header %s contains a control character", name)
		}
	}
	return header, nil
}
