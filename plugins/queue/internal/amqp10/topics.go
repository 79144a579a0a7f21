package amqp10

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/Azure/go-amqp"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

// TopicPrefix marks an address as a topic on ActiveMQ.
const TopicPrefix = "topic://"

// These capabilities tell a JMS broker what kind of destination an address names.
const queueCapability, topicCapability = "queue", "topic"

var errNoTopics = errors.New("topic is not supported by RabbitMQ; set queue to a queue's name, or on a port to /exchanges/NAME/KEY")

func kindOf(to mq.Target) string {
	if to.Topic {
		return topicCapability
	}
	return queueCapability
}

// source returns what the location reads.
func (c *Config) source() mq.Target {
	return mq.Target{Queue: c.Queue, Topic: c.Topic || c.Subscription != ""}
}

// clientID identifies a durable subscription together with its name, so it is the same on every
// node. It includes the topic, because a broker empties a subscription whose topic changes.
func (c *Config) clientID() string {
	if c.Subscription == "" {
		return ""
	}
	return "fairlead-" + strings.TrimPrefix(c.Queue, TopicPrefix) + "-" + c.Subscription
}

// IsQualified reports whether an address has Artemis's form ADDRESS::QUEUE.
func IsQualified(address string) bool { return strings.Contains(address, "::") }

// linkAddress returns the broker's address of a queue or topic.
func (c *conn) linkAddress(to mq.Target) string {
	if to.Topic && c.product == classic && !strings.Contains(to.Queue, "://") {
		return TopicPrefix + to.Queue // it ignores the capability
	}
	return c.address(to.Queue)
}

// subscribe attaches a link to a topic, durably if the subscription has a name. Never close that
// link, only its connection: the broker would delete the subscription with its messages.
func (c *conn) subscribe(ctx context.Context, topic mq.Target, name string) (*amqp.Receiver, error) {
	options := &amqp.ReceiverOptions{Credit: -1, SourceCapabilities: []string{topicCapability}}
	if name != "" {
		options.Name = name
		options.SourceDurability = amqp.DurabilityUnsettledState
		options.SourceExpiryPolicy = amqp.ExpiryPolicyNever
		if c.product == artemis { // a new owner need not wait for the old one's connection to time out
			options.SourceCapabilities = append(options.SourceCapabilities, "shared")
		}
	}
	link, err := c.session.NewReceiver(ctx, c.linkAddress(topic), options)
	if err != nil {
		return nil, c.linkError(topic, err)
	}
	return link, nil
}

// targetCapabilities returns the capabilities of a sending link. With none, Artemis uses the address's
// own routing type. With the wrong one, it confirms a message to ADDRESS::QUEUE and drops it.
func (c *conn) targetCapabilities(to mq.Target) []string {
	if c.product == artemis && IsQualified(to.Queue) {
		return nil
	}
	return []string{kindOf(to)}
}

// checkArtemisTarget verifies that a target is the kind of destination that the port names. Artemis
// tells only a receiver. For a sender, it adds the other kind to the address, where nobody reads it.
func (c *conn) checkArtemisTarget(ctx context.Context, to mq.Target) error {
	if strings.HasPrefix(to.Queue, TopicPrefix) || strings.HasPrefix(to.Queue, "jms.topic.") {
		return nil // the acceptor's multicastPrefix decides
	}
	// A browser without credit gets no message, and does not count as a consumer.
	link, err := c.session.NewReceiver(ctx, to.Queue, &amqp.ReceiverOptions{
		Credit: -1, SourceCapabilities: []string{kindOf(to)}, SourceDistributionMode: amqp.SourceDistributionModeCopy,
	})
	if err == nil {
		return link.Close(ctx)
	}
	if c.isWrongKind(err) || IsQualified(to.Queue) && conditionOf(err) == amqp.ErrCondNotFound {
		return c.linkError(to, err)
	}
	return nil // the user may have only the send permission
}

func (c *conn) isWrongKind(err error) bool {
	return c.product == artemis && conditionOf(err) == amqp.ErrCondIllegalState
}

// conditionOf returns the broker's error condition, or "" if the error is not the broker's.
func conditionOf(err error) amqp.ErrCond {
	if refusal, ok := errors.AsType[*amqp.Error](err); ok && refusal != nil {
		return refusal.Condition
	}
	return ""
}

// linkError explains why a link was not attached.
func (c *conn) linkError(to mq.Target, err error) error {
	switch {
	case needsSession(err):
		return fmt.Errorf("queue %q requires sessions; set the sessions property: %w", to.Queue, err)
	case c.isWrongKind(err) && to.Topic:
		return fmt.Errorf("%q is a queue, not a topic; set queue instead of topic: %w", to.Queue, err)
	case c.isWrongKind(err):
		return fmt.Errorf("%q is a topic, not a queue; set topic instead of queue, and on a location also consumer, or name one subscriber's queue as %s::QUEUE: %w", to.Queue, to.Queue, err)
	}
	return fmt.Errorf("%s %q: %w", kindOf(to), to.Queue, err)
}
