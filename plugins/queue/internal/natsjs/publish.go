package natsjs

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// publish publishes a message, and returns nil only if a stream confirmed it.
// It returns the same errors as jetstream's PublishMsg, plus errLost. It is safe for concurrent
// use.
func (c *conn) publish(ctx context.Context, m *nats.Msg) error {
	return confirmation(c.store(ctx, m, false))
}

// errInDoubt means that a publish failed, but an earlier attempt may have stored the message.
var errInDoubt = errors.New("the queue's leader changed before it confirmed the message")

// store sends a message that has an ID, and returns the stream's reply. It repeats the message while
// an embedded queue changes its leader, which ends well within the duplicate window. inDoubt means
// that the caller's own attempt may have stored it.
func (c *conn) store(ctx context.Context, m *nats.Msg, inDoubt bool) (answer *nats.Msg, err error) {
	if c.elections == nil {
		return c.request(ctx, m)
	}
	err = c.elections.retry(ctx, func(ctx context.Context) error {
		attempt := nats.Msg{Subject: m.Subject, Header: m.Header, Data: m.Data}
		var err error
		answer, err = c.request(ctx, &attempt)
		err = confirmation(answer, err)
		inDoubt = inDoubt || ctx.Err() != nil || mayBeStored(err)
		return err
	})
	if err != nil && inDoubt && ctx.Err() == nil {
		err = fmt.Errorf("%w: %v", errInDoubt, err)
	}
	return answer, err
}

// mayBeStored reports whether a publish was interrupted by an election after it reached a server.
func mayBeStored(err error) bool {
	return isLeaderless(err) && !errors.Is(err, jetstream.ErrNoStreamResponse)
}

// confirmation parses a stream's reply to a publish.
func confirmation(answer *nats.Msg, err error) error {
	switch {
	case errors.Is(err, nats.ErrNoResponders):
		return jetstream.ErrNoStreamResponse
	case err != nil:
		return err
	case isPlainAck(answer.Data):
		return nil
	}
	var r struct {
		Error *jetstream.APIError `json:"error"`
		*jetstream.PubAck
	}
	switch err := json.Unmarshal(answer.Data, &r); {
	case err != nil:
		return jetstream.ErrInvalidJSAck
	case r.Error != nil:
		return fmt.Errorf("nats: %w", r.Error)
	case r.PubAck == nil || r.Stream == "":
		return jetstream.ErrInvalidJSAck
	}
	return nil
}

// isPlainAck recognizes the usual reply, such as {"stream":"ORDERS","seq":7}. This fast path
// matters because JSON decoding costs as much as the rest of the publish.
func isPlainAck(answer []byte) bool {
	const head = `{"stream":"`
	rest, ok := bytes.CutPrefix(answer, []byte(head))
	return ok && len(rest) > 0 && rest[0] != '"' && bytes.HasSuffix(rest, []byte("}")) &&
		bytes.Contains(rest, []byte(`,"seq":`)) && !bytes.Contains(rest, []byte(`"error"`))
}

// describeAck returns a stream's confirmation for the history. Like isPlainAck, it avoids decoding
// the usual reply.
func describeAck(answer []byte) string {
	stream, rest, _ := bytes.Cut(bytes.TrimPrefix(answer, []byte(`{"stream":"`)), []byte(`","seq":`))
	if string(bytes.TrimLeft(rest, "0123456789")) == "}" && !bytes.ContainsAny(stream, `"\`) {
		return placeOf(string(stream), string(rest[:len(rest)-1]))
	}
	var ack jetstream.PubAck
	if json.Unmarshal(answer, &ack) != nil {
		return ""
	}
	place := placeOf(ack.Stream, strconv.FormatUint(ack.Sequence, 10))
	if ack.Duplicate {
		place += ", duplicate"
	}
	return place
}

func placeOf(stream, sequence string) string { return "stream " + stream + ", sequence " + sequence }
