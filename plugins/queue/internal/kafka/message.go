package kafka

import (
	"bytes"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

// Context properties set on messages when batching is on.
const (
	propPartition = "queue.partition"
	propFirst     = "queue.first_offset"
	propLast      = "queue.last_offset"
	propRecords   = "queue.records"
)

// build returns the mq.Message for Next. inBatches is true if the location has batching on.
func (m *message) build(inBatches bool) *mq.Message {
	out := m.content()
	out.Raw, out.Held, out.Unfit = m, m.part.ctx, m.refused
	out.Rewound = time.UnixMilli(m.part.rewound)
	if inBatches || m.separator != "" {
		out.Properties = map[string]string{
			propPartition: strconv.Itoa(int(m.records[0].Partition)),
			propFirst:     strconv.FormatInt(m.first, 10),
			propLast:      strconv.FormatInt(m.last, 10),
			propRecords:   strconv.Itoa(len(m.records)),
		}
	}
	m.records = nil // out now holds the content
	return out
}

// content joins the records' values into one message. It keeps the key and headers that all
// records share.
func (p *recordGroup) content() *mq.Message {
	first := *p.records[0]
	if p.separator == "" {
		return fromRecord(&first)
	}
	first.Headers = slices.Clone(first.Headers)
	for _, r := range p.records[1:] {
		if !sameValue(r.Key, first.Key) {
			first.Key = nil
		}
		first.Headers = slices.DeleteFunc(first.Headers, func(h kgo.RecordHeader) bool {
			return !slices.ContainsFunc(r.Headers, func(other kgo.RecordHeader) bool { return other.Key == h.Key && sameValue(other.Value, h.Value) })
		})
	}
	first.Value = join(p.records, p.separator)
	m := fromRecord(&first)
	m.Place = placeOfBatch(first.Topic, first.Partition, p.batch)
	const reason = "a batch keeps only the key and headers that all its records share"
	if first.Key == nil && slices.ContainsFunc(p.records, func(r *kgo.Record) bool { return r.Key != nil }) {
		m.Drop("record keys", reason)
	}
	if slices.ContainsFunc(p.records, func(r *kgo.Record) bool { return len(r.Headers) > len(first.Headers) }) {
		m.Drop("record headers", reason)
	}
	return m
}

// sameValue is like bytes.Equal, but distinguishes null from empty.
func sameValue(a, b []byte) bool { return bytes.Equal(a, b) && (a == nil) == (b == nil) }
