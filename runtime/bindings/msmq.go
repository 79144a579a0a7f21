package bindings

import (
	"strings"
	"time"
)

// defaultBroker is the address of a broker on the same machine as the node.
const defaultBroker = "nats://127.0.0.1:4222"

// queueOf writes the broker settings and returns the queue's name, which is the last element of
// FORMATNAME:DIRECT=OS:host\PRIVATE$\NAME.
func (e *entry) queueOf() string {
	address := e.props.text("queue")
	if address == "" {
		address = e.address
	}
	name := slug(address[strings.LastIndexAny(address, `\/`)+1:], 60)
	if name == "" {
		name = e.name
	}
	broker := e.c.options.Broker
	if broker == "" {
		broker = defaultBroker
		e.lacks("needs a broker that replaces MSMQ; pass --broker")
	}
	e.note("MSMQ is not supported, so %s was replaced by a queue on broker %s (see --broker); the programs that use the queue must switch to it", shortened(address), broker)
	e.settings.add("broker", broker, "")
	e.settings.add("stream", strings.ToUpper(name), "")
	return name
}

func receiveMSMQ(e *entry, _ *section) (string, time.Duration) {
	name := e.queueOf()
	e.settings.add("subject", name, "")
	e.settings.add("consumer", "fairlead", "")
	e.ordered, e.stops = e.props.flag("serialProcessing"), strings.EqualFold(e.props.text("onFailure"), "stopOnFailure")
	e.props.ignore("batchSize", "transactional", "uri", "userName", "password")
	return "queue", 0
}

func sendMSMQ(e *entry) string {
	name := e.queueOf()
	e.settings.add("subject", name, "")
	e.settings.add("create", true, "")
	e.props.ignore("transactional", "uri", "userName", "password", "maximumMessageSize", "timeOut", "timeOutUnits", "priority", "recoverable", "segmentationSupport", "sendBatchSize", "sendQueueName", "bodyType", "useDeadLetterQueue")
	return "queue"
}
