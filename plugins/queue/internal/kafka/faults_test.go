package kafka_test

import (
	"context"
	"crypto/rand"
	"errors"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// refuse fails every request of one kind until the fault is removed.
func refuse(k *queuetest.Kafka, key kmsg.Key, err *kerr.Error) *kfake.FaultHandle {
	return k.Fault(kfake.Fault{Keys: []kmsg.Key{key}, Err: err, Count: -1})
}

// waitAlert waits until location in reports an error with the given text.
func waitAlert(t *testing.T, h *adaptertest.Handler, text string) {
	t.Helper()
	await.Until(t, "the status to show "+text, func() bool { return strings.Contains(h.WaitBackingOff("in"), text) })
}

// together runs functions concurrently. It is for tests that mostly wait for the health check, which
// would queue up behind the limit on parallel tests.
func together(t *testing.T, tests map[string]func(*testing.T)) {
	var wg sync.WaitGroup
	for name, test := range tests {
		wg.Go(func() { t.Run(name, test) })
	}
	wg.Wait()
}

func TestKafkaReceiveFaults(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for the health check")
	}
	t.Parallel()
	standalone := map[string]any{"partitions": "all"}
	together(t, map[string]func(*testing.T){
		"commit refused, standalone": func(t *testing.T) {
			testRefusedRequest(t, standalone, kmsg.OffsetCommit, kerr.GroupAuthorizationFailed)
		},
		"commit refused, in a group": func(t *testing.T) { testRefusedRequest(t, nil, kmsg.OffsetCommit, kerr.TopicAuthorizationFailed) },
		"join refused":               func(t *testing.T) { testRefusedRequest(t, nil, kmsg.JoinGroup, kerr.GroupAuthorizationFailed) },
		"fetch keeps failing": func(t *testing.T) {
			testRefusedRequest(t, map[string]any{"partitions": "all", "timeout": "1s"}, kmsg.Fetch, kerr.KafkaStorageError)
		},
		"quiet partition":  testQuietPartitionIsRecommitted,
		"recreated topic":  testRecreatedTopicIsRead,
		"new partition":    testGroupReadsNewPartition,
		"no leader":        testLeaderlessPartitionIsReported,
		"deleted topic":    testDeletedTopicIsReported,
		"trailing markers": testOffsetPassesTransactionMarkers,
	})
}

func testRefusedRequest(t *testing.T, more map[string]any, key kmsg.Key, err *kerr.Error) {
	k := queuetest.NewKafka(t, 1, "orders")
	putEverywhere(t, k, 1)
	fault := refuse(k, key, err)
	h := k.Location(t, more)
	waitAlert(t, h, err.Message)
	fault.Remove()
	h.WaitItems("in", 1)
	h.WaitWorking("in")
}

// Kafka deletes an offset that has not been committed for a while. The commit must not claim a leader
// epoch, or the next consumer would rewind to the end of that epoch.
func testQuietPartitionIsRecommitted(t *testing.T) {
	k := queuetest.NewKafka(t, 1, "orders")
	putEverywhere(t, k, 1)
	h := k.Location(t, map[string]any{"partitions": "all"})
	if err := h.Settle("in", h.WaitItems("in", 1)[0].Key, sdk.Delivered); err != nil {
		t.Fatal(err)
	}
	h.Kill()
	commits := k.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.OffsetCommit}, Observe: true, Count: -1, When: func(r kmsg.Request) bool {
		p := r.(*kmsg.OffsetCommitRequest).Topics[0].Partitions[0]
		return p.Offset == 1 && p.LeaderEpoch == -1
	}})
	k.Location(t, map[string]any{"partitions": "all"})
	await.Until(t, "the offset to be committed again", func() bool { return commits.Hits() > 0 })
}

func testDeletedTopicIsReported(t *testing.T) {
	k := queuetest.NewKafka(t, 1, "orders")
	putEverywhere(t, k, 1)
	h := k.Location(t, nil)
	if err := errors.Join(h.Settle("in", h.WaitItems("in", 1)[0].Key, sdk.Delivered), k.DeleteTopic("orders")); err != nil {
		t.Fatal(err)
	}
	waitAlert(t, h, "UNKNOWN_TOPIC")
}

func testRecreatedTopicIsRead(t *testing.T) {
	k := queuetest.NewKafka(t, 1, "orders")
	k.Put(t, &kgo.Record{Topic: "orders", Timestamp: time.UnixMilli(1)})
	h := k.Location(t, nil)
	if err := errors.Join(h.Settle("in", h.WaitItems("in", 1)[0].Key, sdk.Delivered), k.DeleteTopic("orders"), k.CreateTopic("orders", 1, nil)); err != nil {
		t.Fatal(err)
	}
	k.Put(t, &kgo.Record{Topic: "orders", Timestamp: time.UnixMilli(2)})
	h.WaitItem("in", "at:orders:0:0:2")
}

func testGroupReadsNewPartition(t *testing.T) {
	k := queuetest.NewKafka(t, 1, "orders")
	putEverywhere(t, k, 1)
	h := k.Location(t, nil)
	h.WaitItems("in", 1)
	c := k.Client(t)
	defer c.Close()
	grow := kmsg.NewPtrCreatePartitionsRequest()
	grow.Topics = []kmsg.CreatePartitionsRequestTopic{{Topic: "orders", Count: 2}}
	if _, err := grow.RequestWith(t.Context(), c); err != nil {
		t.Fatal(err)
	}
	k.Put(t, &kgo.Record{Topic: "orders", Partition: 1, Timestamp: time.UnixMilli(1)})
	h.WaitItem("in", "at:orders:1:0:1")
}

func testLeaderlessPartitionIsReported(t *testing.T) {
	k := queuetest.NewKafka(t, 1, "orders")
	putEverywhere(t, k, 1)
	h := k.Location(t, map[string]any{"partitions": "all", "timeout": "1s"})
	h.WaitItems("in", 1)
	refuse(k, kmsg.ListOffsets, kerr.LeaderNotAvailable)
	waitAlert(t, h, "a partition cannot be read")
}

// An offset before a marker shows as lag, and as lost messages once retention has removed the marker.
func testOffsetPassesTransactionMarkers(t *testing.T) {
	k := queuetest.NewKafka(t, 1, "orders")
	wantPause(t, k.Port(t, map[string]any{"split": map[string]any{}}), "")
	h := k.Location(t, nil)
	if err := h.Settle("in", h.WaitItems("in", 1)[0].Key, sdk.Delivered); err != nil {
		t.Fatal(err)
	}
	await.Until(t, "the offset after the marker", func() bool { return k.Committed(t, "g")[0] == 2 })
}

func TestKafkaRefusalsPauseThePort(t *testing.T) {
	t.Parallel()
	tests := map[string]func(*testing.T){}
	for err, key := range map[*kerr.Error]kmsg.Key{
		kerr.TopicAuthorizationFailed: kmsg.Produce, kerr.ClusterAuthorizationFailed: kmsg.InitProducerID,
		kerr.PolicyViolation: kmsg.Produce, kerr.UnsupportedForMessageFormat: kmsg.Produce,
	} {
		tests[err.Message] = func(t *testing.T) {
			k := queuetest.NewKafka(t, 1, "orders")
			fault := refuse(k, key, err)
			s := k.Port(t, nil)
			var wg sync.WaitGroup
			for range 20 { // one refusal must not leave the others in doubt
				wg.Go(func() {
					if err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "x")); !sdk.IsDisconnected(err) {
						t.Errorf("concurrent send: %v, want Disconnected", err)
					}
				})
			}
			wg.Wait()
			wantPause(t, s, err.Message)
			fault.Remove()
			wantPause(t, s, "")
			if got := len(k.Records(t, "orders")); got != 1 {
				t.Errorf("the topic has %d records, want 1", got)
			}
		}
	}
	// The client retries these. On a slow machine the timeout can come first, so the test repeats.
	for _, refusal := range []*kerr.Error{kerr.ThrottlingQuotaExceeded, kerr.NotEnoughReplicas} {
		tests[refusal.Message] = func(t *testing.T) {
			k := queuetest.NewKafka(t, 1, "orders")
			refuse(k, kmsg.Produce, refusal)
			s := k.Port(t, map[string]any{"timeout": "2s"})
			await.Until(t, "the port to pause", func() bool {
				err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "x"))
				return sdk.IsDisconnected(err) && errors.Is(err, refusal)
			})
		}
	}
	together(t, tests)
}

// A refusal says nothing about an earlier try whose response was lost.
func TestKafkaRefusalAfterLostResponseIsInDoubt(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 1, "orders")
	k.ControlKey(int16(kmsg.Produce), func(kmsg.Request) (kmsg.Response, error, bool) { return nil, errors.New("hang up"), true })
	refuse(k, kmsg.Produce, kerr.TopicAuthorizationFailed)
	if err := k.Port(t, map[string]any{"timeout": "5s"}).Send(t.Context(), queuetest.Message(queuetest.NewID(t), "x")); err == nil || sdk.IsDisconnected(err) {
		t.Errorf("got %v, want an error that leaves the message in doubt", err)
	}
}

// A timeout leaves a message in doubt only if a request was written.
func TestKafkaUnsentMessageIsNotInDoubt(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 1, "orders")
	s := k.Port(t, map[string]any{"timeout": "1s"})
	connector := s.(interface{ Connect(context.Context) error })
	await.Until(t, "the port to connect", func() bool { return connector.Connect(t.Context()) == nil })
	k.Down(t)
	wantPause(t, s, `message to topic "orders"`)
}

// answerProduce answers produce requests with the code that verdict returns for their batch. The
// request proceeds if ok is false.
func answerProduce(k *queuetest.Kafka, throttleMillis int32, verdict func(kmsg.RecordBatch) (code int16, ok bool)) {
	k.ControlKey(int16(kmsg.Produce), func(r kmsg.Request) (kmsg.Response, error, bool) {
		k.KeepControl()
		asked := r.(*kmsg.ProduceRequest).Topics[0]
		var batch kmsg.RecordBatch
		if err := batch.ReadFrom(asked.Partitions[0].Records); err != nil {
			return nil, err, true
		}
		code, ok := verdict(batch)
		if !ok {
			return nil, nil, false
		}
		p, topic := kmsg.NewProduceResponseTopicPartition(), kmsg.NewProduceResponseTopic()
		p.ErrorCode = code
		topic.Topic, topic.TopicID, topic.Partitions = asked.Topic, asked.TopicID, []kmsg.ProduceResponseTopicPartition{p}
		answer := r.ResponseKind().(*kmsg.ProduceResponse)
		answer.Topics, answer.ThrottleMillis = append(answer.Topics, topic), throttleMillis
		return answer, nil, true
	})
}

func TestKafkaQuotaThrottlesThePort(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 1, "orders")
	answerProduce(k, 600_000, func(kmsg.RecordBatch) (int16, bool) { return 0, true })
	s := k.Port(t, nil)
	wantPause(t, s, "")
	if err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), "x")); sdk.RetryAfter(err) <= 0 {
		t.Errorf("got %v, want Throttled with the broker's delay", err)
	}
}

func TestKafkaCompression(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 1, "orders")
	content := strings.Repeat("x", 1000)
	for codec, name := range []string{"none", "gzip", "snappy", "lz4", "zstd"} {
		if err := k.Port(t, map[string]any{"compression": name}).Send(t.Context(), queuetest.Message(queuetest.NewID(t), content)); err != nil {
			t.Fatal(err)
		}
		if r := k.Records(t, "orders")[codec]; int(r.Attrs.CompressionType()) != codec || string(r.Value) != content {
			t.Errorf("%s: codec %d and %d bytes, want codec %d", name, r.Attrs.CompressionType(), len(r.Value), codec)
		}
	}
}

// The broker rejects a whole batch for one record, such as one without a key in a compacted topic.
func TestKafkaBadRecordDoesNotFailItsBatch(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 1, "orders")
	s := k.Port(t, map[string]any{"compression": "none"})
	wantPause(t, s, "")
	answerProduce(k, 0, func(b kmsg.RecordBatch) (int16, bool) {
		return kerr.InvalidRecord.Code, strings.Contains(string(b.Records), "poison")
	})
	var wg sync.WaitGroup
	for i := range 40 {
		content := "good"
		if i == 20 {
			content = "poison"
		}
		wg.Add(1)
		done := func(err error) {
			defer wg.Done()
			if bad := content == "poison"; bad != sdk.IsPermanent(err) || !bad && err != nil {
				t.Errorf("%s message %d: %v", content, i, err)
			}
		}
		if !s.(sdk.AsyncSink).Start(t.Context(), queuetest.Message(queuetest.NewID(t), content), done) {
			done(errors.New("not started"))
		}
	}
	wg.Wait()
	if got := len(k.Records(t, "orders")); got != 40 {
		t.Errorf("the topic has %d records, want 40", got)
	}
}

// Without DescribeConfigs the limit is unknown, so the broker decides instead of the client's default.
func TestKafkaUnknownSizeLimit(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 1, "orders")
	refuse(k, kmsg.DescribeConfigs, kerr.TopicAuthorizationFailed)
	s, content := k.Port(t, nil), make([]byte, 9<<20)
	_, _ = rand.Read(content)
	if err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), string(content[:2<<20]))); err != nil {
		t.Errorf("2 MiB: %v", err)
	}
	if err := s.Send(t.Context(), queuetest.Message(queuetest.NewID(t), string(content))); !sdk.IsPermanent(err) || !strings.Contains(err.Error(), "max.message.bytes") {
		t.Errorf("9 MiB: %v, want a refusal that names the topic's limit", err)
	}
}

func TestKafkaResumesFromDeadLetter(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 1, "orders", "dead")
	k.Put(t, &kgo.Record{Topic: "orders", Key: []byte{0xff}, Value: []byte("order"), Headers: []kgo.RecordHeader{{Key: "a"}, {Key: "a", Value: []byte("1")}}},
		&kgo.Record{Topic: "orders", Key: []byte("tombstone")})
	h := k.Location(t, map[string]any{"dead_letter_queue": "dead", "prefetch": 1})
	var suspended []adaptertest.Item
	var contents []*adaptertest.Content
	for range 2 {
		item := h.WaitItems("in", 1)[0]
		content, err := h.Take("in", item.Key)
		if err = errors.Join(err, h.Suspend("in", item.Key, "no route")); err != nil {
			t.Fatal(err)
		}
		suspended, contents = append(suspended, item), append(contents, content)
	}
	deleteAll(t, k)
	for i, item := range suspended {
		if err := h.Recall("in", item.Key); err != nil {
			t.Fatal(err)
		}
		h.WaitItem("in", item.Key)
		got, err := h.Take("in", item.Key)
		if err != nil || !reflect.DeepEqual(got, contents[i]) {
			t.Errorf("resumed %+v, %v; want %+v", got, err, contents[i])
		}
	}
	if err := h.Recall("in", "at:orders:0:7:1"); !sdk.IsGone(err) {
		t.Errorf("a message that is in neither topic: %v, want Gone", err)
	}
}
