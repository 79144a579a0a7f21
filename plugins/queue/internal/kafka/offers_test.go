package kafka_test

import (
	"strconv"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
)

// A later record that took the slot of an earlier one would wait there for that one's offset.
func TestKafkaRecordsWithoutKeysGetTheirSlotsInOrder(t *testing.T) {
	t.Parallel()
	const slots, prefetch = 16, 200
	k := queuetest.NewKafka(t, 1, "orders")
	var records []*kgo.Record
	for i := range prefetch {
		number := kgo.RecordHeader{Key: "number", Value: []byte(strconv.Itoa(i))}
		records = append(records, &kgo.Record{Topic: "orders", Value: []byte("order"), Headers: []kgo.RecordHeader{number}})
	}
	k.Put(t, records...)
	h := k.Location(t, map[string]any{"prefetch": prefetch})
	for _, item := range h.WaitItems("in", slots) {
		if offset, err := strconv.Atoi(item.Context["queue.header.number"]); err != nil || offset >= slots {
			t.Errorf("a slot went to %v", item)
		}
	}
}
