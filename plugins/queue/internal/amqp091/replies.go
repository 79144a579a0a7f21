package amqp091

import (
	"context"
	"errors"
	"fmt"
	"strings"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

// directReplyPrefix starts the addresses of RabbitMQ's direct reply-to, which can contain slashes.
const directReplyPrefix = "amq.rabbitmq.reply-to."

// resolveReply returns the exchange and the routing key for a reply. Spring AMQP writes EXCHANGE/KEY,
// but that is also a valid name for a queue, which takes precedence.
func (c *conn) resolveReply(ctx context.Context, to mq.Target) (exchange, key string, err error) {
	if to.Exchange+to.RoutingKey == "" || strings.HasPrefix(to.Queue, directReplyPrefix) || len(to.Queue) > maxShort {
		return "", to.Queue, nil
	}
	_, err = c.findQueue(ctx, to.Queue)
	isHidden := hasCode(err, amqp.AccessRefused)
	switch {
	case err == nil, hasCode(err, amqp.ResourceLocked), isHidden && to.Exchange == "":
		return "", to.Queue, nil
	case !isHidden && !hasCode(err, amqp.NotFound):
		return "", "", err
	case to.Exchange == "":
		return "", to.RoutingKey, nil
	}
	err = c.checkExchange(ctx, to.Exchange)
	if hasCode(err, amqp.NotFound) || hasCode(err, amqp.AccessRefused) {
		if isHidden {
			return "", to.Queue, nil
		}
		err = to.Refused(err)
	}
	return to.Exchange, to.RoutingKey, err
}

func hasCode(err error, code int) bool {
	refusal, ok := errors.AsType[*amqp.Error](err)
	return ok && refusal.Code == code
}

func missingReplyQueue(name string) error {
	if exchange, _, ok := strings.Cut(name, "/"); ok {
		return fmt.Errorf("queue %q does not exist; if it means an exchange and a routing key, add %q to reply_addresses and check the user's permissions", name, exchange+"/*")
	}
	return fmt.Errorf("queue %q does not exist; if the requester has disconnected, discard this reply", name)
}
