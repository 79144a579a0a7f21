package natsjs_test

import (
	"context"
	"fmt"
	"io"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
)

// receiver stands in for the SDK. It runs a source and holds each delivery until the test ends it.
type receiver struct {
	t      testing.TB
	s      sdk.Recaller
	cancel context.CancelFunc
	held   chan *held
	// endCh receives the result of Run and is then closed.
	endCh chan error
}

// held is a delivery that blocks until the test calls end.
type held struct {
	sdk.Delivery
	endCh chan error
}

// end lets deliver return.
func (h *held) end(err error) { h.endCh <- err }

// settle settles and lets deliver return.
func (h *held) settle(t testing.TB, v sdk.Verdict) {
	t.Helper()
	err := h.Settle(t.Context(), v)
	h.end(err)
	if err != nil {
		t.Fatalf("settle %s: %v", h.Item.Key, err)
	}
}

// receive runs a source on stream ORDERS with the consumer "fairlead".
func receive(t testing.TB, url string, more map[string]any) *receiver {
	t.Helper()
	return receiveAs(t, queuetest.QuietEnv, url, more)
}

// receiveAs opens a location and runs it. A nil value in more removes a property.
func receiveAs(t testing.TB, env sdk.Env, url string, more map[string]any) *receiver {
	t.Helper()
	properties := map[string]any{
		"broker": url, "stream": "ORDERS", "consumer": "fairlead", "retry_delay": "50ms", "timeout": "5s",
	}
	maps.Copy(properties, more)
	maps.DeleteFunc(properties, func(_ string, v any) bool { return v == nil })
	s := queuetest.OpenSourceAs(t, env, properties)
	return receiveFrom(t, s.(sdk.Recaller))
}

// receiveFrom runs a source until the test ends.
func receiveFrom(t testing.TB, s sdk.Recaller) *receiver {
	r := &receiver{t: t, s: s}
	r.run()
	t.Cleanup(func() {
		r.cancel()
		// Release all held deliveries, or they would never end.
		endedCh := make(chan struct{})
		go func() {
			defer close(endedCh)
			for range r.endCh { // until Run has returned
			}
			if err := s.Close(); err != nil { // waits for the deliveries
				t.Errorf("close: %v", err)
			}
		}()
		for ended := false; !ended; {
			select {
			case h := <-r.held:
				h.end(context.Canceled)
			case <-endedCh:
				ended = true
			case <-time.After(queuetest.WaitTimeout):
				t.Error("a delivery was not ended, or Run did not return")
				ended = true
			}
		}
	})
	return r
}

func (r *receiver) run() {
	ctx, cancel := context.WithCancel(r.t.Context())
	r.cancel, r.endCh = cancel, make(chan error, 1)
	if r.held == nil {
		r.held = make(chan *held)
	}
	heldCh, endCh := r.held, r.endCh
	deliver := func(ctx context.Context, d sdk.Delivery) (sdk.Verdict, error) {
		h := &held{d, make(chan error)}
		heldCh <- h
		return sdk.Delivered, <-h.endCh
	}
	go func() {
		endCh <- r.s.Run(ctx, deliver)
		close(endCh)
	}()
}

func (r *receiver) next() *held {
	r.t.Helper()
	select {
	case h := <-r.held:
		return h
	case err := <-r.endCh:
		r.t.Fatalf("Run ended: %v", err)
	case <-time.After(queuetest.WaitTimeout):
		r.t.Fatal("no message came")
	}
	return nil
}

// ended waits for Run to return.
func (r *receiver) ended() error {
	r.t.Helper()
	select {
	case err := <-r.endCh:
		return err
	case <-time.After(queuetest.WaitTimeout):
		r.t.Fatal("Run did not return")
	}
	return nil
}

func TestReceivedMessageIsAcknowledgedOnlyWhenDelivered(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{})
	msg := &nats.Msg{Subject: "orders.a", Data: []byte("hello"), Header: nats.Header{
		"Nats-Msg-Id": {"m-1"}, "X-Kind": {"order"}, "Content-Type": {"text/plain"}, "Correlation-Id": {"c-1"},
	}}
	if _, err := b.JS.PublishMsg(t.Context(), msg); err != nil {
		t.Fatal(err)
	}
	r := receive(t, b.Server.URL(), nil)
	h := r.next()
	for name, want := range map[string]string{
		"queue.message_id": "m-1", "queue.destination": "orders.a", "queue.header.X-Kind": "order", "queue.correlation_id": "c-1",
	} {
		if got := h.Item.Context[name]; got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
	if h.Item.Size != 5 || h.Item.Kept {
		t.Errorf("item %+v", h.Item)
	}
	content, err := h.Open(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for part := range content.Parts {
		if part.ContentType != "text/plain" {
			t.Errorf("content type %q", part.ContentType)
		}
	}
	if got := readAll(t, content); got != "hello" {
		t.Errorf("content %q", got)
	}
	if info := b.Consumer(t); info.NumAckPending != 1 || info.AckFloor.Stream != 0 {
		t.Errorf("before settling: %d pending, floor %d", info.NumAckPending, info.AckFloor.Stream)
	}
	h.settle(t, sdk.Delivered)
	if info := b.Consumer(t); info.NumAckPending != 0 || info.AckFloor.Stream != 1 {
		t.Errorf("after settling: %d pending, floor %d", info.NumAckPending, info.AckFloor.Stream)
	}
}

func TestSentMessageRoundTrips(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{})
	m := queuetest.Message(queuetest.NewID(t), "x")
	m.Context = map[string]string{"ftp.name": "Zoë\r\n%41.txt", "fairlead.location": "elsewhere", "queue.correlation_id": "ü"}
	m.Parts[0].Name, m.Parts[0].ContentType = "ä.txt", "text/plain"
	send(t, queuetest.NewStreamSink(t, b.Server.URL(), nil), m)
	h := receive(t, b.Server.URL(), nil).next()
	c := h.Item.Context
	if c["ftp.name"] != m.Context["ftp.name"] || c["queue.correlation_id"] != "ü" || c["queue.message_id"] != m.ID {
		t.Errorf("context %q", c)
	}
	if v, ok := c["fairlead.location"]; ok {
		t.Errorf("the runtime's own property came from a header: %q", v)
	}
	content, err := h.Open(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for part := range content.Parts {
		if part.Name != "ä.txt" || part.ContentType != "text/plain" {
			t.Errorf("part %q of type %q", part.Name, part.ContentType)
		}
	}
	h.settle(t, sdk.Delivered)
}

func TestRequeuedMessageKeepsKey(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{})
	b.Put(t, "orders.a", "x")
	r := receive(t, b.Server.URL(), nil)
	first := r.next()
	first.settle(t, sdk.Retry)
	second := r.next()
	if first.Item.Key != second.Item.Key {
		t.Errorf("keys %q and %q of one message", first.Item.Key, second.Item.Key)
	}
	second.end(fmt.Errorf("not handed over")) // never settled, which also requeues it
	third := r.next()
	if first.Item.Key != third.Item.Key {
		t.Errorf("keys %q and %q of one message", first.Item.Key, third.Item.Key)
	}
	third.settle(t, sdk.Delivered)
}

func TestRetryDelayIsNotExtendedByHeartbeats(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{})
	b.Put(t, "orders.a", "x")
	r := receive(t, b.Server.URL(), map[string]any{"ack_wait": "1s", "retry_delay": "600ms"})
	first := r.next()
	began := time.Now()
	if err := first.Settle(t.Context(), sdk.Retry); err != nil {
		t.Fatal(err)
	}
	again := r.next() // another heartbeat for first would postpone this
	if took := time.Since(began); took < 500*time.Millisecond {
		t.Errorf("came again after %s, want 600ms", took)
	}
	first.end(nil)
	again.settle(t, sdk.Delivered)
}

func TestRecreatedStreamGivesNewKeys(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{})
	b.Put(t, "orders.a", "old")
	r := receive(t, b.Server.URL(), nil)
	old := r.next()
	if err := b.JS.DeleteStream(t.Context(), "ORDERS"); err != nil {
		t.Fatal(err)
	}
	b.Stream(t, jetstream.StreamConfig{})
	b.Put(t, "orders.a", "new")

	// Another node consumes the new stream. The ack for the old message, which has the same
	// sequence number, must not acknowledge the new one.
	other := receive(t, b.Server.URL(), nil)
	young := other.next()
	if old.Item.Key == young.Item.Key {
		t.Errorf("both have the key %q", old.Item.Key)
	}
	made := time.Now()
	await.Until(t, "the verification to expire", func() bool { return time.Since(made) > time.Second })
	if err := old.Settle(t.Context(), sdk.Delivered); err == nil {
		t.Error("a message of the old stream was settled")
	}
	if info := b.Consumer(t); info.NumAckPending != 1 {
		t.Errorf("%d messages wait for an acknowledgment, want 1", info.NumAckPending)
	}
	old.end(context.Canceled)
	if err := r.ended(); err == nil {
		t.Error("Run continued although the stream was recreated")
	}
	young.settle(t, sdk.Delivered)
}

func TestSuspendedMessageIsDeadLetteredOnce(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{Retention: jetstream.WorkQueuePolicy})
	b.Stream(t, jetstream.StreamConfig{Name: "DEAD", Subjects: []string{"dead.>"}})
	msg := &nats.Msg{Subject: "orders.a", Data: []byte("bad"), Header: nats.Header{"Nats-Msg-Id": {"m-1"}, "X-Kind": {"order"}}}
	if _, err := b.JS.PublishMsg(t.Context(), msg); err != nil {
		t.Fatal(err)
	}
	r := receive(t, b.Server.URL(), map[string]any{"dead_letter_subject": "dead.orders"})
	h := r.next()
	for range 2 { // as after a lost response
		if err := h.Settle(t.Context(), sdk.Suspended); err != nil {
			t.Fatal(err)
		}
	}
	h.end(nil)
	dead := b.Messages(t, "DEAD")
	if len(dead) != 1 || string(dead[0].Data) != "bad" || dead[0].Subject != "dead.orders" {
		t.Fatalf("dead letters %+v", dead)
	}
	for name, want := range map[string]string{
		"X-Kind": "order", headerDeadStream: "ORDERS", headerDeadSubject: "orders.a", headerDeadSequence: "1", headerDeadID: "m-1",
	} {
		if got := dead[0].Header.Get(name); got != want {
			t.Errorf("header %s is %q, want %q", name, got, want)
		}
	}
	if left := b.Messages(t, "ORDERS"); len(left) != 0 {
		t.Errorf("%d messages left in the work queue", len(left))
	}
}

func TestDeadLetterInSameStreamIsNotDeduplicated(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{})
	b.Put(t, "orders.a", "bad", jetstream.WithMsgID("m-1"))
	r := receive(t, b.Server.URL(), map[string]any{"subject": "orders.a", "dead_letter_subject": "orders.dead"})
	r.next().settle(t, sdk.Suspended)
	if all := b.Messages(t, "ORDERS"); len(all) != 2 || all[1].Subject != "orders.dead" {
		t.Errorf("stream holds %d messages, want the message and its dead letter", len(all))
	}
}

func TestSuspendWithoutDeadLetterSubjectTerminates(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{})
	b.Put(t, "orders.a", "bad")
	r := receive(t, b.Server.URL(), nil)
	r.next().settle(t, sdk.Suspended)
	b.Put(t, "orders.a", "good")
	if h := r.next(); readContent(t, h) != "good" {
		t.Error("the suspended message was redelivered")
	} else {
		h.settle(t, sdk.Delivered)
	}
	if info := b.Consumer(t); info.NumAckPending != 0 || info.NumRedelivered != 0 {
		t.Errorf("%d pending, %d redelivered", info.NumAckPending, info.NumRedelivered)
	}
	if all := b.Messages(t, "ORDERS"); len(all) != 2 {
		t.Errorf("stream holds %d messages, want 2", len(all))
	}
}

// Servers before 2.10.4 recognize +TERM only without a reason. With one, they confirm it but
// redeliver the message.
func TestTermHasNoReason(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{})
	answers, err := b.Conn.SubscribeSync("$JS.ACK.ORDERS.fairlead.>")
	if err != nil {
		t.Fatal(err)
	}
	b.Put(t, "orders.a", "bad")
	receive(t, b.Server.URL(), nil).next().settle(t, sdk.Suspended)
	for {
		m, err := answers.NextMsg(queuetest.WaitTimeout)
		if err != nil {
			t.Fatalf("no termination: %v", err)
		}
		if got := string(m.Data); got == "+TERM" {
			return
		} else if got != ackProgress {
			t.Fatalf("a suspended message was answered with %q, want %q", got, "+TERM")
		}
	}
}

func readContent(t testing.TB, h *held) string {
	t.Helper()
	c, err := h.Open(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return readAll(t, c)
}

func TestUnusableStreamsAndConsumersAreRejected(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		stream     *jetstream.StreamConfig
		consumer   *jetstream.ConsumerConfig
		properties map[string]any
		want       string
	}{
		"no stream":                   {want: "does not exist"},
		"work queue, no dead letters": {stream: &jetstream.StreamConfig{Retention: jetstream.WorkQueuePolicy}, want: "set dead_letter_subject"},
		"dead letters to nowhere":     {stream: &jetstream.StreamConfig{}, properties: map[string]any{"dead_letter_subject": "dead"}, want: "no stream includes"},
		"dead letters to itself":      {stream: &jetstream.StreamConfig{}, properties: map[string]any{"dead_letter_subject": "orders.dead"}, want: "read by this location again"},
		"no acknowledgments":          {stream: &jetstream.StreamConfig{}, consumer: &jetstream.ConsumerConfig{AckPolicy: jetstream.AckNonePolicy}, want: "must be explicit"},
		"gives up":                    {stream: &jetstream.StreamConfig{}, consumer: &jetstream.ConsumerConfig{MaxDeliver: 3}, want: "stops redelivering a message after 3"},
		"headers only":                {stream: &jetstream.StreamConfig{}, consumer: &jetstream.ConsumerConfig{HeadersOnly: true}, want: "headers only"},
		"push":                        {stream: &jetstream.StreamConfig{}, consumer: &jetstream.ConsumerConfig{DeliverSubject: "to.me"}, want: "push consumer"},
		"other filter":                {stream: &jetstream.StreamConfig{}, consumer: &jetstream.ConsumerConfig{FilterSubject: "orders.b"}, properties: map[string]any{"subject": "orders.a"}, want: "has subject filter"},
	} {
		t.Run(name, func(t *testing.T) {
			b := queuetest.NewNATS(t, natsd.Config{})
			if c.stream != nil {
				s := b.Stream(t, *c.stream)
				if c.consumer != nil {
					c.consumer.Durable = "fairlead"
					var err error
					if c.consumer.DeliverSubject != "" {
						_, err = s.CreatePushConsumer(t.Context(), *c.consumer)
					} else {
						_, err = s.CreateConsumer(t.Context(), *c.consumer)
					}
					if err != nil {
						t.Fatal(err)
					}
				}
			}
			err := receive(t, b.Server.URL(), c.properties).ended()
			if !sdk.IsDisconnected(err) || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want a Disconnected error with %q", err, c.want)
			}
		})
	}
}

func TestExistingConsumerKeepsPosition(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	s := b.Stream(t, jetstream.StreamConfig{})
	b.Put(t, "orders.a", "before")
	_, err := s.CreateConsumer(t.Context(), jetstream.ConsumerConfig{Durable: "fairlead", DeliverPolicy: jetstream.DeliverNewPolicy})
	if err != nil {
		t.Fatal(err)
	}
	b.Put(t, "orders.a", "after")
	h := receive(t, b.Server.URL(), nil).next()
	if got := readContent(t, h); got != "after" {
		t.Errorf("got %q, want %q", got, "after")
	}
	h.settle(t, sdk.Delivered)
}

func TestDeletedConsumerIsNotRecreated(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	s := b.Stream(t, jetstream.StreamConfig{})
	b.Put(t, "orders.a", "x")
	r := receive(t, b.Server.URL(), nil)
	r.next().settle(t, sdk.Delivered)
	if err := s.DeleteConsumer(t.Context(), "fairlead"); err != nil {
		t.Fatal(err)
	}
	if err := r.ended(); !sdk.IsDisconnected(err) {
		t.Errorf("Run ended with %v, want a Disconnected error", err)
	}
	r.run()
	if err := r.ended(); err == nil || !strings.Contains(err.Error(), "deleted while in use") {
		t.Errorf("Run again ended with %v", err)
	}
	if _, err := s.CreateConsumer(t.Context(), jetstream.ConsumerConfig{Durable: "fairlead", DeliverPolicy: jetstream.DeliverNewPolicy}); err != nil {
		t.Fatal(err)
	}
	r.run()
	b.Put(t, "orders.a", "y")
	r.next().settle(t, sdk.Delivered)
}

func TestStrictOrderWithPrefetchOne(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{})
	for i := range 5 {
		b.Put(t, "orders.a", fmt.Sprint(i))
	}
	r := receive(t, b.Server.URL(), map[string]any{"prefetch": 1})
	for i := range 5 {
		h := r.next()
		if i == 2 {
			h.settle(t, sdk.Retry) // the others wait for it
			h = r.next()
		}
		if got := readContent(t, h); got != fmt.Sprint(i) {
			t.Errorf("message %d is %q", i, got)
		}
		h.settle(t, sdk.Delivered)
	}
}

func TestPrefetchLimitsHeldMessages(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{})
	for range 10 {
		b.Put(t, "orders.a", "x")
	}
	r := receive(t, b.Server.URL(), map[string]any{"prefetch": 3})
	var all []*held
	for range 3 {
		all = append(all, r.next())
	}
	if info := b.Consumer(t); info.NumAckPending != 3 {
		t.Errorf("%d messages are in flight, want 3", info.NumAckPending)
	}
	for _, h := range all {
		h.settle(t, sdk.Delivered)
	}
	for range 7 {
		r.next().settle(t, sdk.Delivered)
	}
}

func TestDeleteMarkersAreSkipped(t *testing.T) {
	t.Parallel()
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{})
	marker := &nats.Msg{Subject: "orders.a", Header: nats.Header{"Nats-Marker-Reason": {"MaxAge"}}}
	if _, err := b.JS.PublishMsg(t.Context(), marker); err != nil {
		t.Fatal(err)
	}
	b.Put(t, "orders.a", "order")
	r := receive(t, b.Server.URL(), nil)
	h := r.next()
	if got := readContent(t, h); got != "order" {
		t.Errorf("delivered %q, want the order alone", got)
	}
	h.settle(t, sdk.Delivered)
	await.Until(t, "the marker to be acknowledged", func() bool { return b.Consumer(t).AckFloor.Stream == 2 })
}

func readAll(t testing.TB, c *sdk.Content) string {
	t.Helper()
	var all []byte
	for part, err := range c.Parts {
		if err != nil {
			t.Fatal(err)
		}
		data, err := io.ReadAll(part.Reader)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, data...)
	}
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	return string(all)
}
