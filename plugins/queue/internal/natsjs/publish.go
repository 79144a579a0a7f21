package natsjs

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// publish makes one attempt to publish a message, and returns nil only if a stream confirmed it.
// It returns the same errors as jetstream's PublishMsg, plus errLost. It is safe for concurrent
// use.
func (c *conn) publish(ctx context.Context, m *nats.Msg) error {
	return confirmation(c.request(ctx, m))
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
