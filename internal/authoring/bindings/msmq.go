package bindings

import (
	"cmp"
	"strings"
	"time"
)

// defaultBroker is the address of a broker on the same machine as the node.
const defaultBroker = "nats://127.0.0.1:4222"

// replaceMSMQ writes the settings of a queue that is named after the last element of
// FORMATNAME:DIRECT=OS:host\PRIVATE$\NAME.
func (e *entry) replaceMSMQ(receiving bool) {
	address := e.props.text("queue")
	if address == "" {
		address = e.address
	}
	name := e.queueName(address)
	broker := e.c.options.Broker
	if brokerKind(broker) == "" {
		broker = defaultBroker
		e.block(causeAdapter.of("MSMQ"), e.at, "needs a broker that replaces MSMQ; pass --broker with embedded: or a NATS, AMQP or Kafka URL without credentials")
	}
	e.note("MSMQ is not supported, so %s was replaced by a queue on broker %s (see --broker); the programs that use the queue must switch to it, unless you use the relay in docs/how-to/msmq.md instead", shortened(address), broker)
	e.brokerQueue(broker, name, receiving)
}

// queueName gives each MSMQ address its own name, so that queues on different machines stay apart.
func (e *entry) queueName(address string) string {
	c, key := e.c, strings.ToLower(address)
	base := cmp.Or(slug(address[strings.LastIndexAny(address, `\/`)+1:], 50), e.name)
	if c.queues[key] == "" {
		c.queues[key] = c.queueNames.of(base, "queue")
	}
	if c.queues[key] != slug(base, 50) {
		e.lacks("another MSMQ address also ends in %s, so this queue is named %s; if both are the same queue, give them the same name", base, c.queues[key])
	}
	return c.queues[key]
}

func receiveMSMQ(e *entry, _ *section) (string, time.Duration) {
	e.replaceMSMQ(true)
	e.ordered, e.stops = e.props.flag("serialProcessing"), strings.EqualFold(e.props.text("onFailure"), "stopOnFailure")
	e.props.ignore("batchSize", "transactional", "uri", "userName", "password")
	return "queue", 0
}

func sendMSMQ(e *entry) string {
	e.replaceMSMQ(false)
	e.props.ignore("transactional", "uri", "userName", "password", "maximumMessageSize", "timeOut", "timeOutUnits", "priority", "recoverable", "segmentationSupport", "sendBatchSize", "sendQueueName", "bodyType", "useDeadLetterQueue")
	return "queue"
}
