package amqp10

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/Azure/go-amqp"
	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

// managementNode serves HTTP-style requests sent as messages over a pair of links with the same
// name (deps/rabbit/src/rabbit_amqp_management.erl).
const managementNode = "/management"

// paired marks a link as part of such a pair.
var paired = map[string]any{"paired": true}

// managementReplies attaches the reply link. credit is as in [amqp.ReceiverOptions].
func managementReplies(ctx context.Context, s *amqp.Session, name string, credit int32) (*amqp.Receiver, error) {
	return s.NewReceiver(ctx, managementNode, &amqp.ReceiverOptions{Name: name, TargetAddress: name, Properties: paired, Credit: credit})
}

// drainBarrier returns an ack barrier for the session. RabbitMQ 4 answers a drain on an idle
// link only after it has processed everything earlier on the session. Sending a message would
// not work, because the broker blocks publishers while it is low on memory or disk.
func drainBarrier(ctx context.Context, s *amqp.Session) (*mq.AckBarrier, error) {
	idle, err := managementReplies(ctx, s, "fairlead-"+uuid.NewString(), -1)
	if err != nil {
		return nil, fmt.Errorf("link for confirmations: %w", err)
	}
	// Callers have a deadline and kill the connection when it expires.
	return &mq.AckBarrier{Ask: func() error { return drain(context.Background(), idle) }}, nil
}

// checkRabbit4 verifies that a queue exists and keeps its messages. It returns errBlocked if the
// broker is not accepting requests.
func (b *broker) checkRabbit4(ctx context.Context, c *conn, queue string, source bool) error {
	address := c.address(queue)
	if name, old := strings.CutPrefix(address, "/amq/queue/"); old {
		address = "/queues/" + name
	}
	if source && !b.cfg.AllowLoss && (strings.HasPrefix(address, "/exchange/") || strings.HasPrefix(address, "/topic/")) {
		return fmt.Errorf("%s is not a queue, so the location would miss every message published while it is not connected; bind a durable queue and read that, or set allow_loss: true", queue)
	}
	if !strings.HasPrefix(address, "/queues/") {
		return nil // the broker releases messages that an exchange cannot route
	}
	answer, err := c.get(ctx, address, b.cfg.Servers.Timeout/4)
	var amqpErr *amqp.Error
	switch {
	case errors.As(err, &amqpErr) && amqpErr.Condition == amqp.ErrCondUnauthorizedAccess:
		return nil // attaching to the queue will reveal any missing permission
	case err != nil:
		return fmt.Errorf("queue %q: %w", queue, err)
	}
	status := ""
	if answer.Properties != nil {
		status = text(answer.Properties.Subject)
	}
	facts, _ := answer.Value.(map[string]any)
	arguments := mq.QueueArguments{}
	if declared, ok := facts["arguments"].(map[string]any); ok && declared != nil {
		arguments = declared
	}
	arguments["x-queue-type"] = facts["type"]
	if !source {
		b.capacity.Store(arguments.Capacity())
	}
	switch {
	case status != "200":
		return fmt.Errorf("queue %q: the broker returned status %s: %v", queue, status, answer.Value)
	case b.cfg.AllowLoss:
	case facts["durable"] == false:
		return mq.Transient(queue)
	case facts["auto_delete"] == true:
		return mq.AutoDeleted(queue)
	case source && arguments.IsStream():
		return mq.Stream(queue)
	default:
		if err := arguments.CheckRetention(queue); err != nil && !source && queue != b.cfg.DeadLetters {
			return err
		}
		b.cfg.warn(queue, arguments.Warning(queue, queue == b.cfg.DeadLetters))
	}
	return nil
}

// get sends a GET request to the management node on a separate session. The connection must have
// no links yet. It returns errBlocked if the request cannot be written within writeWithin.
func (c *conn) get(ctx context.Context, path string, writeWithin time.Duration) (*amqp.Message, error) {
	s, err := c.c.NewSession(ctx, nil)
	if err != nil {
		return nil, err
	}
	name, settled := "fairlead-"+uuid.NewString(), amqp.SenderSettleModeSettled
	answers, err := managementReplies(ctx, s, name, 1)
	if err != nil {
		return nil, err
	}
	requests, err := s.NewSender(ctx, managementNode, &amqp.SenderOptions{Name: name, SourceAddress: name, Properties: paired, SettlementMode: &settled})
	if err != nil {
		return nil, err
	}
	// The broker rejects a request that arrives before the credit for its reply.
	select {
	case <-c.wire.creditCh:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	request := &amqp.Message{
		Properties: &amqp.MessageProperties{MessageID: name, To: &path, Subject: pointer("GET"), ReplyTo: pointer("$me")},
		Value:      amqp.Null{},
	}
	// The library ignores the context while the session's window is closed.
	writtenCh := make(chan error, 1)
	go func() { writtenCh <- requests.Send(context.Background(), request, nil) }() // returns when the connection ends
	late := time.NewTimer(writeWithin)
	defer late.Stop()
	select {
	case err = <-writtenCh:
	case <-late.C:
		err = errBlocked
	}
	if err != nil {
		return nil, err
	}
	answer, err := answers.Receive(ctx, nil)
	if err != nil {
		return nil, err
	}
	return answer, openEnvelope(answer)
}
