package kafka

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Batch configures how consecutive records of a partition are combined into one message.
type Batch struct {
	// Messages and Bytes limit a batch. A record larger than Bytes forms its own batch.
	Messages, Bytes int
	// Wait is how long a batch waits for more records.
	Wait time.Duration
	// Separator is appended to each record.
	Separator string
	// Format is FormatRecords, or empty for values with separators.
	Format string
}

// inLines reports whether batching is on, and in FormatRecords.
func (b *Batch) inLines() bool { return b != nil && b.Format == FormatRecords }

// sizeOf returns how much a record counts toward Bytes.
func (b *Batch) sizeOf(r *kgo.Record) int {
	if b.inLines() {
		return lineSize(r)
	}
	return len(r.Value) + len(b.Separator)
}

// batcher groups a partition's records into messages. It uses no locks, clocks or goroutines.
type batcher struct {
	// cfg is nil if batching is off.
	cfg *Batch

	// stored holds the batches defined by a previous consumer that have not been read yet. until
	// and alone correspond to the fields of batchLayout.
	stored []batch
	until  int64
	alone  int
	// aloneEnd is the partition's end offset when this consumer started. alone applies only to
	// records before it.
	aloneEnd int64

	// waiting holds the records that are not in a message yet. The batch wait is measured from
	// since, and added is when the last record arrived.
	waiting      []*kgo.Record
	since, added time.Time
	// counted and bytes measure the waiting records assigned to the next batch so far.
	counted, bytes int
}

// recordGroup holds the records of one message.
type recordGroup struct {
	// batch holds the records' offsets. Its separator is empty for an unbatched record.
	batch
	records []*kgo.Record
	// refused, if set, is the reason why the record cannot be batched.
	refused error
	// isStored is true if every later consumer will form the same message.
	isStored bool
}

func newBatcher(cfg *Batch, o batchLayout, end int64) *batcher {
	return &batcher{cfg: cfg, stored: o.batches(), until: o.Until, alone: o.Alone, aloneEnd: end}
}

// add appends newly read records.
func (d *batcher) add(now time.Time, records ...*kgo.Record) {
	if len(d.waiting) == 0 {
		d.since = now
	}
	d.added = now
	d.waiting = append(d.waiting, records...)
}

// due returns when the next batch is delivered even if it is not full, or the zero time if never.
func (d *batcher) due() time.Time {
	if d.cfg == nil || len(d.waiting) == 0 || len(d.stored) > 0 {
		return time.Time{}
	}
	return d.since.Add(d.cfg.Wait)
}

// next returns the next message, or nil if more records are needed. If now is zero, partial
// batches are never flushed.
func (d *batcher) next(now time.Time) *recordGroup {
	if p, certain := d.nextStored(); certain {
		return p
	}
	if len(d.waiting) == 0 {
		return nil
	}
	first := d.waiting[0]
	switch {
	case first.Offset < d.until:
		return d.take(&recordGroup{isStored: true}, 1)
	case d.alone > 0 && first.Offset < d.aloneEnd:
		if d.alone--; first.Offset+1 >= d.aloneEnd {
			d.alone = 0
		}
		return d.take(&recordGroup{isStored: true}, 1)
	case d.cfg == nil:
		return d.take(&recordGroup{isStored: true}, 1)
	}
	d.alone = 0
	if fits, refused := d.cfg.canBatch(first.Value); !fits {
		return d.take(&recordGroup{refused: refused}, 1)
	}
	full := d.count()
	if !full && (now.IsZero() || now.Before(d.due())) {
		return nil
	}
	return d.take(&recordGroup{batch: batch{separator: d.cfg.Separator, format: d.cfg.Format}}, d.counted)
}

// nextStored returns the next message as defined by a previous consumer. certain is false if the
// stored layout does not determine it.
func (d *batcher) nextStored() (p *recordGroup, certain bool) {
	for len(d.stored) > 0 && len(d.waiting) > 0 {
		b, first, last := d.stored[0], d.waiting[0], d.waiting[len(d.waiting)-1]
		switch {
		case first.Offset == b.first && first.Timestamp.UnixMilli() != b.time:
			d.stored, d.until, d.alone = nil, 0, 0 // the topic was recreated
			return nil, false
		case first.Offset < b.first:
			return d.take(&recordGroup{isStored: true}, 1), true
		case first.Offset > b.last: // the whole batch was deleted from the topic
			d.stored = d.stored[1:]
			continue
		case last.Offset < b.last:
			return nil, true
		}
		// The batch is complete, because Kafka removes its last record only if a later one exists.
		n, _ := slices.BinarySearchFunc(d.waiting, b.last+1, func(r *kgo.Record, offset int64) int { return int(r.Offset - offset) })
		d.stored = d.stored[1:]
		p = d.take(&recordGroup{isStored: true}, n)
		p.batch = b
		return p, true
	}
	return nil, len(d.stored) > 0
}

// take moves the first n waiting records into p.
func (d *batcher) take(p *recordGroup, n int) *recordGroup {
	p.records = d.waiting[:n:n]
	p.first, p.last, p.time = p.records[0].Offset, p.records[n-1].Offset, p.records[0].Timestamp.UnixMilli()
	d.until = max(d.until, p.last+1)
	d.waiting, d.counted, d.bytes = d.waiting[n:], 0, 0
	if len(d.waiting) == 0 {
		d.waiting = nil // the messages now own the backing array
	}
	d.since = d.added
	return p
}

// count adds waiting records to the next batch, and reports whether it is full.
func (d *batcher) count() (full bool) {
	for d.counted < len(d.waiting) {
		if d.counted == d.cfg.Messages {
			return true
		}
		r := d.waiting[d.counted]
		fits, _ := d.cfg.canBatch(r.Value)
		more := d.cfg.sizeOf(r)
		if !fits || d.counted > 0 && d.bytes+more > d.cfg.Bytes {
			return true
		}
		d.counted++
		d.bytes += more
	}
	return d.counted == d.cfg.Messages || d.bytes >= d.cfg.Bytes
}

// canBatch reports whether a record can be part of a batch. Without a format, a tombstone (a record
// without a value) becomes its own message, and a record that contains the separator is refused,
// because a reader would see it as several records.
func (b *Batch) canBatch(value []byte) (fits bool, refused error) {
	if b.inLines() {
		return true, nil
	}
	if value == nil {
		return false, nil
	}
	if !isSingleRecord(value, b.Separator) {
		return false, fmt.Errorf("the record contains the separator %q and cannot be batched; resume it to deliver it on its own, or choose a different separator", b.Separator)
	}
	return true, nil
}

// isSingleRecord reports whether value, terminated by the separator, would be read back as one
// record.
func isSingleRecord(value []byte, separator string) bool {
	at := bytes.Index(value, []byte(separator))
	if at >= 0 || len(separator) == 1 {
		return at < 0 || at == len(value)-len(separator)
	}
	tail := value[max(0, len(value)-len(separator)+1):]
	joined := append(append(make([]byte, 0, 2*MaxSeparator), tail...), separator...)
	return bytes.Index(joined, []byte(separator)) == len(tail)
}

// join returns the records' values with the separator after each.
func join(records []*kgo.Record, separator string) []byte {
	size := 0
	for _, r := range records {
		size += len(r.Value) + len(separator)
	}
	body := make([]byte, 0, size)
	for _, r := range records {
		body = append(body, r.Value...)
		if !bytes.HasSuffix(r.Value, []byte(separator)) {
			body = append(body, separator...)
		}
	}
	return body
}
