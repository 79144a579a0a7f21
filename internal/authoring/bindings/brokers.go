package bindings

import "strings"

var brokerKinds = map[string]string{
	"embedded": "embedded", "nats": "nats", "tls": "nats", "kafka": "kafka", "kafkas": "kafka",
	"amqp": "amqp", "amqps": "amqp", "amqp1": "amqp", "amqps1": "amqp",
}

// brokerKind returns "" for a URL that the queue adapter would refuse.
func brokerKind(broker string) string {
	scheme, rest, found := strings.Cut(broker, ":")
	switch {
	case strings.HasPrefix(broker, "${"): // only a node can resolve it
		return "nats"
	case !found || strings.Contains(rest, "@"):
		return ""
	}
	return brokerKinds[strings.ToLower(scheme)]
}

// brokerQueue writes the settings that select a queue, which differ for each kind of broker.
func (e *entry) brokerQueue(broker, name string, receiving bool) {
	e.settings.add("broker", broker, "")
	switch brokerKind(broker) {
	case "embedded":
		e.set("queue", name)
	case "amqp":
		e.set("queue", name)
		e.note("create queue %s on the broker, and set user and password", name)
		if receiving {
			e.set("dead_letter_queue", name+".dead")
			e.note("create queue %s.dead for suspended messages", name)
		}
	case "kafka":
		e.set("topic", name)
		e.note("create topic %s on the broker", name)
		if receiving {
			e.set("consumer", "fairlead-"+name)
		}
	default:
		e.set("stream", strings.ToUpper(name))
		e.set("subject", name)
		if receiving {
			e.set("consumer", "fairlead")
		} else {
			e.set("create", true)
		}
	}
}
