package servers

import (
	"fmt"
	"testing"
)

// The adapter's tests rely on the application to send and report messages faithfully.
func TestJMSApplication(t *testing.T) {
	brokers := map[string]*ActiveMQ{
		"artemis": StartArtemis(t, "REQUIRE_LOGIN=1", "AUTO_CREATE=0", "QUEUES=orders", "TOPICS=prices::shop,web"),
		"classic": StartClassic(t),
	}
	for name, b := range brokers {
		for _, provider := range []JMSProvider{b.Native, Qpid} {
			t.Run(name+"/"+string(provider), func(t *testing.T) {
				checkBodies(t, b.Connect(t, provider))
				checkReply(t, b.Connect(t, provider), b.Connect(t, provider))
				checkDurableSubscription(t, b, provider)
			})
		}
	}
}

func checkBodies(t *testing.T, j *JMS) {
	describe := func(m JMSMessage) string {
		return fmt.Sprintln(m.Kind, m.Body(), m.Map, m.Stream, m.Type, m.Properties["size"])
	}
	sent := []JMSMessage{
		{Kind: TextMessage, Text: "Grüße", Type: "greeting", Properties: map[string]JavaValue{"size": Java(int64(5))}},
		{Kind: BytesMessage, Bytes: []byte{0, 255}},
		{Kind: MapMessage, Map: map[string]JavaValue{"class": {"Character", "B"}, "weight": Java(2.5)}},
		{Kind: StreamMessage, Stream: []JavaValue{Java(7), Java(true), Java([]byte{1})}},
		{Kind: ObjectMessage, Text: "serialized"},
		{Kind: EmptyMessage},
	}
	j.Send(t, "orders", sent...)
	if n := len(j.Browse(t, "orders")); n != len(sent) {
		t.Errorf("browsed %d messages, want %d", n, len(sent))
	}
	for i, m := range j.Receive(t, "orders", len(sent)) {
		if got, want := describe(m), describe(sent[i]); got != want {
			t.Errorf("received %q, want %q", got, want)
		}
	}
}

func checkReply(t *testing.T, caller, service *JMS) {
	replies := caller.TemporaryQueue(t)
	ids := caller.Send(t, "orders", JMSMessage{ReplyTo: replies})
	request := service.Receive(t, "orders", 1)[0]
	service.Send(t, request.ReplyTo, JMSMessage{CorrelationID: request.ID})
	if got := caller.Receive(t, replies, 1)[0].CorrelationID; got != ids[0] {
		t.Errorf("the reply's correlation ID is %q, want %q", got, ids[0])
	}
}

func checkDurableSubscription(t *testing.T, b *ActiveMQ, provider JMSProvider) {
	const topic = "topic://prices"
	subscribe := func() *JMS {
		j := b.ConnectWith(t, provider, JMSOptions{ClientID: string(provider)})
		j.Subscribe(t, topic, "audit")
		return j
	}
	subscribe().Close(t)
	b.Connect(t, provider).Send(t, topic, JMSMessage{Text: "9.99"})
	subscribe().Receive(t, topic, 1)
}
