package kafka

import (
	"bytes"
	"fmt"
	"hash/fnv"
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
	"github.com/fairlead-io/fairlead/sdk"
)

// MaxSplit is the maximum size of a message that can be split, in bytes.
const MaxSplit = 64 << 20

// maxRecords limits the records per message, so that a transaction finishes within its timeout.
const maxRecords = 1_000_000

// splitMessage is a message to be sent as several records. The records are built lazily, because
// there can be a million of them.
type splitMessage struct {
	// whole holds the key and headers that all records share.
	whole     *kgo.Record
	id        string
	body      []byte
	separator []byte
	count     int
	// numbered has the indexes of the headers to which each record appends its number.
	numbered []int
	// parsed has the records of a message in FormatRecords, and is otherwise nil.
	parsed []line
}

func split(m *mq.Message, topic, separator string) *splitMessage {
	p := &splitMessage{whole: toRecord(m, topic, recordFeatures), id: m.ID, separator: []byte(separator)}
	p.whole.Partition = partitionSeed(m.ID)
	p.body = bytes.TrimSuffix(p.whole.Value, p.separator)
	p.count = bytes.Count(p.body, p.separator) + 1
	p.whole.Headers = slices.DeleteFunc(p.whole.Headers, func(h kgo.RecordHeader) bool {
		if !mq.MeasuresBody(h.Key) {
			return false
		}
		m.Drop("header "+h.Key, "it describes the whole message, which is split into records")
		return true
	})
	p.findNumbered()
	return p
}

func (p *splitMessage) findNumbered() {
	p.numbered = nil
	for i, h := range p.whole.Headers {
		if h.Key == headerID || mq.IdentifiesMessage(h.Key) {
			p.numbered = append(p.numbered, i)
		}
	}
}

// parse reads the body in FormatRecords, and applies the port's settings to each record.
func (p *splitMessage) parse(m *mq.Message) (err error) {
	if p.parsed, err = readLines(p.body, p.whole.Key); err != nil {
		return err
	}
	p.count = len(p.parsed)
	if !m.Replaces(headerContentType) { // the records are not JSON Lines
		p.whole.Headers = slices.DeleteFunc(p.whole.Headers, func(h kgo.RecordHeader) bool { return strings.EqualFold(h.Key, headerContentType) })
		p.findNumbered()
	}
	portSetsKey := m.Replaces(headerKey)
	for i := range p.parsed {
		l := &p.parsed[i]
		if portSetsKey {
			l.key = p.whole.Key
		}
		sent := l.headers[:0]
		for _, h := range l.headers {
			if name, ok := m.RecordHeader(h.Key); ok {
				sent = append(sent, kgo.RecordHeader{Key: name, Value: h.Value})
			}
		}
		l.headers = sent
	}
	return nil
}

// lines returns the records without the shared headers.
func (p *splitMessage) lines() iter.Seq[line] {
	if p.parsed != nil {
		return slices.Values(p.parsed)
	}
	return func(yield func(line) bool) {
		rest, more := p.body, true
		for more {
			var value []byte
			value, rest, more = bytes.Cut(rest, p.separator)
			if !yield(line{key: p.whole.Key, value: value}) {
				return
			}
		}
	}
}

// allocChunk is the number of records allocated at a time.
const allocChunk = 1024

// records yields the records, each with its own ID.
func (p *splitMessage) records() iter.Seq[*kgo.Record] {
	return func(yield func(*kgo.Record) bool) {
		var records []kgo.Record
		var headers []kgo.RecordHeader
		var ids []byte
		number := 0
		for l := range p.lines() {
			if len(records) == cap(records) {
				n := min(allocChunk, p.count-number)
				records = make([]kgo.Record, 0, n)
				headers = make([]kgo.RecordHeader, 0, n*len(p.whole.Headers))
				ids = make([]byte, 0, n*(len(p.id)+9))
			}
			number++
			from := len(headers)
			headers = append(headers, p.whole.Headers...)
			own := headers[from:len(headers):len(headers)]
			for _, n := range p.numbered {
				from := len(ids)
				ids = strconv.AppendInt(append(append(ids, own[n].Value...), '/'), int64(number), 10)
				own[n].Value = ids[from:len(ids):len(ids)]
			}
			own = append(slices.DeleteFunc(own, l.overrides), l.headers...)
			records = append(records, kgo.Record{Topic: p.whole.Topic, Key: l.key, Value: l.value, Headers: own, Partition: p.whole.Partition})
			if !yield(&records[len(records)-1]) {
				return
			}
		}
	}
}

// check returns an error if there are too many records or one exceeds the topic's size limit.
func (p *splitMessage) check(limit int64) error {
	if p.count > maxRecords {
		return sdk.Permanent(fmt.Errorf("the message exceeds the limit of %d records; nothing was sent", maxRecords))
	}
	if limit <= 0 {
		return nil
	}
	shared := headerBytes(p.whole.Headers) + len(p.numbered)*(len("/")+len(strconv.Itoa(p.count)))
	number := 0
	for l := range p.lines() {
		number++
		if size := shared + len(l.key) + headerBytes(l.headers) + len(l.value); int64(size) > limit {
			return sdk.Permanent(fmt.Errorf("%s of %d is %d bytes, but the topic allows %d (max.message.bytes); nothing was sent", l.position(number), p.count, size, limit))
		}
	}
	return nil
}

func headerBytes(headers []kgo.RecordHeader) (size int) {
	for _, h := range headers {
		size += len(h.Key) + len(h.Value) + 4
	}
	return size
}

// partitionSeed chooses a partition for a message.
func partitionSeed(id string) int32 {
	h := fnv.New32a()
	_, _ = h.Write([]byte(id))
	return int32(h.Sum32() >> 1)
}

// messagePartitioner sends all records of a keyless message to one partition, which preserves
// their order. Records with a key use the standard partitioner.
type messagePartitioner struct{ byKey kgo.Partitioner }

// ForTopic implements kgo.Partitioner.
func (p messagePartitioner) ForTopic(topic string) kgo.TopicPartitioner {
	return messageTopicPartitioner{p.byKey.ForTopic(topic)}
}

type messageTopicPartitioner struct{ byKey kgo.TopicPartitioner }

// RequiresConsistency implements kgo.TopicPartitioner.
func (messageTopicPartitioner) RequiresConsistency(*kgo.Record) bool { return true }

// Partition implements kgo.TopicPartitioner. Record.Partition holds the message's partitionSeed.
func (p messageTopicPartitioner) Partition(r *kgo.Record, n int) int {
	if r.Key != nil {
		return p.byKey.Partition(r, n)
	}
	return int(r.Partition) % n
}
