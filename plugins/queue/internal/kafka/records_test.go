package kafka_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func asRecords(messages int) map[string]any {
	return map[string]any{"format": "records", "messages": messages, "wait": "100ms"}
}

func contentOf(t *testing.T, h *adaptertest.Handler, key string) string {
	t.Helper()
	content, err := h.Take("in", key)
	if err != nil {
		t.Fatal(err)
	}
	return string(content.Parts[0].Content)
}

func TestBatchOfRecordsIsRebuiltInItsFormat(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 1, "orders")
	k.Put(t, &kgo.Record{Topic: "orders", Key: []byte("a"), Value: []byte("1\n2")}, &kgo.Record{Topic: "orders", Key: []byte("b")})
	h := inBatches(t, k, asRecords(2), nil)
	key := h.WaitItems("in", 1)[0].Key
	want := contentOf(t, h, key)
	h.Kill()

	h = inBatches(t, k, map[string]any{"separator": ";"}, nil)
	h.WaitItem("in", key)
	if got := contentOf(t, h, key); got != want || strings.Count(got, `"offset"`) != 2 {
		t.Errorf("got\n%swant two lines\n%s", got, want)
	}
}

func TestRecordFromBeforeBatchingIsALineToo(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 1, "orders")
	putTexts(t, k, 0, "a")
	h := inBatches(t, k, nil, nil)
	key := h.WaitItems("in", 1)[0].Key
	h.Kill()

	h = inBatches(t, k, asRecords(10), nil)
	h.WaitItem("in", key)
	if got := contentOf(t, h, key); !strings.HasSuffix(got, `"offset":0,"value":"a"}`+"\n") {
		t.Errorf("got %q", got)
	}
}

func TestBatchOfRecordsOmitsCredentials(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 1, "orders")
	k.Put(t, &kgo.Record{Topic: "orders", Value: []byte("a"), Headers: []kgo.RecordHeader{
		{Key: "Authorization", Value: []byte("x")}, {Key: "forwarded", Value: []byte("Bearer x")},
		{Key: "Fairlead-Context-http.query.api_key", Value: []byte("x")}, {Key: "region", Value: []byte("north")},
		{Key: "tenant-key", Value: []byte("7")}, {Key: "session_id", Value: []byte("8")},
	}})
	h := inBatches(t, k, asRecords(1), nil)
	if got := contentOf(t, h, h.WaitItems("in", 1)[0].Key); !strings.Contains(got, `"headers":{"region":"north","session_id":"8","tenant-key":"7"}`) {
		t.Errorf("got %q", got)
	}
}

func TestStalledPartitionLeavesRoomForOthers(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 2, "orders")
	var backlog []*kgo.Record
	for range 100 {
		backlog = append(backlog, &kgo.Record{Topic: "orders", Value: []byte("a")})
	}
	k.Put(t, backlog...)
	h := inBatches(t, k, asRecords(1), nil)
	first := h.WaitItems("in", 3)
	putTexts(t, k, 1, "b")
	if !slices.ContainsFunc(h.WaitItems("in", 4), func(item adaptertest.Item) bool { return item.Context["queue.partition"] == "1" }) {
		t.Fatal("the other partition's record is not offered")
	}
	for _, item := range first {
		if item.Context["queue.first_offset"] != "0" {
			continue
		}
		if err := h.Settle("in", item.Key, sdk.Delivered); err != nil {
			t.Fatal(err)
		}
	}
	h.WaitItems("in", 4) // no new record wakes the reader
}

func TestSplitRecordsFollowThePortsRules(t *testing.T) {
	t.Parallel()
	const content = `{"key":7,"decoded_key":{"id":8},"value":{"a": [1.0]},"headers":{"region":"north","message-id":"m","content-type":"text/x","Content-Length":"9",` +
		`"Fairlead-Redelivered":"true","fairlead-id":"x","Nats-Msg-Id":"x","Kafka-Key":"x","Fairlead-Context-fairlead.part":"1","Fairlead-Context-custom.a":"b"}}
{"tombstone":true}`
	for name, c := range map[string]struct {
		port map[string]any
		want []string
	}{
		"defaults": {nil, []string{
			`7 {"a": [1.0]} message-id=id/1 region=north Fairlead-Original-Message-Id=m content-type=text/x Fairlead-Context-custom.a=b`,
			`inherited  message-id=id/2 region=shared`,
		}},
		"selection": {map[string]any{"headers": []string{"custom.*"}}, []string{
			`7 {"a": [1.0]} message-id=id/1 content-type=text/x Fairlead-Context-custom.a=b`,
			`inherited  message-id=id/2`,
		}},
		"composition": {map[string]any{
			"headers": []string{}, "key": "k", "set_headers": map[string]any{"region": "set"}, "properties": map[string]any{"content_type": "a/b"},
		}, []string{
			`k {"a": [1.0]} message-id=id/1 region=set content-type=a/b`,
			`k  message-id=id/2 region=set content-type=a/b`,
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			k := queuetest.NewKafka(t, 1, "orders")
			properties := k.Properties(c.port)
			properties["split"] = map[string]any{"format": "records"}
			s := k.Port(t, properties)
			bad := queuetest.Message("bad", content+"\n{}")
			if err := s.Send(t.Context(), bad); !sdk.IsPermanent(err) {
				t.Errorf("got %v, want a permanent error", err)
			}
			m := queuetest.Message("id", content)
			m.Parts[0].Name, m.Parts[0].ContentType = "", "application/x-ndjson"
			m.Context = map[string]string{"queue.header.region": "shared", "queue.header.Kafka-Key": "inherited"}
			if err := s.Send(t.Context(), m); err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, r := range visible(t, k) {
				text := fmt.Sprintf("%s %s", r.Key, r.Value)
				for _, h := range r.Headers {
					text += fmt.Sprintf(" %s=%s", h.Key, h.Value)
				}
				got = append(got, text)
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("got  %q\nwant %q", got, c.want)
			}
		})
	}
}
