package natsjs_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
)

// Parts of the JetStream wire format.
const (
	ackProgress        = "+WPI"
	headerContext      = "Fairlead-Context-"
	headerDeadStream   = "Fairlead-Dead-Letter-Stream"
	headerDeadSubject  = "Fairlead-Dead-Letter-Subject"
	headerDeadSequence = "Fairlead-Dead-Letter-Sequence"
	headerDeadID       = "Fairlead-Dead-Letter-Message-Id"
)

// headerLines returns the headers as they are stored, in sorted order.
func headerLines(h nats.Header) string {
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(h)) {
		for _, value := range h[name] {
			fmt.Fprintf(&text, "%s: %s\n", name, value)
		}
	}
	return text.String()
}

// Streams and ledgers hold what released versions wrote, so these bytes must never change.
func TestJetStreamStoredFormat(t *testing.T) {
	t.Parallel()
	const id = "01890000-0000-7000-8000-000000000000"
	const common = `Fairlead-Context-a%20b: %20100%25%20
Fairlead-Context-fairlead.location: in
Fairlead-Context-ftp.name: Zo%C3%AB%0D%0A.txt
Fairlead-Context-queue.correlation_id: c-%C3%BC
Fairlead-Context-queue.destination: before
`
	const own = "Fairlead-Id: " + id + "\nFairlead-Part-Name: %C3%A4.txt\nFairlead-Redelivered: true\n"
	const standard = "Content-Type: text/plain; charset=utf-8\nCorrelation-Id: c-%C3%BC\n"
	b := queuetest.NewNATS(t, natsd.Config{})
	b.Stream(t, jetstream.StreamConfig{})
	b.Stream(t, jetstream.StreamConfig{Name: "DEAD", Subjects: []string{"dead.>"}})
	send(t, queuetest.NewStreamSink(t, b.Server.URL(), nil), &sdk.Message{
		ID: id, Redelivered: true, Parts: []sdk.MessagePart{sdk.InlinePart("ä.txt", "text/plain; charset=utf-8", []byte("\x00body"))},
		Context: map[string]string{
			"ftp.name": "Zoë\r\n.txt", "a b": " 100% ", "fairlead.location": "in", "queue.correlation_id": "c-ü", "queue.destination": "before",
		},
	})
	stored := b.Messages(t, "ORDERS")[0]
	if got, want := headerLines(stored.Header), standard+common+own+"Nats-Expected-Stream: ORDERS\nNats-Msg-Id: "+id+"\n"; got != want {
		t.Errorf("the message has the headers\n%swant\n%s", got, want)
	}

	r := receive(t, b.Server.URL(), toDeadLetters)
	item := r.suspended()
	key := fmt.Sprintf("ORDERS:1:%d", stored.Time.UnixNano())
	context := map[string]string{
		"ftp.name": "Zoë\r\n.txt", "a b": " 100% ", "queue.correlation_id": "c-ü", "queue.destination": "orders.in", "queue.message_id": id,
		"queue.header.Content-Type": "text/plain; charset=utf-8", "queue.header.Correlation-Id": "c-%C3%BC",
		"queue.header.Fairlead-Id": id, "queue.header.Fairlead-Part-Name": "%C3%A4.txt", "queue.header.Fairlead-Redelivered": "true",
		"queue.header.Nats-Expected-Stream": "ORDERS", "queue.header.Nats-Msg-Id": id,
	}
	if item.Key != key || !maps.Equal(item.Context, context) {
		t.Errorf("item %s has the context %q, want %s with %q", item.Key, item.Context, key, context)
	}

	dead := b.Messages(t, "DEAD")[0]
	origin := "Fairlead-Dead-Letter-Message-Id: " + id + `
Fairlead-Dead-Letter-Sequence: 1
Fairlead-Dead-Letter-Stream: ORDERS
Fairlead-Dead-Letter-Subject: orders.in
`
	if got, want := headerLines(dead.Header), standard+common+origin+own+"Nats-Msg-Id: dead:"+key+"\n"; got != want {
		t.Errorf("the dead letter has the headers\n%swant\n%s", got, want)
	}
	if string(stored.Data) != "\x00body" || string(dead.Data) != "\x00body" {
		t.Errorf("the message has the body %q and its dead letter %q", stored.Data, dead.Data)
	}
	delete(context, "queue.header.Nats-Expected-Stream")
	if got := r.recall(key).Item; got.Key != key || !maps.Equal(got.Context, context) {
		t.Errorf("resumed item %s has the context %q, want %q", got.Key, got.Context, context)
	}
}
