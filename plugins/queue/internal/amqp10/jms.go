package amqp10

import (
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/Azure/go-amqp"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
	"github.com/fairlead-io/fairlead/sdk"
)

// jmsProduct is a JMS broker that needs treatment of its own.
type jmsProduct int

const (
	notActiveMQ jmsProduct = iota
	artemis
	classic
)

// productOf interprets the product name in a broker's open frame.
func productOf(name string) jmsProduct {
	switch {
	case strings.Contains(name, "artemis"):
		return artemis
	case name == "ActiveMQ":
		return classic
	}
	return notActiveMQ
}

// annotationJMSType tells a JMS client which class of message to create, without a look at the body.
const annotationJMSType = "x-opt-jms-msg-type"

// The values of annotationJMSType, from the AMQP JMS Mapping.
const (
	jmsEmpty int8 = iota
	jmsObject
	jmsMap
	jmsBytes
	jmsStream
	jmsText
)

// correctJMSType replaces a class that cannot hold the body, as after a step.
func correctJMSType(m *amqp.Message) {
	class, ok := m.Annotations[annotationJMSType].(int8)
	if !ok || fitsJMSType(m, class) {
		return
	}
	if _, isText := m.Value.(string); isText {
		m.Annotations[annotationJMSType] = jmsText
	} else {
		m.Annotations[annotationJMSType] = jmsBytes
	}
}

func fitsJMSType(m *amqp.Message, class int8) bool {
	if _, isText := m.Value.(string); isText {
		return class == jmsText || class == jmsObject
	}
	if m.Data == nil { // any other kind of body is the sender's own choice
		return true
	}
	switch class {
	case jmsText:
		return utf8.Valid(m.GetData())
	case jmsObject:
		return text(m.Properties.ContentType) == "application/x-java-serialized-object"
	case jmsEmpty, jmsMap, jmsStream:
		return len(m.GetData()) == 0
	}
	return true
}

// fitActiveMQ adapts the result of mq.Message.Fit to ActiveMQ.
func (b *broker) fitActiveMQ(m *mq.Message, product jmsProduct, deliveryID string) {
	if m.Raw == nil {
		m.To = "" // a consumer would take the previous queue for JMSDestination
	}
	// A data section becomes a TextMessage if its content type is textual.
	if b.cfg.AlwaysBytes && m.BodyKind == mq.BodyBytes {
		m.BodyKind = mq.BodyBinaryValue
	}
	for name, value := range m.Headers {
		if _, isBinary := value.([]byte); isBinary && product == classic {
			m.Drop("type of header "+name, "ActiveMQ Classic's JMS transformer turns binary properties into text")
		}
	}
	if b.cfg.Deduplicate && product == artemis {
		m.SetDuplicateID(deliveryID)
	}
}

// checkExpiry refuses a message that ActiveMQ would confirm, and then give to no consumer.
func (b *broker) checkExpiry(m *mq.Message, product jmsProduct) error {
	expired := !m.ExpiresAt.IsZero() && m.ExpiresAt.Before(time.Now())
	if !expired || product == notActiveMQ || b.cfg.AllowLoss {
		return nil
	}
	return sdk.Permanent(fmt.Errorf("the message expired at %s, so no consumer would get it; discard it, or set properties.time_to_live on the port and resume it; to let the broker drop such messages, set allow_loss: true", mq.Text(m.ExpiresAt)))
}
