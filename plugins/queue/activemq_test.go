package main

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// activeMQ runs the adapter against a real broker, with a JMS application on the other side.
type activeMQ struct{ *servers.ActiveMQ }

func TestArtemisWithJMS(t *testing.T) {
	b := activeMQ{servers.StartArtemis(t, "QUEUES=plain", "TOPICS=prices::shop,archive news::desk")}
	b.runShared(t)
	t.Run("keeps parts that share a duplicate ID", b.keepsParts)
	t.Run("keeps the address", b.keepsAddress)
	t.Run("drops a repeated delivery", b.dropsRepeats)
	t.Run("sends to one subscriber", b.sendsToSubscriber)
	t.Run("refuses the wrong kind of address", b.refusesWrongKind)
	t.Run("leaves a truncated message at the broker", b.leavesTruncated)
}

func TestClassicWithJMS(t *testing.T) {
	b := activeMQ{servers.StartClassic(t)}
	b.runShared(t)
	t.Run("reports a binary key", func(t *testing.T) {
		m := messageWith(t, "x", map[string]string{"queue.header.Kafka-Key": "/w==", "queue.header_type.Kafka-Key": "base64"})
		mustSend(t, b.port(t, map[string]any{"queue": queuetest.NewID(t)}), m)
		if got := m.Dropped(); len(got) != 1 || got[0].Name != "type of header Kafka-Key" {
			t.Errorf("the port reports %v", got)
		}
	})
}

func (b activeMQ) runShared(t *testing.T) {
	t.Run("keeps a durable subscription", b.keepsSubscription)
	t.Run("reads JMS names", b.readsJMSNames)
	t.Run("refuses an expired message", b.refusesExpired)
	t.Run("acknowledges after a stop", b.acknowledgesAfterStop)
	t.Run("reports a removed dead letter", b.reportsRemovedDeadLetter)
	for name, test := range map[string]func(*testing.T, *servers.JMS){
		"publishes to a topic":             b.publishes,
		"chooses topics":                   b.choosesTopics,
		"composes messages":                b.composes,
		"relabels a changed body":          b.relabels,
		"answers requests":                 b.answers,
		"converts maps and lists":          b.convertsToJSON,
		"sets an unreadable message aside": b.setsAside,
	} {
		for _, provider := range []servers.JMSProvider{b.Native, servers.Qpid} {
			t.Run(name+" for "+string(provider), func(t *testing.T) { test(t, b.Connect(t, provider)) })
		}
	}
}

func (b activeMQ) port(t *testing.T, more map[string]any) sdk.Sink {
	t.Helper()
	properties := b.Properties()
	properties["timeout"] = "1m"
	maps.Copy(properties, more)
	s := queuetest.OpenSink(t, properties)
	t.Cleanup(func() { _ = s.Close() })
	return s
}

// location has a timeout beyond the handler's, so a wait for an answer that never comes fails the test.
func (b activeMQ) location(t *testing.T, more map[string]any) *adaptertest.Handler {
	t.Helper()
	properties := b.Properties()
	properties["timeout"] = "5m"
	properties["dead_letter_queue"] = queuetest.NewID(t)
	maps.Copy(properties, more)
	h := adaptertest.Start(t, queuetest.Adapter(), adaptertest.Endpoint{Name: "in", Receive: true, Properties: properties})
	h.SetTimeout(reconnectTimeout)
	return h
}

// consume takes and settles the location's next message.
func consume(t *testing.T, h *adaptertest.Handler) *adaptertest.Content {
	t.Helper()
	key := h.WaitItems("in", 1)[0].Key
	content, err := h.Take("in", key)
	if err == nil {
		err = h.Settle("in", key, sdk.Delivered)
	}
	if err != nil {
		t.Fatal(err)
	}
	return content
}

// fromJMS returns a JMS message as a location receives it, and its JMSMessageID.
func (b activeMQ) fromJMS(t *testing.T, app *servers.JMS, m servers.JMSMessage) (*adaptertest.Content, string) {
	t.Helper()
	queue := queuetest.NewID(t)
	ids := app.Send(t, queue, m)
	return consume(t, b.location(t, map[string]any{"queue": queue, "body": "json"})), ids[0]
}

func (b activeMQ) keepsParts(t *testing.T) {
	app := b.Connect(t, servers.Core)
	batch, _ := b.fromJMS(t, app, servers.JMSMessage{Text: "[1,2]", Properties: map[string]servers.JavaValue{"_AMQ_DUPL_ID": servers.Java("batch")}})
	port := b.port(t, map[string]any{"queue": "parts", "keep_message_id": true})
	for _, part := range []string{"1", "2"} {
		batch.Context["fairlead.part"] = part
		mustSend(t, port, messageWith(t, part, batch.Context))
	}
	got := app.Browse(t, "parts")
	if len(got) != 2 || got[0].ID == got[1].ID || got[1].Properties["Fairlead_Original_Duplicate_Id"].Text != "batch" {
		t.Errorf("the queue has %+v, want both parts, each with an ID of its own", got)
	}
}

func (b activeMQ) dropsRepeats(t *testing.T) {
	inherited := map[string]string{"queue.header._AMQ_DUPL_ID": "1"}
	messages := []*sdk.Message{messageWith(t, "a", nil), messageWith(t, "b", inherited), messageWith(t, "c", inherited)}
	for range 2 {
		port := b.port(t, map[string]any{"queue": "once", "deduplicate": true, "keep_message_id": true})
		for _, m := range messages {
			mustSend(t, port, m)
		}
	}
	got := b.Connect(t, servers.Core).Browse(t, "once")
	if bodies(got) != "a b c" || got[2].Properties["Fairlead_Original_Duplicate_Id"].Text != "1" {
		t.Errorf("the queue has %+v, want a, b and c", got)
	}
}

func (b activeMQ) refusesExpired(t *testing.T) {
	expired := map[string]string{"queue.expires_at": "2020-01-01T00:00:00Z"}
	port := b.port(t, map[string]any{"queue": "late"})
	if err := port.Send(t.Context(), messageWith(t, "expired", expired)); !sdk.IsPermanent(err) {
		t.Errorf("got %v, want a permanent error", err)
	}
	renewing := b.port(t, map[string]any{"queue": "late", "properties": map[string]any{"time_to_live": "1h"}})
	mustSend(t, renewing, messageWith(t, "renewed", expired))
	expired["fairlead.response_of"] = "m"
	mustSend(t, port, messageWith(t, "response", expired))
	if got := bodies(b.Connect(t, b.Native).Receive(t, "late", 2)); got != "renewed response" {
		t.Errorf("the consumer got %q", got)
	}
}

func bodies(messages []servers.JMSMessage) string {
	var all []string
	for _, m := range messages {
		all = append(all, m.Body())
	}
	return strings.Join(all, " ")
}

func (b activeMQ) sendsToSubscriber(t *testing.T) {
	for _, property := range []string{"queue", "topic"} {
		port := b.port(t, map[string]any{property: "prices::shop"})
		mustSend(t, port, messageWith(t, property, nil))
	}
	mustSend(t, b.port(t, map[string]any{"queue": "plain::plain"}), messageWith(t, "anycast", nil))
	app := b.Connect(t, servers.Core)
	for queue, want := range map[string]string{"prices::shop": "queue topic", "prices::archive": "", "plain": "anycast"} {
		if got := bodies(app.Browse(t, queue)); got != want {
			t.Errorf("%s has %q, want %q", queue, got, want)
		}
	}
	err := b.port(t, map[string]any{"queue": "prices::typo"}).Send(t.Context(), messageWith(t, "x", nil))
	if err == nil && len(app.Browse(t, "prices::typo")) != 1 {
		t.Error("a message to a missing subscriber was confirmed and dropped")
	}
}

func (b activeMQ) refusesWrongKind(t *testing.T) {
	for remedy, target := range map[string]map[string]any{"set topic instead": {"queue": "news"}, "set queue instead": {"topic": "plain"}} {
		err := b.port(t, target).Send(t.Context(), messageWith(t, "x", nil))
		if !sdk.IsDisconnected(err) || !strings.Contains(err.Error(), remedy) {
			t.Errorf("port with %v: got %v", target, err)
		}
	}
	if why := b.location(t, map[string]any{"queue": "news"}).WaitBackingOff("in"); !strings.Contains(why, "news::QUEUE") {
		t.Errorf("the location reports %q", why)
	}
}

func (b activeMQ) leavesTruncated(t *testing.T) {
	app := b.ConnectWith(t, servers.Core, servers.JMSOptions{Query: "compressLargeMessage=true"})
	want := strings.Repeat("order ", 50_000)
	app.Send(t, "large", servers.JMSMessage{Kind: servers.BytesMessage, Bytes: []byte(want)}, servers.JMSMessage{Text: want})
	h := b.location(t, map[string]any{"queue": "large", "prefetch": 1})
	key := h.WaitItems("in", 1)[0].Key
	if _, err := h.Take("in", key); !sdk.IsPermanent(err) {
		t.Errorf("reading the BytesMessage: got %v, want a permanent error", err)
	}
	if err := h.Suspend("in", key, "truncated"); err != nil {
		t.Fatal(err)
	}
	text := consume(t, h)
	if body := text.Parts[0].Content; string(body) != want || text.Context["queue.header._AMQ_LARGE_COMPRESSED"] != "" {
		t.Errorf("the TextMessage has %d bytes with %v, want %d", len(body), text.Context, len(want))
	}
	if got := bodies(app.Receive(t, "DLQ", 1)); got != want {
		t.Errorf("the broker kept %d bytes, want %d", len(got), len(want))
	}
	if err := h.Recall("in", key); err != nil {
		t.Fatal(err)
	}
	if _, err := h.Take("in", h.WaitItem("in", key).Key); !sdk.IsPermanent(err) {
		t.Errorf("resuming the truncated copy: got %v, want a permanent error", err)
	}
}

func (b activeMQ) keepsSubscription(t *testing.T) {
	app := b.Connect(t, b.Native)
	properties := map[string]any{"topic": "rates", "consumer": "erp", "prefetch": 1}
	h := b.location(t, properties)
	await.Until(t, "the subscription exists", func() bool {
		app.Send(t, "topic://rates", servers.JMSMessage{Text: "early"})
		return len(h.Items("in")) > 0
	})
	h.Kill()
	app.Send(t, "topic://rates", withChar, servers.JMSMessage{Text: "while stopped"})

	h = b.location(t, properties)
	for unreadable := 0; ; {
		key := h.WaitItems("in", 1)[0].Key
		content, err := h.Take("in", key)
		if sdk.IsPermanent(err) {
			unreadable++
		} else if err == nil && string(content.Parts[0].Content) == "while stopped" && unreadable == 1 {
			return
		}
		if err := h.Suspend("in", key, "not the last one"); err != nil {
			t.Fatal(err)
		}
	}
}

func (b activeMQ) acknowledgesAfterStop(t *testing.T) {
	app := b.Connect(t, b.Native)
	app.Send(t, "slow", servers.JMSMessage{Text: "first"})
	properties := b.Properties()
	maps.Copy(properties, map[string]any{"queue": "slow", "dead_letter_queue": "slow.dead", "timeout": "10m"})
	source := queuetest.OpenSource(t, properties)
	ctx, stop := context.WithCancel(t.Context())
	stoppedCh, settledCh := make(chan struct{}), make(chan error, 1)
	go func() {
		defer close(stoppedCh)
		_ = source.Run(ctx, func(ctx context.Context, d sdk.Delivery) (sdk.Verdict, error) {
			stop()
			<-stoppedCh
			settledCh <- d.Settle(ctx, sdk.Delivered)
			return sdk.Delivered, nil
		})
	}()
	if err := errors.Join(await.Receive(t, "the acknowledgment", settledCh), source.Close()); err != nil {
		t.Fatal(err)
	}
	app.Send(t, "slow", servers.JMSMessage{Text: "second"})
	if got := bodies(app.Receive(t, "slow", 1)); got != "second" {
		t.Errorf("the queue still has %q", got)
	}
}

func (b activeMQ) reportsRemovedDeadLetter(t *testing.T) {
	app := b.Connect(t, b.Native)
	app.Send(t, "bad", servers.JMSMessage{Text: "1"}, servers.JMSMessage{Text: "2"}, servers.JMSMessage{Text: "3"})
	h := b.location(t, map[string]any{"queue": "bad", "dead_letter_queue": "bad.dead"})
	items := h.WaitItems("in", 3)
	for _, item := range items {
		if err := h.Suspend("in", item.Key, "no route"); err != nil {
			t.Fatal(err)
		}
	}
	app.Receive(t, "bad.dead", 1)
	app.Close(t)
	if err := h.Recall("in", items[0].Key); !sdk.IsGone(err) {
		t.Errorf("resuming the removed message: got %v, want it gone", err)
	}
	for _, item := range []adaptertest.Item{items[2], items[1]} {
		if err := h.Recall("in", item.Key); err != nil {
			t.Fatal(err)
		}
		consume(t, h)
	}
}

func (b activeMQ) publishes(t *testing.T, app *servers.JMS) {
	topic := queuetest.NewID(t)
	app.Subscribe(t, "topic://"+topic, "")
	mustSend(t, b.port(t, map[string]any{"topic": topic}), messageWith(t, "price", nil))
	if got := bodies(app.Receive(t, "topic://"+topic, 1)); got != "price" {
		t.Errorf("the subscriber got %q", got)
	}
}

func (b activeMQ) composes(t *testing.T, app *servers.JMS) {
	for _, kind := range []servers.JMSKind{servers.TextMessage, servers.BytesMessage} {
		queue := queuetest.NewID(t)
		properties := composingPort()
		properties["queue"], properties["body"] = queue, kind
		mustSend(t, b.port(t, properties), messageWith(t, "Grüße", map[string]string{"custom.customer": "acme"}))
		got := app.Receive(t, queue, 1)[0]
		if got.Kind != kind || got.Body() != "Grüße" || got.CorrelationID != "for-acme" || got.Type != "Order" || got.Priority != 7 || got.ReplyTo != "answers" {
			t.Errorf("body: %s: got %+v", kind, got)
		}
		for name, want := range map[string]any{"customer": "acme", "version": 2, "JMSXGroupID": "acme"} {
			if got.Properties[name] != servers.Java(want) {
				t.Errorf("property %s is %v, want %v", name, got.Properties[name], want)
			}
		}
	}
}

func (b activeMQ) relabels(t *testing.T, app *servers.JMS) {
	queue := queuetest.NewID(t)
	port := b.port(t, map[string]any{"queue": queue})
	for _, sent := range []servers.JMSMessage{{Text: "order"}, {Kind: servers.MapMessage, Map: map[string]servers.JavaValue{"n": servers.Java(1)}}} {
		received, _ := b.fromJMS(t, app, sent)
		for body, want := range map[string]servers.JMSKind{"\x1f\x8b\xff": servers.BytesMessage, "mapped": servers.TextMessage} {
			mustSend(t, port, messageWith(t, body, received.Context))
			if got := app.Receive(t, queue, 1)[0]; got.Kind != want || got.Body() != body {
				t.Errorf("got %+v, want %q as %s", got, body, want)
			}
		}
	}
}

func (b activeMQ) answers(t *testing.T, app *servers.JMS) {
	port := b.port(t, map[string]any{"queue": "unaddressed", "reply_addresses": []string{"*"}})
	topic := "topic://" + queuetest.NewID(t)
	app.Subscribe(t, topic, "")
	for _, sent := range []servers.JMSMessage{{ReplyTo: app.TemporaryQueue(t)}, {ReplyTo: queuetest.NewID(t), CorrelationID: "c-1"}, {ReplyTo: topic}} {
		request, id := b.fromJMS(t, app, sent)
		mustSend(t, port, messageWith(t, "answer", request.Context))
		want := cmp.Or(sent.CorrelationID, id)
		if got := app.Receive(t, sent.ReplyTo, 1)[0]; got.Body() != "answer" || got.CorrelationID != want || got.ReplyTo != "" {
			t.Errorf("got %+v, want the correlation ID %s", got, want)
		}
	}
}

func (b activeMQ) convertsToJSON(t *testing.T, app *servers.JMS) {
	for want, m := range map[string]servers.JMSMessage{
		`{"id":9007199254740993,"item":"A&B","raw":"/w=="}`: {Kind: servers.MapMessage, Map: map[string]servers.JavaValue{
			"item": servers.Java("A&B"), "id": servers.Java(int64(1<<53 + 1)), "raw": servers.Java([]byte{0xff}),
		}},
		`{}`:         {Kind: servers.MapMessage},
		`[1.5,true]`: {Kind: servers.StreamMessage, Stream: []servers.JavaValue{servers.Java(1.5), servers.Java(true)}},
		`plain text`: {Text: "plain text"},
	} {
		if got, _ := b.fromJMS(t, app, m); string(got.Parts[0].Content) != want {
			t.Errorf("got %q with %v, want %s", got.Parts[0].Content, got.Context, want)
		}
	}
}

var withChar = servers.JMSMessage{Kind: servers.MapMessage, Map: map[string]servers.JavaValue{"grade": {Type: "Character", Text: "A"}}}

func (b activeMQ) setsAside(t *testing.T, app *servers.JMS) {
	queue, dead := queuetest.NewID(t), queuetest.NewID(t)
	app.Send(t, queue, withChar, servers.JMSMessage{Text: "next"})
	h := b.location(t, map[string]any{"queue": queue, "dead_letter_queue": dead, "prefetch": 1})
	key := h.WaitItems("in", 1)[0].Key
	checkUnreadable := func() {
		t.Helper()
		if _, err := h.Take("in", h.WaitItem("in", key).Key); !sdk.IsPermanent(err) || !strings.Contains(err.Error(), "char") {
			t.Fatalf("got %v, want a permanent error about the char", err)
		}
	}
	checkUnreadable()
	if err := h.Suspend("in", key, "unreadable"); err != nil {
		t.Fatal(err)
	}
	if got := consume(t, h).Parts[0].Content; string(got) != "next" {
		t.Errorf("the next message is %q", got)
	}
	if got := bodies(app.Browse(t, dead)); !strings.Contains(got, "grade") {
		t.Errorf("the dead letter has %q", got)
	}
	if err := h.Recall("in", key); err != nil {
		t.Fatal(err)
	}
	checkUnreadable()
}
