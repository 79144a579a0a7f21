package main

import (
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"
	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
)

func addressed(t *testing.T, to string) *sdk.Message {
	return messageWith(t, to, map[string]string{"custom.to": to})
}

func TestMessagesChooseTheirTopic(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 1, "orders.de", "orders.fr", "payments")
	settings := map[string]any{"topic": "{{custom.to}}", "destinations": []string{"orders.*"}}
	port := k.Port(t, settings)
	mustRefuse(t, port, addressed(t, "payments"), "matches none")
	mustRefuse(t, port, addressed(t, "orders.xx"), "UNKNOWN_TOPIC")
	mustRefuse(t, port, messageWith(t, "x", nil), "topic: the message has no")
	for _, topic := range []string{"orders.de", "orders.fr"} {
		m := addressed(t, topic)
		mustSend(t, port, m)
		if got := k.Records(t, topic); len(got) != 1 || string(got[0].Value) != topic {
			t.Errorf("%s has %v", topic, got)
		}
		if got, err := k.Port(t, settings).(sdk.Prober).Probe(t.Context(), m); got != sdk.Arrived {
			t.Errorf("another owner's probe of %s: got %v, %v", topic, got, err)
		}
	}
	queuetest.AwaitCheck(t, port.(sdk.ConnectionChecker))
	settings["destinations"] = []string{"orders.*", "mistyped"}
	queuetest.WantProblem(t, false, k.Properties(settings), "mistyped")

	k.Down(t)
	settings["timeout"] = "200ms"
	port = k.Port(t, settings)
	if err := port.Send(t.Context(), addressed(t, "orders.de")); !sdk.IsDisconnected(err) {
		t.Errorf("during an outage: got %v, want the port to wait", err)
	}
	if port.(sdk.ConnectionChecker).CheckConnection(t.Context()) == nil {
		t.Error("the connection check missed the outage")
	}
}

func TestMessagesChooseTheirSubject(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{Duplicates: 100 * time.Millisecond})
	port := queuetest.NewStreamSink(t, b.Server.URL(), map[string]any{"subject": "{{ custom.to }}", "destinations": []string{"*"}})
	first := addressed(t, "orders.de")
	mustSend(t, port, first)
	for subject, reason := range map[string]string{
		"payments": "does not include", "$JS.API.STREAM.PURGE.ORDERS": "does not include",
		"orders.a b": "space", "orders.*": "wildcard", "orders.": "empty token", "orders." + strings.Repeat("x", 5000): "longer",
	} {
		if port.(sdk.AsyncSink).Start(t.Context(), addressed(t, subject), func(error) {}) {
			t.Errorf("the port published to %q", subject)
		}
		mustRefuse(t, port, addressed(t, subject), reason)
	}
	doneCh := make(chan error, 1)
	port.(sdk.AsyncSink).Start(t.Context(), addressed(t, "orders.fr"), func(err error) { doneCh <- err })
	if err := await.Receive(t, "the confirmation", doneCh); err != nil {
		t.Fatal(err)
	}
	if got := b.Messages(t, "ORDERS"); len(got) != 2 || got[0].Subject != "orders.de" || got[1].Subject != "orders.fr" {
		t.Errorf("the stream has %v", got)
	}
	await.Until(t, "a probe beyond the duplicate window finds the message", func() bool {
		got, _ := port.Probe(t.Context(), first)
		return got == sdk.Arrived
	})
}

func TestAnErrorNamesTheChosenSubject(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{MaxMsgs: 1, Discard: jetstream.DiscardNew})
	port := queuetest.NewStreamSink(t, b.Server.URL(), map[string]any{"subject": "orders.{{custom.to}}", "destinations": []string{"*"}})
	mustSend(t, port, addressed(t, "de"))
	if err := port.Send(t.Context(), addressed(t, "fr")); err == nil || !strings.Contains(err.Error(), "publish to orders.fr:") {
		t.Errorf("got %v, want it to name the subject", err)
	}
}

func TestChosenSubjectNeedsAConsumerWithInterestRetention(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	stream := b.Stream(t, jetstream.StreamConfig{Retention: jetstream.InterestPolicy})
	if _, err := stream.CreateConsumer(t.Context(), jetstream.ConsumerConfig{Durable: "de", FilterSubject: "orders.de"}); err != nil {
		t.Fatal(err)
	}
	port := queuetest.NewStreamSink(t, b.Server.URL(), map[string]any{"subject": "orders.{{custom.to}}", "destinations": []string{"*"}})
	mustSend(t, port, addressed(t, "de"))
	mustRefuse(t, port, addressed(t, "fr"), "no consumer")
}

func (r *rabbit) choosesRoutingKeys(t *testing.T) {
	queues, user := []string{r.bound(t), r.bound(t)}, r.user(t)
	r.eval(t, `ok = rabbit_auth_backend_internal:set_topic_permissions(<<%q>>, <<"/">>, <<"amq.topic">>, <<"^queue-">>, <<".*">>, <<"test">>).`, user)
	port := r.sender(t, "amqp", map[string]any{
		"user": user, "password": "first", "exchange": "amq.topic", "routing_key": "{{custom.to}}", "destinations": []string{"queue-*", "denied"},
	})
	for key, reason := range map[string]string{
		"other": "matches none", "queue-unbound": `routing key "queue-unbound"`, "denied": "ACCESS_REFUSED", "queue-" + strings.Repeat("x", 300): "allows 255",
	} {
		mustRefuse(t, port, addressed(t, key), reason)
	}
	for _, queue := range queues {
		mustSend(t, port, addressed(t, queue))
		if got := r.messages(t, queue); len(got) != 1 || got[0].RoutingKey != queue {
			t.Errorf("%s has %v", queue, got)
		}
	}
	full := r.queue(t, amqp.Table{"x-max-length": 0, "x-overflow": "reject-publish"})
	if err := r.channel(t).QueueBind(full, full, "amq.topic", false, nil); err != nil {
		t.Fatal(err)
	}
	var err error
	await.Until(t, "the full queue rejects a message", func() bool {
		err = port.Send(t.Context(), addressed(t, full))
		return err != nil
	})
	if !strings.Contains(err.Error(), `routing key "`+full+`" rejected`) {
		t.Errorf("got %v, want it to name the key %s", err, full)
	}
}

func (b activeMQ) choosesTopics(t *testing.T, app *servers.JMS) {
	topics := []string{queuetest.NewID(t), queuetest.NewID(t)}
	port := b.port(t, map[string]any{"topic": "{{custom.to}}", "destinations": topics})
	queuetest.AwaitCheck(t, port.(sdk.ConnectionChecker))
	mustRefuse(t, port, addressed(t, "other"), "matches none")
	for _, topic := range topics {
		app.Subscribe(t, "topic://"+topic, "")
		mustSend(t, port, addressed(t, topic))
		if got := bodies(app.Receive(t, "topic://"+topic, 1)); got != topic {
			t.Errorf("the subscriber of %s got %q", topic, got)
		}
	}
}
