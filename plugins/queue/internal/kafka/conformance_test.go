package kafka_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func nameOf(r *kgo.Record) string {
	for _, h := range r.Headers {
		if h.Key == "Fairlead-Context-file.name" {
			return string(h.Value)
		}
	}
	return ""
}

func TestKafkaSourceConformance(t *testing.T) {
	adaptertest.Source(t, adaptertest.SourceCase{
		Concurrent: true, Immutable: true, SecondProcess: true,
		Adapter: queuetest.Adapter(), NameProperty: "file.name", Recalls: true, Stored: true, Ordered: true, Timeout: 30 * time.Second, MaxInFlight: 32,
		New: func(t testing.TB) adaptertest.SourceFixture {
			// Use one partition per item, because a group stores only one offset per partition.
			k, p := queuetest.NewProxiedKafka(t, 64)
			next := int32(-1)
			return adaptertest.SourceFixture{
				Properties:  k.Properties(map[string]any{"consumer": "fairlead", "retry_delay": "50ms"}),
				MakeOrdered: func(testing.TB) { next = 1 << 20 },
				Put: func(t testing.TB, name string, content []byte) {
					t.Helper()
					if next < 1<<20 {
						next++
					}
					k.Put(t, &kgo.Record{Topic: "orders", Partition: next % 64, Value: content,
						Headers: []kgo.RecordHeader{{Key: "Fairlead-Context-file.name", Value: []byte(name)}}})
				},
				PutVersion: func(t testing.TB, record, name string, content []byte) {
					t.Helper()
					k.Put(t, &kgo.Record{Topic: "orders", Key: []byte(record), Value: content,
						Headers: []kgo.RecordHeader{{Key: "Fairlead-Context-file.name", Value: []byte(name)}}})
				},
				Remaining: func(t testing.TB) []string {
					t.Helper()
					left := []string{}
					for _, r := range k.Uncommitted(t, "fairlead") {
						left = append(left, nameOf(r))
					}
					return left
				},
				Proxy: p, Down: k.Down, Up: k.Up,
			}
		},
	})
}

func TestKafkaSinkConformance(t *testing.T) {
	adaptertest.Sink(t, adaptertest.SinkCase{
		Concurrent: true, DeliveryIDs: true,
		Adapter: queuetest.Adapter(), Context: map[string]string{"ftp.name": "Zoë\r\n.txt"},
		New: func(t testing.TB) adaptertest.SinkFixture {
			k, p := queuetest.NewProxiedKafka(t, 3)
			return adaptertest.SinkFixture{
				Properties: k.Properties(nil),
				Received: func(t testing.TB) []adaptertest.Received {
					t.Helper()
					var all []adaptertest.Received
					for _, r := range k.Records(t, "orders") {
						all = append(all, adaptertest.Received{Name: r.Topic, Content: r.Value})
					}
					return all
				},
				Proxy: p, Down: k.Down, Up: k.Up,
			}
		},
	})
}
