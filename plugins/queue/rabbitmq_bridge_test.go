package main

import (
	"os/exec"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"
	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// forward passes n messages from a location to ports, as the runtime does. It returns the names
// of the dropped properties.
func forward(t *testing.T, from *adaptertest.Handler, n int, ports ...sdk.Sink) (dropped []string) {
	t.Helper()
	for _, item := range from.WaitItems("in", n) {
		content, err := from.Take("in", item.Key)
		if err != nil {
			t.Fatal(err)
		}
		for _, to := range ports {
			m := queuetest.Message(queuetest.NewID(t), string(content.Parts[0].Content))
			m.Context, m.Parts[0].ContentType = content.Context, content.Parts[0].ContentType
			if err := to.Send(t.Context(), m); err != nil {
				t.Fatal(err)
			}
			for _, d := range m.Dropped() {
				dropped = append(dropped, d.Name)
			}
		}
	}
	slices.Sort(dropped)
	return slices.Compact(dropped)
}

// reader starts a location on a queue.
func (r *rabbit) reader(t *testing.T, scheme, queue string) *adaptertest.Handler {
	t.Helper()
	return r.location(t, scheme, map[string]any{"queue": queue, "dead_letter_queue": r.queue(t, nil)}).Handler
}

// proton runs a command of testdata/proton_client.py.
func (r *rabbit) proton(t *testing.T, queue, command string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "/usr/bin/python3", "testdata/proton_client.py", r.s.Address(0), queue, command).CombinedOutput()
	if strings.Contains(string(out), "No module named 'proton'") {
		t.Skip("needs python3-qpid-proton: run integration/servers/install proton")
	}
	if err != nil {
		t.Fatalf("proton %s: %v\n%s", command, err, out)
	}
	return string(out)
}

// sample091 returns a message with every property and every type of header.
func sample091() amqp.Publishing {
	return amqp.Publishing{
		MessageId: "m-1", CorrelationId: "\xffbinary", ReplyTo: "answers", ContentType: "application/json", ContentEncoding: "gzip",
		Type: "OrderPlaced", AppId: "shop", UserId: "tester", Priority: 7, Expiration: "3600000", Body: []byte("\x00content"),
		Timestamp: time.Unix(1700000000, 0), DeliveryMode: amqp.Persistent,
		Headers: amqp.Table{
			"text": "Zoë", "raw": "\xff", "bytes": []byte{0xff}, "bool": true, "null": nil, "int8": int8(-1), "uint8": uint8(2),
			"int16": int16(-3), "int32": int32(-4), "int64": int64(-5), "float": float32(0.5), "double": 0.1,
			"decimal": amqp.Decimal{Scale: 2, Value: 1999}, "time": time.Unix(1700000000, 0),
			"table": amqp.Table{"list": []any{int32(1), "a", amqp.Table{"at": time.Unix(1, 0)}}},
		},
	}
}

// only returns the queue's only message.
func (r *rabbit) only(t *testing.T, queue string) amqp.Delivery {
	t.Helper()
	all := r.messages(t, queue)
	if len(all) != 1 {
		t.Fatalf("the queue has %d messages, want 1", len(all))
	}
	return all[0]
}

// checkOnly compares the queue's only message with want, ignoring the headers added on the way.
func (r *rabbit) checkOnly(t *testing.T, queue string, want amqp.Publishing) {
	t.Helper()
	d := r.only(t, queue)
	got := amqp.Publishing{
		MessageId: d.MessageId, CorrelationId: d.CorrelationId, ReplyTo: d.ReplyTo, ContentType: d.ContentType,
		ContentEncoding: d.ContentEncoding, Type: d.Type, AppId: d.AppId, UserId: d.UserId, Priority: d.Priority,
		Expiration: d.Expiration, Body: d.Body, Timestamp: d.Timestamp, DeliveryMode: d.DeliveryMode, Headers: amqp.Table{},
	}
	for name, value := range d.Headers {
		if !strings.HasPrefix(name, "Fairlead-") && name != "Content-Type" && name != "Correlation-Id" {
			got.Headers[name] = value
		}
	}
	if want.MessageId == "" {
		got.MessageId = ""
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %#v\nwant %#v", got, want)
	}
}

func (r *rabbit) bridges091(t *testing.T) {
	in, out, foreign := r.queue(t, nil), r.queue(t, nil), r.queue(t, nil)
	sample := sample091()
	sample.Timestamp = time.Unix(1700000000123, 0) // milliseconds by mistake, as many publishers send
	r.put(t, in, sample)
	asOwner := r.sender(t, "amqp", map[string]any{"queue": out, "keep_message_id": true})
	asOther := r.sender(t, "amqp", map[string]any{"queue": foreign, "user": r.user(t), "password": "first"})
	if dropped := forward(t, r.reader(t, "amqp", in), 1, asOwner, asOther); len(dropped) > 0 {
		t.Errorf("dropped %q", dropped)
	}
	r.checkOnly(t, out, sample)

	// RabbitMQ closes the channel if user-id is not the publisher's.
	got := r.only(t, foreign)
	if got.UserId != "" || got.Headers["Fairlead-Property-user_id"] != "tester" || got.MessageId == "m-1" || got.Headers["Fairlead-Original-Message-Id"] != "m-1" {
		t.Errorf("sent by another user: %+v", got)
	}
}

// protonSamples is the number of messages that the script's send command sends.
const protonSamples = 9

func (r *rabbit) bridges10(t *testing.T) {
	in, out := r.queue(t, nil), r.queue(t, nil)
	r.proton(t, in, "send")
	to := r.sender(t, "amqp1", map[string]any{"queue": out, "keep_message_id": true})
	h := adaptertest.Start(t, queuetest.Adapter(), adaptertest.Endpoint{Name: "in", Receive: true, MaxInFlight: protonSamples, Properties: map[string]any{
		"broker": "amqp1://" + r.s.Address(0), "user": "tester", "password": "secret", "queue": in, "dead_letter_queue": r.queue(t, nil),
	}})
	h.SetTimeout(time.Minute)
	if dropped := forward(t, h, protonSamples, to); len(dropped) > 0 {
		t.Errorf("dropped %q", dropped)
	}
	if differences := r.proton(t, out, "check"); differences != "" {
		t.Error(differences)
	}
}

// bridgesProtocols forwards a dead-lettered AMQP 0-9-1 message over AMQP 1.0, which allows no
// tables in application properties.
func (r *rabbit) bridgesProtocols(t *testing.T) {
	in, out := r.queue(t, nil), r.queue(t, nil)
	sample := sample091()
	sample.Expiration = "1"
	r.put(t, r.queue(t, amqp.Table{"x-dead-letter-exchange": "", "x-dead-letter-routing-key": in}), sample)
	dropped := forward(t, r.reader(t, "amqp", in), 1, r.sender(t, "amqp1", map[string]any{"queue": out}))
	for _, name := range []string{"header x-death", "type of header table", "type of header decimal", "type of header raw"} {
		if !slices.Contains(dropped, name) {
			t.Errorf("%s is not among the dropped %q", name, dropped)
		}
	}
	got := strings.Split(r.proton(t, out, "show"), "\n")
	for _, want := range []string{
		`body=b'\x00content'`, `correlation_id=b'\xffbinary'`, "content_encoding=symbol('gzip')", "creation_time=1700000000.0", "priority=7",
		"header int32=int32(-4)", "header bool=True", "header time=timestamp(1700000000000)", "header decimal='19.99'", "header x-basic-type='OrderPlaced'",
	} {
		if !slices.Contains(got, want) {
			t.Errorf("%s is not among %q", want, got)
		}
	}

	// RabbitMQ describes dead-lettering to AMQP 1.0 clients as an array of maps.
	delete(sample.Headers, "decimal") // RabbitMQ 4.2 cannot convert it
	dead, again := r.queue(t, nil), r.queue(t, nil)
	r.put(t, r.queue(t, amqp.Table{"x-dead-letter-exchange": "", "x-dead-letter-routing-key": dead}), sample)
	h := r.reader(t, "amqp1", dead)
	dropped = forward(t, h, 1, r.sender(t, "amqp", map[string]any{"queue": again}))
	if m := r.only(t, again); !slices.Contains(dropped, "annotation x-opt-deaths") || m.Type != "OrderPlaced" || m.Headers["int32"] != int32(-4) {
		t.Errorf("dropped %q and sent %+v", dropped, m)
	}
	if err := h.Suspend("in", h.WaitItems("in", 1)[0].Key, "no route matches it"); err != nil {
		t.Error(err)
	}
}

// bridgesBrokers forwards a message from RabbitMQ through JetStream and Kafka and back. Only the
// types of headers are lost, because Kafka has none. The old timestamp travels in a header.
func (r *rabbit) bridgesBrokers(t *testing.T) {
	in, out := r.queue(t, nil), r.queue(t, nil)
	sample := sample091()
	sample.Headers = amqp.Table{"text": "Zoë", "bytes": []byte{0xff}, "amount": int32(5)}
	r.put(t, in, sample)
	nats, kafka := queuetest.NewNATS(t, natsd.Config{}), queuetest.NewKafka(t, 1, "orders")
	nats.Stream(t, jetstream.StreamConfig{})
	dropped := forward(t, r.reader(t, "amqp", in), 1, queuetest.NewStreamSink(t, nats.Server.URL(), nil))
	stream := adaptertest.Start(t, queuetest.Adapter(), adaptertest.Endpoint{Name: "in", Receive: true, Properties: map[string]any{
		"broker": nats.Server.URL(), "stream": "ORDERS", "consumer": "fairlead",
	}})
	dropped = append(dropped, forward(t, stream, 1, kafka.Port(t, nil))...)
	topic := kafka.Location(t, map[string]any{"partitions": "all"})
	dropped = append(dropped, forward(t, topic, 1, r.sender(t, "amqp", map[string]any{"queue": out}))...)
	if want := []string{"record timestamp", "type of header amount"}; !slices.Equal(dropped, want) {
		t.Errorf("dropped %q, want %q", dropped, want)
	}
	sample.MessageId, sample.Headers["amount"] = "", "5"
	r.checkOnly(t, out, sample)
}

// reportsUndecodable receives a type that the AMQP 1.0 library lacks.
func (r *rabbit) reportsUndecodable(t *testing.T) {
	queue := r.queue(t, nil)
	r.proton(t, queue, "undecodable")
	h := r.reader(t, "amqp1", queue)
	key := h.WaitItems("in", 1)[0].Key
	if _, err := h.Take("in", key); !sdk.IsPermanent(err) {
		t.Errorf("reading the message: got %v, want a permanent error", err)
	}
	if err := h.Suspend("in", key, "unreadable"); err != nil {
		t.Error(err)
	}
}

// doesNotRouteByCC suspends and forwards a message that reached its queue through a CC header.
func (r *rabbit) doesNotRouteByCC(t *testing.T, scheme string) {
	audit, in, out, dead := r.queue(t, nil), r.queue(t, nil), r.queue(t, nil), r.queue(t, nil)
	r.put(t, audit, amqp.Publishing{MessageId: "1", Headers: amqp.Table{"CC": []any{in, audit}}, Body: []byte("x")})
	h := r.location(t, scheme, map[string]any{"queue": in, "dead_letter_queue": dead})
	forward(t, h.Handler, 1, r.sender(t, "amqp", map[string]any{"queue": out}), r.sender(t, "amqp1", map[string]any{"queue": out}))
	if err := h.Handler.Suspend("in", h.Handler.WaitItems("in", 1)[0].Key, "no route matches it"); err != nil {
		t.Fatal(err)
	}
	if copies, letters := len(r.messages(t, audit)), len(r.messages(t, dead)); copies != 1 || letters != 1 {
		t.Errorf("%d messages in the CC queue and %d dead letters, want one each", copies, letters)
	}
}
