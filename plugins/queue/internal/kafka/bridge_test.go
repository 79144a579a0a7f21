package kafka_test

import (
	"context"
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// kcat runs an independent client against the broker and returns its output.
func kcat(t *testing.T, k *queuetest.Kafka, input string, args ...string) string {
	t.Helper()
	if _, err := exec.LookPath("kcat"); err != nil {
		t.Skip("kcat is not installed; run make servers")
	}
	ctx, cancel := context.WithTimeout(t.Context(), queuetest.WaitTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "kcat", append([]string{"-q", "-b", k.ListenAddrs()[0], "-X", "fetch.wait.max.ms=10"}, args...)...)
	var stderr strings.Builder
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("kcat %v: %v: %s", args, err, &stderr)
	}
	return string(out)
}

// bridge forwards n messages from topic orders to topic copy, as the runtime would.
func bridge(t *testing.T, k *queuetest.Kafka, n int) {
	t.Helper()
	h, out := k.Location(t, map[string]any{"partitions": "all", "prefetch": 1}), k.Port(t, map[string]any{"topic": "copy"})
	for range n {
		key := h.WaitItems("in", 1)[0].Key
		content, err := h.Take("in", key)
		if err != nil {
			t.Fatal(err)
		}
		part := content.Parts[0]
		m := &sdk.Message{ID: queuetest.NewID(t), Context: content.Context, Parts: []sdk.MessagePart{sdk.InlinePart(part.Name, part.ContentType, part.Content)}}
		if err := out.Send(t.Context(), m); err != nil || len(m.Dropped()) > 0 {
			t.Fatalf("send %s: %v, dropped %v", key, err, m.Dropped())
		}
		if got, err := out.(sdk.Prober).Probe(t.Context(), m); got != sdk.Arrived {
			t.Errorf("probe %s: %v, %v", key, got, err)
		}
		if err := h.Settle("in", key, sdk.Delivered); err != nil {
			t.Fatal(err)
		}
	}
}

func TestKafkaBridgeIsFaithful(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 1, "orders", "copy")
	k.Put(t,
		&kgo.Record{Topic: "orders", Key: []byte{}, Value: []byte{}, Timestamp: time.Now().Add(-time.Hour)},
		&kgo.Record{Topic: "orders"},
		&kgo.Record{Topic: "orders", Key: []byte{0, 0xff, 0xfe}, Value: []byte{0xff, 0}, Headers: []kgo.RecordHeader{
			{Key: "Content-Type", Value: []byte("text/xml")}, {Key: "binary", Value: []byte{0xff, 1}},
			{Key: "correlation-id", Value: []byte{0x80}}, {Key: "reply-to", Value: []byte("replies")},
		}})
	kcat(t, k, "deleted:\nkept:value\n", "-P", "-t", "orders", "-K", ":", "-Z",
		"-H", "empty=", "-H", "null", "-H", "twice=1", "-H", "twice=\xff", "-H", "twice", "-H", "twice=1")
	bridge(t, k, 5)
	dump := func(topic string) string {
		return kcat(t, k, "", "-C", "-t", topic, "-c", "5", "-f", "%T key %K %k value %S %s headers %h\n")
	}
	want := dump("orders")
	for _, text := range []string{"key 0  value 0 ", "key -1  value -1 ", "key 7 deleted value -1 ", "empty=,null=NULL,twice=1,twice=\xff,twice=NULL,twice=1"} {
		if !strings.Contains(want, text) {
			t.Errorf("the source topic lacks %q:\n%q", text, want)
		}
	}
	if got := regexp.MustCompile(`message-id=[0-9a-f-]{36},?`).ReplaceAllString(dump("copy"), ""); got != want {
		t.Errorf("the copy is\n%q, want\n%q", got, want)
	}
}

// Retention counts from the timestamp, so the broker would delete an old record before it is read.
func TestKafkaReplacesTimestampThatTopicCannotKeep(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 1, "orders")
	s := k.Port(t, nil)
	for i, stamp := range []string{"2001-02-03T04:05:06Z", "2999-01-01T00:00:00Z", "1969-12-31T23:59:59.999Z"} {
		m, before := queuetest.Message(queuetest.NewID(t), "x"), time.Now().Truncate(time.Millisecond)
		m.Context = map[string]string{"queue.timestamp": stamp, "queue.message_id": "order-7"}
		if err := s.Send(t.Context(), m); err != nil || len(m.Dropped()) != 1 {
			t.Fatalf("%s: %v, dropped %v; want the timestamp reported", stamp, err, m.Dropped())
		}
		r := k.Records(t, "orders")[i]
		if r.Timestamp.Before(before) || r.Timestamp.After(time.Now()) || !strings.Contains(fmt.Sprintf("%s", r.Headers), "order-7") {
			t.Errorf("%s: the record has timestamp %v and headers %s", stamp, r.Timestamp, r.Headers)
		}
	}
	h := adaptertest.Start(t, queuetest.Adapter(), adaptertest.Endpoint{Name: "in", Receive: true, Properties: k.Properties(map[string]any{"consumer": "g", "prefetch": 1})})
	if got := h.WaitItems("in", 1)[0].Context["queue.timestamp"]; got != "2001-02-03T04:05:06Z" {
		t.Errorf("the next location sees timestamp %q", got)
	}
}
