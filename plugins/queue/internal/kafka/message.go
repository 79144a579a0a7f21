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

// build returns the mq.Message for Next. cfg is nil if the location has batching off.
func (m *message) build(cfg *Batch) *mq.Message {
	out := m.content(cfg)
	out.Raw, out.Held, out.Unfit = m, m.part.ctx, m.refused
	out.Rewound = time.UnixMilli(m.part.rewound)
	m.records = nil // out now holds the content
	return out
}

// content returns the group's message. A batch keeps its own format. A record that is not in a batch
// gets the location's, which is what the steps expect.
func (p *recordGroup) content(cfg *Batch) (m *mq.Message) {
	if p.format == FormatRecords || p.separator == "" && cfg.inLines() {
		m = p.lines()
	} else {
		m = p.values()
	}
	if cfg.inLines() || p.format == FormatRecords {
		m.Record = "partition " + strconv.Itoa(int(p.records[0].Partition)) // keeps each key in order
	}
	if cfg != nil || p.separator != "" {
		m.Properties = map[string]string{
			propPartition: strconv.Itoa(int(p.records[0].Partition)),
			propFirst:     strconv.FormatInt(p.first, 10),
			propLast:      strconv.FormatInt(p.last, 10),
			propRecords:   strconv.Itoa(len(p.records)),
		}
	}
	return m
}

// values joins the records' values into one message. It keeps the key and headers that all
// records share.
func (p *recordGroup) values() *mq.Message {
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
