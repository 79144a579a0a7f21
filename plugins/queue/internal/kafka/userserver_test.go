package kafka_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/userserver"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// kafkaTopic is a new topic with one partition, on the broker of `make test-server` or else on a
// simulated one. Its tests use only the Kafka protocol.
type kafkaTopic struct {
	queuetest.UserBroker
	name string
}

func newKafkaTopic(t *testing.T) kafkaTopic {
	t.Helper()
	k := kafkaTopic{name: userserver.NewName()}
	if userserver.IsSet() {
		k.UserBroker = queuetest.NewUserBroker(t, "kafka", "kafkas")
	} else {
		t.Parallel()
		k.Address = queuetest.NewKafka(t, 1).ListenAddrs()[0]
		k.Properties = map[string]any{"broker": "kafka://" + k.Address}
	}
	create, topic := kmsg.NewPtrCreateTopicsRequest(), kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = k.name, 1, -1
	create.Topics = append(create.Topics, topic)
	client := k.client(t)
	if r, err := create.RequestWith(t.Context(), client); err != nil || r.Topics[0].ErrorCode != 0 {
		t.Fatalf("create the topic: %+v, %v", r, err)
	}
	t.Cleanup(func() { k.remove(t, client) })
	describe := kmsg.NewPtrMetadataRequest()
	describe.Topics = []kmsg.MetadataRequestTopic{{Topic: &k.name}}
	await.Success(t, await.Limit, func() error {
		r, err := describe.RequestWith(t.Context(), client)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(r.Topics[0].ErrorCode)
	})
	return k
}

// remove deletes the topic, and with it the group's offsets.
func (k kafkaTopic) remove(t *testing.T, client *kgo.Client) {
	ctx, cancel := context.WithTimeout(context.Background(), await.Limit)
	defer cancel()
	request := kmsg.NewPtrDeleteTopicsRequest()
	request.TopicNames, request.Topics = []string{k.name}, []kmsg.DeleteTopicsRequestTopic{{Topic: &k.name}}
	if r, err := request.RequestWith(ctx, client); err != nil || r.Topics[0].ErrorCode != 0 {
		t.Errorf("delete topic %s: %+v, %v", k.name, r, err)
	}
}

func (k kafkaTopic) client(t *testing.T, opts ...kgo.Opt) *kgo.Client {
	t.Helper()
	if k.User != "" {
		user := scram.Auth{User: k.User, Pass: k.Password}
		all := []sasl.Mechanism{user.AsSha512Mechanism(), user.AsSha256Mechanism(), plain.Auth{User: k.User, Pass: k.Password}.AsMechanism()}
		isOther := func(m sasl.Mechanism) bool { return k.Mechanism != "" && !strings.EqualFold(m.Name(), k.Mechanism) }
		opts = append(opts, kgo.SASL(slices.DeleteFunc(all, isOther)...))
	}
	c, err := kgo.NewClient(append(opts, kgo.SeedBrokers(k.Address), kgo.DialTLSConfig(k.TLS), kgo.DefaultProduceTopic(k.name))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func (k kafkaTopic) properties() map[string]any {
	return queuetest.With(k.Properties, map[string]any{"topic": k.name})
}

func (k kafkaTopic) location() map[string]any {
	properties := queuetest.With(k.properties(), map[string]any{"consumer": k.name})
	delete(properties, "compression") // only ports have it
	return properties
}

// receive starts a location, checks its messages, settles the first one, and stops.
func (k kafkaTopic) receive(t *testing.T, want ...string) {
	t.Helper()
	h := adaptertest.Start(t, queuetest.Adapter(), adaptertest.Endpoint{Name: "in", Receive: true, Properties: k.location()})
	defer h.Kill()
	h.SetTimeout(2 * await.Limit)
	items := h.WaitItems("in", len(want))
	slices.SortFunc(items, func(a, b adaptertest.Item) int { return strings.Compare(a.Key, b.Key) })
	for i, text := range want {
		if content, err := h.Take("in", items[i].Key); err != nil || string(content.Parts[0].Content) != text {
			t.Fatalf("message %d: got %v, %v; want %s", i, content, err, text)
		}
	}
	if err := h.Settle("in", items[0].Key, sdk.Delivered); err != nil {
		t.Fatal(err)
	}
}

func TestUserServerWithKafkaGetsMessagesInOrderAndRejectsLargeOnes(t *testing.T) {
	k := newKafkaTopic(t)
	s := queuetest.OpenSink(t, k.properties())
	defer s.Close()
	if err := s.Send(t.Context(), queuetest.Message(uuid.NewString(), strings.Repeat("x", 9<<20))); !sdk.IsPermanent(err) {
		t.Errorf("a large message: got %v, want a permanent error", err)
	}
	var got, want []string
	for i := range 20 {
		want = append(want, fmt.Sprint("order ", i))
		if err := s.Send(t.Context(), queuetest.Message(uuid.NewString(), want[i])); err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), await.Limit)
	defer cancel()
	for c := k.client(t, kgo.ConsumeTopics(k.name)); len(got) < len(want) && ctx.Err() == nil; {
		c.PollFetches(ctx).EachRecord(func(r *kgo.Record) { got = append(got, string(r.Value)) })
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestUserServerWithKafkaResumesAfterTheSettledAndSkipsTheAborted(t *testing.T) {
	k := newKafkaTopic(t)
	c := k.client(t, kgo.TransactionalID(k.name))
	for _, text := range []string{"first", "aborted", "second"} {
		err := c.BeginTransaction()
		if err == nil {
			err = c.ProduceSync(t.Context(), kgo.StringRecord(text)).FirstErr()
		}
		if err == nil {
			err = c.EndTransaction(t.Context(), text != "aborted")
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	k.receive(t, "first", "second")
	k.receive(t, "second")
}

func TestUserServerWithKafka(t *testing.T) {
	k := newKafkaTopic(t)
	queuetest.RoundTrip(t, k.properties(), k.location())
}

func TestRealKafka(t *testing.T) {
	userserver.Set(t, servers.StartKafka(t, 1).Properties())
	t.Run("round trip", TestUserServerWithKafka)
	t.Run("order and size", TestUserServerWithKafkaGetsMessagesInOrderAndRejectsLargeOnes)
	t.Run("transactions", TestUserServerWithKafkaResumesAfterTheSettledAndSkipsTheAborted)
	t.Run("resume", func(t *testing.T) {
		k := newKafkaTopic(t)
		queuetest.CheckResume(t, k.properties(), k.location())
	})
}
