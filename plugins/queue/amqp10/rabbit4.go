package amqp10

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/Azure/go-amqp"
	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/plugins/queue/mq"
)

// managementNode answers HTTP requests that come as messages, on two links with the same name
// (deps/rabbit/src/rabbit_amqp_management.erl).
const managementNode = "/management"

// paired marks a link as one of these two.
var paired = map[string]any{"paired": true}

// managementAnswers attaches the link for the answers. credit is as in [amqp.ReceiverOptions].
func managementAnswers(ctx context.Context, s *amqp.Session, name string, credit int32) (*amqp.Receiver, error) {
	return s.NewReceiver(ctx, managementNode, &amqp.ReceiverOptions{Name: name, TargetAddress: name, Properties: paired, Credit: credit})
}

// roundsByDrain returns the confirmation of acknowledgements on the session: RabbitMQ 4 answers the
// draining of an idle link after everything earlier on the session. A message would not do, because
// the broker takes none while it is short of memory or disk.
func roundsByDrain(ctx context.Context, s *amqp.Session) (*mq.Rounds, error) {
	idle, err := managementAnswers(ctx, s, "fairlead-"+uuid.NewString(), -1)
	if err != nil {
		return nil, fmt.Errorf("link for confirmations: %w", err)
	}
	// Callers have a deadline and end the connection after it.
	return &mq.Rounds{Ask: func() error { return drain(context.Background(), idle) }}, nil
}

// checkRabbit4 checks that a queue exists and keeps its messages. The error is errBlocked if the
// broker cannot be asked now.
func (b *broker) checkRabbit4(ctx context.Context, c *conn, queue string) error {
	address := c.address(queue)
	if !strings.HasPrefix(address, "/queues/") {
		return nil // the broker gives a message back if an exchange has no queue for the message
	}
	answer, err := c.get(ctx, address, b.cfg.Servers.Timeout/4)
	var said *amqp.Error
	switch {
	case errors.As(err, &said) && said.Condition == amqp.ErrCondUnauthorizedAccess:
		return nil // the queue's own link shows what the login may do
	case err != nil:
		return fmt.Errorf("queue %q: %w", queue, err)
	}
	status := ""
	if answer.Properties != nil {
		status = text(answer.Properties.Subject)
	}
	facts, _ := answer.Value.(map[string]any)
	switch {
	case status != "200":
		return fmt.Errorf("queue %q: the broker answers %s: %v", queue, status, answer.Value)
	case b.cfg.AllowLoss:
	case facts["durable"] == false:
		return mq.Transient(queue)
	case facts["auto_delete"] == true:
		return mq.AutoDeleted(queue)
	}
	return nil
}

// get asks the management node about a path, on a separate session of a connection that has no links
// yet. The error is errBlocked if the request cannot be written within the time.
func (c *conn) get(ctx context.Context, path string, writeWithin time.Duration) (*amqp.Message, error) {
	s, err := c.c.NewSession(ctx, nil)
	if err != nil {
		return nil, err
	}
	name, settled := "fairlead-"+uuid.NewString(), amqp.SenderSettleModeSettled
	answers, err := managementAnswers(ctx, s, name, 1)
	if err != nil {
		return nil, err
	}
	requests, err := s.NewSender(ctx, managementNode, &amqp.SenderOptions{Name: name, SourceAddress: name, Properties: paired, SettlementMode: &settled})
	if err != nil {
		return nil, err
	}
	// The broker refuses a request that overtakes the credit for the answer.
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
	go func() { writtenCh <- requests.Send(context.Background(), request, nil) }() // ends with the connection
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
	return answers.Receive(ctx, nil)
}
