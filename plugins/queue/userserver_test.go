package main

import (
	"cmp"
	"context"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/fairlead-io/fairlead/internal/testkit/userserver"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
)

func TestUserServerWithJetStream(t *testing.T) {
	b := queuetest.NewUserBroker(t, "nats", "tls")
	options := []nats.Option{nats.UserInfo(b.User, b.Password), nats.Token(b.Token), nats.Timeout(queuetest.WaitTimeout)}
	if b.TLS != nil {
		options = append(options, nats.Secure(b.TLS))
	}
	if b.CredentialsFile != "" {
		options = append(options, nats.UserCredentials(b.CredentialsFile))
	}
	conn, err := nats.Connect(b.Broker, options...)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	js, err := jetstream.New(conn, jetstream.WithDefaultTimeout(queuetest.WaitTimeout))
	if err != nil {
		t.Fatal(err)
	}
	name := userserver.NewName()
	if _, err := js.CreateStream(t.Context(), jetstream.StreamConfig{Name: name, Subjects: []string{name}}); err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := js.DeleteStream(context.Background(), name); err != nil {
			t.Errorf("delete stream %s: %v", name, err)
		}
	}()
	port := queuetest.With(b.Properties, map[string]any{"stream": name, "subject": name})
	queuetest.RoundTrip(t, port, queuetest.With(port, map[string]any{"consumer": name, "ack_wait": "5s"}))
}

// withoutDeadLetters lets an AMQP location do without a second queue. The tests suspend nothing.
var withoutDeadLetters = map[string]any{"allow_loss": true}

func TestUserServerWithAMQP091(t *testing.T) {
	b := queuetest.NewUserBroker(t, "amqp", "amqps")
	config := amqp.Config{Vhost: cmp.Or(b.VirtualHost, "/"), TLSClientConfig: b.TLS}
	if b.User != "" {
		config.SASL = []amqp.Authentication{&amqp.PlainAuth{Username: b.User, Password: b.Password}}
	}
	scheme := "amqp://"
	if b.TLS != nil {
		scheme = "amqps://"
	}
	conn, err := amqp.DialConfig(scheme+b.Address, config)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	ch, err := conn.Channel()
	if err != nil {
		t.Fatal(err)
	}
	name := userserver.NewName()
	if _, err := ch.QueueDeclare(name, true, false, false, false, nil); err != nil {
		t.Fatal(err)
	}
	defer func() {
		if _, err := ch.QueueDelete(name, false, false, false); err != nil {
			t.Errorf("delete queue %s: %v", name, err)
		}
	}()
	p := queuetest.With(b.Properties, map[string]any{"queue": name})
	queuetest.RoundTrip(t, p, queuetest.With(p, withoutDeadLetters))
}

func TestUserServerWithAMQP10(t *testing.T) {
	b := queuetest.NewUserBroker(t, "amqp1", "amqps1")
	// IBM MQ allows no hyphens in names.
	if !strings.HasPrefix(strings.ReplaceAll(strings.ToLower(b.Queue), "_", "-"), userserver.Prefix) {
		t.Fatalf("AMQP 1.0 cannot create a queue; create an empty one whose name starts with %s, and set queue", userserver.Prefix)
	}
	queuetest.RoundTrip(t, b.Properties, queuetest.With(b.Properties, withoutDeadLetters))
}
