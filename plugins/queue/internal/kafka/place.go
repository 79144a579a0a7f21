package kafka

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

// placeOf identifies a stored message. It contains the time, because offsets start again at 0 when
// a topic is recreated.
func placeOf(r *kgo.Record) string {
	return fmt.Sprintf("%s:%d:%d:%d", r.Topic, r.Partition, r.Offset, r.Timestamp.UnixMilli())
}

// placeOfBatch identifies a batch, with enough detail to rebuild it.
func placeOfBatch(topic string, partition int32, b batch) string {
	form := cmp.Or(b.format, hex.EncodeToString([]byte(b.separator)))
	return fmt.Sprintf("%s:%d:%d-%d:%d:%s", topic, partition, b.first, b.last, b.time, form)
}

// parsePlace returns a message's topic, partition and offsets. The separator is empty for a
// single record.
func parsePlace(place string) (topic string, partition int32, b batch, err error) {
	parts := strings.Split(place, ":") // topic names cannot contain colons
	if len(parts) == 4 || len(parts) == 5 {
		n, err1 := strconv.ParseInt(parts[1], 10, 32)
		first, last, several := strings.Cut(parts[2], "-")
		if !several {
			last = first
		}
		var err2, err3, err4, err5 error
		b.first, err2 = strconv.ParseInt(first, 10, 64)
		b.last, err3 = strconv.ParseInt(last, 10, 64)
		b.time, err4 = strconv.ParseInt(parts[3], 10, 64)
		var separator []byte
		if len(parts) == 5 && parts[4] == FormatRecords {
			separator, b.format = []byte("\n"), FormatRecords
		} else if len(parts) == 5 {
			separator, err5 = hex.DecodeString(parts[4])
		}
		b.separator = string(separator)
		if err1 == nil && err2 == nil && err3 == nil && err4 == nil && err5 == nil && several == (b.separator != "") && b.first <= b.last {
			return parts[0], int32(n), b, nil
		}
	}
	return "", 0, b, fmt.Errorf("%q is neither TOPIC:PARTITION:OFFSET:TIME nor TOPIC:PARTITION:FIRST-LAST:TIME:SEPARATOR", place)
}

// Fetch implements mq.Store.
func (b *broker) Fetch(ctx context.Context, place string) (*mq.Message, error) {
	topic, partition, wanted, err := parsePlace(place)
	if err != nil {
		return nil, err
	}
	if kept, err := b.retains(ctx, topic, partition, wanted); !kept {
		return nil, err
	}
	from := kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {partition: kgo.NewOffset().At(wanted.first)}})
	isolation := kgo.ReadUncommitted() // a single record was already committed when it was first received
	if wanted.separator != "" {
		isolation = kgo.ReadCommitted()
	}
	c, err := b.client(ctx, topic, from, kgo.FetchIsolationLevel(isolation))
	if err != nil {
		return nil, err
	}
	defer c.Close()
	p := &recordGroup{batch: wanted}
	for {
		fetched := c.PollRecords(ctx, 0)
		if err := fetched.Err(); err != nil {
			return nil, fmt.Errorf("read message %s: %w", place, err)
		}
		for _, r := range fetched.Records() {
			if len(p.records) == 0 && (r.Offset != wanted.first || r.Timestamp.UnixMilli() != wanted.time) {
				return nil, nil // the original record is gone
			}
			if r.Offset <= wanted.last {
				p.records = append(p.records, r)
			}
			if r.Offset >= wanted.last {
				return p.content(b.cfg.Batch), nil
			}
		}
	}
}

// retains reports whether the partition still has the offsets of a message. A fetch for other
// offsets would wait for new records.
func (b *broker) retains(ctx context.Context, topic string, partition int32, wanted batch) (bool, error) {
	c, err := b.client(ctx, topic)
	if errors.Is(err, kerr.UnknownTopicOrPartition) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	defer c.Close()
	if n, err := partitions(ctx, c, topic); err != nil || int(partition) >= n {
		return false, err
	}
	oldest, err := offsetsAt(ctx, c, topic, []int32{partition}, offsetsOldest)
	if err != nil {
		return false, err
	}
	end, err := offsetsAt(ctx, c, topic, []int32{partition}, offsetsEnd)
	return err == nil && oldest[partition] <= wanted.first && wanted.last < end[partition], err
}
