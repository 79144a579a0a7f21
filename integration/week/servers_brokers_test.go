//go:build linux

package week

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	amqp "github.com/rabbitmq/amqp091-go"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func connectBroker(t *testing.T, e *endpoint) {
	switch scheme, _, _ := strings.Cut(e.property("broker"), ":"); scheme {
	case "nats":
		connectJetStream(t, e)
	case "amqps":
		connectRabbitMQ(t, e)
	case "kafkas":
		connectKafka(t, e)
	case "embedded":
		connectEmbeddedQueue(t, e)
	}
}

func connectJetStream(t *testing.T, e *endpoint) {
	s := servers.Start(t, "nats")
	e.values["broker"] = "nats://" + e.via(t, s.Address(0))
	e.usePassword(t, s)
	var js jetstream.JetStream
	login := func() {
		js = testserver.ConnectJetStream(t, "nats://"+s.Address(0), nats.UserInfo(s.Info["user"], s.Info["password"]), nats.NoReconnect())
	}
	login()
	e.changePassword = func(t *testing.T) string {
		s.ChangePassword(t, secondPassword)
		login()
		return secondPassword
	}

	name, subject := e.property("stream"), cmp.Or(e.property("subject"), "records")
	for stream, subject := range map[string]string{name: subject, "DEAD": "dead.>"} {
		_, err := js.CreateStream(t.Context(), jetstream.StreamConfig{Name: stream, Subjects: []string{subject}})
		must(t, err)
	}
	e.versions = true
	e.put = func(it *item) error {
		_, err := js.Publish(t.Context(), subject, []byte(it.content))
		return err
	}
	next := uint64(1)
	e.take = func() (taken []arrival, err error) {
		stream, err := js.Stream(t.Context(), name)
		if err != nil {
			return nil, err
		}
		for ; next <= stream.CachedInfo().State.LastSeq; next++ {
			m, err := stream.GetMsg(t.Context(), next)
			if err != nil {
				return taken, err
			}
			taken = append(taken, arrival{content: string(m.Data), at: m.Time})
		}
		return taken, nil
	}
}

func connectRabbitMQ(t *testing.T, e *endpoint) {
	s := servers.Start(t, "rabbitmq", "PLUGINS=", "START_TIMEOUT=300")
	e.values["broker"] = "amqps://" + e.via(t, s.Address(1))
	e.usePassword(t, s)
	e.changePassword = func(t *testing.T) string {
		s.Control(t, "rabbitmqctl", "change_password", s.Info["user"], secondPassword)
		return secondPassword
	}
	conn, err := amqp.Dial(fmt.Sprintf("amqp://%s:%s@%s", s.Info["user"], firstPassword, s.Address(0)))
	must(t, err)
	t.Cleanup(func() { conn.Close() })
	channel, err := conn.Channel()
	must(t, err)
	for _, key := range []string{"queue", "dead_letter_queue"} {
		_, err := channel.QueueDeclare(e.property(key), true, false, false, false, nil)
		must(t, err)
	}
	e.put = func(it *item) error {
		m := amqp.Publishing{MessageId: it.tag(), DeliveryMode: amqp.Persistent, Body: []byte(it.content)}
		return channel.PublishWithContext(t.Context(), "", e.property("queue"), false, false, m)
	}
}

// proxiedListener makes the Kafka broker advertise its proxy.
type proxiedListener struct {
	net.Listener
	proxy string
}

func (l proxiedListener) Addr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(l.proxy))
}

func connectKafka(t *testing.T, e *endpoint) {
	user, topic := e.property("user"), e.property("topic")
	listener, err := tls.Listen("tcp", "127.0.0.1:0", e.app.week.tlsConfig())
	must(t, err)
	address := listener.Addr().String()
	proxied := proxiedListener{listener, e.via(t, address)}
	broker, err := kfake.NewCluster(
		kfake.NumBrokers(1), kfake.SeedTopics(1, topic), kfake.EnableSASL(), kfake.Superuser("SCRAM-SHA-512", user, firstPassword),
		kfake.ListenFn(func(_, _ string) (net.Listener, error) { return proxied, nil }),
	)
	must(t, err)
	t.Cleanup(broker.Close)
	e.values["broker"] = "kafkas://" + proxied.proxy
	e.useSecret("password", firstPassword)
	e.atLeastOnce = true

	dialer := tls.Dialer{Config: e.app.week.tlsConfig()}
	client, err := kgo.NewClient(
		kgo.SeedBrokers(address), kgo.ConsumeTopics(topic), kgo.SASL(scram.Auth{User: user, Pass: firstPassword}.AsSha512Mechanism()),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.Dialer(func(ctx context.Context, _, _ string) (net.Conn, error) {
			return dialer.DialContext(ctx, "tcp", address)
		}),
	)
	must(t, err)
	t.Cleanup(client.Close)
	e.put = func(it *item) error {
		line := struct{ Key, Value string }{it.tag(), it.content}
		if e.Properties["batch"] != nil { // the sample is a line of a batch
			if err := json.Unmarshal([]byte(it.content), &line); err != nil {
				return err
			}
		}
		return client.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Key: []byte(line.Key), Value: []byte(line.Value)}).FirstErr()
	}
	e.take = func() (taken []arrival, err error) {
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		records := client.PollFetches(ctx).Records()
		if e.Properties["split"] != nil {
			return joinRecords(records), nil
		}
		for _, r := range records {
			taken = append(taken, arrival{content: string(r.Value), at: time.Now()})
		}
		return taken, nil
	}
}

// joinRecords rebuilds the messages that a port has split, because each has one receipt.
func joinRecords(records []*kgo.Record) (messages []arrival) {
	for _, r := range records {
		isFirst := func(h kgo.RecordHeader) bool {
			return h.Key == "message-id" && strings.HasSuffix(string(h.Value), "/1")
		}
		if len(messages) == 0 || slices.ContainsFunc(r.Headers, isFirst) {
			messages = append(messages, arrival{at: time.Now()})
		}
		line := fmt.Sprintf(`{"key":%q,"headers":{},"value":%s}`, r.Key, r.Value)
		if !json.Valid(r.Value) {
			line = fmt.Sprintf(`{"key":%q,"value":{"$base64":%q}}`, r.Key, base64.StdEncoding.EncodeToString(r.Value))
		}
		messages[len(messages)-1].content += line + "\n"
	}
	return messages
}

// connectEmbeddedQueue reads the queue as an application does in docs/how-to/queues.md.
func connectEmbeddedQueue(t *testing.T, e *endpoint) {
	w, queue := e.app.week, e.property("queue")
	e.values["broker"] = e.property("broker")
	var js jetstream.JetStream
	e.afterDeploy = func() {
		var token api.NewToken
		out, err := w.cli(t).Command("token", "create", e.app.name, "--queues", queue+":get", "-o", "json").Output()
		must(t, errors.Join(err, json.Unmarshal(out, &token)))
		s := w.cluster.AwaitStatus(t, "applications can connect", func(s *api.Status) bool {
			return s.Nodes[0].QueueServer != nil && s.Nodes[0].QueueServer.ClientAddress != ""
		})
		js = testserver.ConnectJetStream(t, "tls://"+s.Nodes[0].QueueServer.ClientAddress,
			nats.Token(token.Secret), nats.RootCAs(filepath.Join(w.cluster.Nodes[0].Dir, "ca.pem")),
			nats.RetryOnFailedConnect(true), nats.MaxReconnects(-1), nats.IgnoreAuthErrorAbort())
	}
	seen := map[int64]bool{} // a message is redelivered if a failover loses its acknowledgment
	// take ignores errors, which every failover causes. If they persist, the messages count as missing.
	e.take = func() (taken []arrival, _ error) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		consumer, err := js.Consumer(ctx, queue, "app")
		if err != nil {
			return nil, nil
		}
		batch, err := consumer.Fetch(100, jetstream.FetchMaxWait(time.Second))
		if err != nil {
			return nil, nil
		}
		for m := range batch.Messages() {
			if stored, err := m.Metadata(); err == nil && !seen[stored.Timestamp.UnixNano()] {
				seen[stored.Timestamp.UnixNano()] = true
				taken = append(taken, arrival{content: string(m.Data()), at: stored.Timestamp})
			}
			m.DoubleAck(ctx)
		}
		return taken, nil
	}
}
