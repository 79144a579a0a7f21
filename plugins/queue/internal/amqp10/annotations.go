package amqp10

import (
	"fmt"
	"slices"

	"github.com/Azure/go-amqp"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

const (
	// sequenceNumber is an Azure Service Bus annotation.
	sequenceNumber = "x-opt-sequence-number"
	// RabbitMQ 4 maps these annotations to the AMQP 0-9-1 properties type and app-id.
	annotationType, annotationAppID = "x-basic-type", "x-basic-app-id"
	// annotationDeaths is RabbitMQ's record of dead-lettering.
	annotationDeaths = "x-opt-deaths"
	// annotationCC is RabbitMQ's CC header in this protocol. It routes copies, so it travels as
	// escapedCC.
	annotationCC, escapedCC = "x-cc", "x-opt-fairlead-original-cc"
)

// brokerAnnotations are set by a broker to describe where and how it holds a message. They do not
// belong to the message, and some of them would affect the next broker's routing.
var brokerAnnotations = []string{
	"x-exchange", "x-routing-key", "x-stream-offset", "x-delivery-count", "x-acquired-count", "x-basic-delivery-mode", "x-basic-priority",
	"x-basic-expiration", "x-opt-rabbitmq-received-time", // RabbitMQ
	sequenceNumber, messageLockedUntil, "x-opt-enqueued-time", "x-opt-enqueue-sequence-number", "x-opt-lock-token", "x-opt-offset",
	"x-opt-message-state", "x-opt-partition-id", "x-opt-via-partition-key", // Azure Service Bus
	"x-opt-ingress-time", "x-opt-jms-dest", "x-opt-routing-type", // ActiveMQ Artemis
}

// readAnnotations copies a received message's annotations to m.
func readAnnotations(m *mq.Message, annotations amqp.Annotations) {
	m.Number, _ = annotations[sequenceNumber].(int64)
	m.Annotations = map[string]any{}
	for key, value := range annotations {
		switch name, named := key.(string); {
		case !named:
			m.Drop(fmt.Sprint("annotation ", key), "numeric annotation keys are reserved by AMQP 1.0")
		case name == annotationType:
			m.Type = mq.Text(value)
		case name == annotationAppID:
			m.AppID = mq.Text(value)
		case name == escapedCC && annotations[annotationCC] == nil:
			m.Annotations[annotationCC] = fromValue(value)
		case name != escapedCC && !slices.Contains(brokerAnnotations, name):
			m.Annotations[name] = fromValue(value)
		}
	}
}

// annotationsOf reverses readAnnotations.
func annotationsOf(m *mq.Message) amqp.Annotations {
	out := amqp.Annotations{}
	for name, value := range m.Annotations {
		if name == annotationCC {
			name = escapedCC
		}
		out[name], _ = toValue(value)
	}
	if was, ok := m.Raw.(*amqp.Message); ok && out[annotationDeaths] != nil {
		out[annotationDeaths] = was.Annotations[annotationDeaths] // RabbitMQ parses it, so keep its exact type
	}
	for name, value := range map[string]string{annotationType: m.Type, annotationAppID: m.AppID} {
		if value != "" {
			out[name] = value
		}
	}
	if len(out) == 0 {
		return nil
	}
	return out
}

// escapedPrefix is put before an application property that ActiveMQ Artemis would act on.
const escapedPrefix = "Fairlead-Original-"

var (
	// artemisRouting properties choose the queues that get a message.
	artemisRouting = []string{"_AMQ_ROUTE_TO", "_AMQ_ROUTING_TYPE"}
	// artemisIdentity properties would make one dead letter replace or suppress another, or make its body
	// count as compressed.
	artemisIdentity = []string{mq.HeaderArtemisID, "_AMQ_LVQ_NAME", artemisCompressed}
	artemisAll      = slices.Concat(artemisRouting, artemisIdentity)
)

// escapeArtemis renames such properties in place.
func escapeArtemis(properties map[string]any, deadLetter bool) {
	names := artemisRouting
	if deadLetter {
		names = artemisAll
	}
	for _, name := range names {
		rename(properties, name, escapedPrefix+name)
	}
}

// unescapeArtemis reverses escapeArtemis in place.
func unescapeArtemis(properties map[string]any) map[string]any {
	for _, name := range artemisAll {
		rename(properties, escapedPrefix+name, name)
	}
	return properties
}

func rename(properties map[string]any, from, to string) {
	if value, ok := properties[from]; ok {
		properties[to] = value
		delete(properties, from)
	}
}
