package amqp10

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/Azure/go-amqp"
	"github.com/google/uuid"
)

// A lock is renewed after a third of its duration, within these limits. The maximum guards
// against clock skew: locks last at least 5 seconds, and usually 30 or more.
const minRenewal, maxRenewal = time.Second, 10 * time.Second

func renewEvery(until time.Time) time.Duration {
	return min(max(time.Until(until)/3, minRenewal), maxRenewal)
}

// errLockLost means that the broker has reassigned a message or session to another receiver.
var errLockLost = errors.New("the lock was lost; the broker will redeliver the message")

// managementLink is a pair of links for requests to a queue's management node.
type managementLink struct {
	session  *amqp.Session
	requests *amqp.Sender
	replies  *amqp.Receiver
	replyTo  string
	// link names the receiver that holds the locks. Service Bus finds them by it.
	link string
}

func (c *conn) openManagementLink(ctx context.Context, queue, link string) (r *managementLink, err error) {
	r = &managementLink{replyTo: "fairlead-" + uuid.NewString(), link: link}
	if r.session, err = c.c.NewSession(ctx, nil); err != nil {
		return nil, err
	}
	node := queue + "/$management"
	if r.replies, err = r.session.NewReceiver(ctx, node, &amqp.ReceiverOptions{TargetAddress: r.replyTo}); err == nil {
		r.requests, err = r.session.NewSender(ctx, node, &amqp.SenderOptions{SourceAddress: r.replyTo})
	}
	if err != nil {
		r.close()
		return nil, err
	}
	return r, nil
}

// request runs a management operation. After any error other than errLockLost, the link is
// unusable.
func (r *managementLink) request(ctx context.Context, operation string, body map[string]any) error {
	err := r.requests.Send(ctx, &amqp.Message{
		Properties:            &amqp.MessageProperties{MessageID: uuid.NewString(), ReplyTo: &r.replyTo},
		ApplicationProperties: map[string]any{"operation": "com.microsoft:" + operation, "associated-link-name": r.link},
		Value:                 body,
	}, nil)
	if err != nil {
		return err
	}
	answer, err := r.replies.Receive(ctx, nil)
	if err != nil {
		return err
	}
	if err := r.replies.AcceptMessage(ctx, answer); err != nil {
		return err
	}
	if err := openEnvelope(answer); err != nil {
		return err
	}
	switch code := answer.ApplicationProperties["statusCode"]; code {
	case int32(http.StatusOK):
		return nil
	case int32(http.StatusGone):
		return errLockLost
	default:
		return fmt.Errorf("%s: status %v, %v", operation, code, answer.ApplicationProperties["statusDescription"])
	}
}

func (r *managementLink) renewSession(ctx context.Context, id string) error {
	return r.request(ctx, "renew-session-lock", map[string]any{"session-id": id})
}

// renewMessages renews all of the locks or none of them.
func (r *managementLink) renewMessages(ctx context.Context, tokens []amqp.UUID) error {
	return r.request(ctx, "renew-lock", map[string]any{"lock-tokens": tokens})
}

func (r *managementLink) close() {
	if r == nil || r.session == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	_ = r.session.Close(ctx)
}
