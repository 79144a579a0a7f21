package kafka

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// searchTimeout limits the search of all but the newest records.
	searchTimeout = 45 * time.Second
	// clockSlack is the maximum assumed clock skew between the nodes and the broker.
	clockSlack = time.Minute
)

// Search finds messages in a send port's topic.
type Search struct {
	broker *broker
	topic  string
	// transactions is true if messages are sent in transactions and all earlier transactions
	// have ended.
	transactions bool

	// token is held by the caller that scans the topic on behalf of all waiters.
	token chan struct{}
	seen  findings // guarded by token

	mu      sync.Mutex
	waiting []*query
}

// query is a pending search for one message.
type query struct {
	id     string
	since  time.Time
	doneCh chan struct{}
	answer sdk.Arrival
	place  string
	err    error
}

// NewSearch returns a Search that connects on first use. final is true if no transaction from an
// earlier process can still commit.
func NewSearch(cfg Config, final bool) *Search {
	return &Search{broker: newBroker(cfg), topic: cfg.Topic, transactions: cfg.Split != "" && final, token: make(chan struct{}, 1)}
}

// Locate reports whether the topic contains the message with this ID, which was created at made,
// and where. Concurrent calls share one scan.
func (s *Search) Locate(ctx context.Context, id string, made time.Time) (_ sdk.Arrival, place string, _ error) {
	w := &query{id: id, since: made.Add(-clockSlack), doneCh: make(chan struct{})}
	s.mu.Lock()
	s.waiting = append(s.waiting, w)
	s.mu.Unlock()
	select {
	case s.token <- struct{}{}:
		defer func() { <-s.token }()
		s.mu.Lock()
		all := s.waiting
		s.waiting = nil
		s.mu.Unlock()
		if len(all) > 0 { // another caller may have taken the query
			s.find(ctx, all)
		}
	case <-w.doneCh:
	case <-ctx.Done():
		return 0, "", ctx.Err()
	}
	<-w.doneCh
	return w.answer, w.place, w.err
}

// IsForbidden reports whether the broker says that the user may not read the topic.
func (s *Search) IsForbidden(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, s.broker.cfg.Servers.Timeout)
	defer cancel()
	c, err := s.broker.client(ctx, s.topic)
	if err != nil {
		return false
	}
	defer c.Close()
	return errors.Is(checkReadPermission(ctx, c, s.topic), kerr.TopicAuthorizationFailed)
}

// find answers all queries with one scan.
func (s *Search) find(ctx context.Context, all []*query) {
	byID, since := map[string]*query{}, all[0].since
	for _, w := range all {
		byID[w.id], w.answer = w, sdk.Unknown
		if w.since.Before(since) {
			since = w.since
		}
	}
	whole, err := s.read(ctx, since, func(id, place string) (more bool) {
		if w := byID[id]; w != nil {
			w.answer, w.place = sdk.Arrived, place
			delete(byID, id)
		}
		return len(byID) > 0
	})
	for _, w := range all {
		switch {
		case w.answer == sdk.Arrived:
		case err != nil && !unreadable(err):
			w.err = sdk.Disconnected(fmt.Errorf("search topic %q: %w", s.topic, err))
		case err == nil && whole && s.transactions:
			// Absence is certain only for transactional messages. Any other message may be on a
			// single replica, invisible to readers, and appear later.
			w.answer = sdk.Absent
		}
		close(w.doneCh)
	}
}

// unreadable reports whether err means that retrying the scan would not help.
func unreadable(err error) bool {
	return tookTooLong(err) || errors.Is(err, kerr.TopicAuthorizationFailed)
}

// tookTooLong reports whether time ran out although the broker was reachable.
func tookTooLong(err error) bool {
	return errors.Is(err, context.DeadlineExceeded) && !sdk.IsDisconnected(err)
}

// scan calls visit with every record of a topic, until it returns false.
func (b *broker) scan(ctx context.Context, topic string, visit func(*kgo.Record) (more bool)) error {
	from, ends, _, err := b.bounds(ctx, topic, time.UnixMilli(0))
	if err == nil {
		_, err = b.readBetween(ctx, topic, from, ends, visit)
	}
	return err
}

// readBetween visits at least the records between the offsets. It returns false if visit has, or after an error.
func (b *broker) readBetween(ctx context.Context, topic string, starts, stops map[int32]int64, visit func(*kgo.Record) bool) (more bool, _ error) {
	from, ends := map[int32]kgo.Offset{}, map[int32]int64{}
	for n, stop := range stops {
		if starts[n] < stop {
			from[n], ends[n] = kgo.NewOffset().At(starts[n]), stop
		}
	}
	if len(from) == 0 {
		return true, nil
	}
	isolation := kgo.ReadUncommitted()
	if b.cfg.Split != "" {
		isolation = kgo.ReadCommitted()
	}
	c, err := b.client(ctx, topic, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: from}),
		kgo.FetchIsolationLevel(isolation), kgo.KeepControlRecords()) // the last offset may be a transaction marker
	if err != nil {
		return false, sdk.ConnectFailed(err)
	}
	defer c.Close()
	for len(ends) > 0 {
		fetched := c.PollFetches(ctx)
		if err := fetched.Err(); err != nil {
			return false, err
		}
		for r := range fetched.RecordsAll() {
			if !visit(r) {
				return false, nil
			}
			if r.Offset+1 >= ends[r.Partition] {
				delete(ends, r.Partition)
			}
		}
	}
	return true, nil
}

// bounds returns the start and end offsets of the partitions that have records since the given
// time. whole is false if the topic may have deleted some of them.
func (b *broker) bounds(ctx context.Context, topic string, since time.Time) (from, ends map[int32]int64, whole bool, err error) {
	c, err := b.client(ctx, topic)
	if err != nil {
		return nil, nil, false, sdk.ConnectFailed(err)
	}
	defer c.Close()
	t, err := describe(ctx, c, topic)
	if err != nil {
		return nil, nil, false, err
	}
	numbers := make([]int32, len(t.Partitions))
	for i := range numbers {
		numbers[i] = int32(i)
	}
	var at [3]map[int32]int64
	for i, when := range []int64{offsetsOldest, max(since.UnixMilli(), 0), offsetsEnd} {
		if at[i], err = offsetsAt(ctx, c, topic, numbers, when); err != nil {
			return nil, nil, false, err
		}
	}
	from, ends, whole = map[int32]int64{}, map[int32]int64{}, !b.cfg.AllowLoss // AllowLoss permits compacted topics
	for _, n := range numbers {
		oldest, begin, end := at[0][n], at[1][n], at[2][n]
		if begin < 0 {
			begin = end // no records since then
		}
		// The topic removes its oldest records first.
		whole = whole && (oldest == 0 || oldest < begin)
		if begin < end {
			from[n], ends[n] = begin, end
		}
	}
	return from, ends, whole, nil
}

// Special timestamps for offsetsAt.
const (
	offsetsOldest = -2
	offsetsEnd    = -1
)

// offsetsAt returns each partition's first offset at or after when, in Unix milliseconds, or -1
// if there is none.
func offsetsAt(ctx context.Context, c *kgo.Client, topic string, partitions []int32, when int64) (map[int32]int64, error) {
	request, t := kmsg.NewPtrListOffsetsRequest(), kmsg.NewListOffsetsRequestTopic()
	t.Topic = topic
	for _, n := range partitions {
		one := kmsg.NewListOffsetsRequestTopicPartition()
		one.Partition, one.Timestamp = n, when
		t.Partitions = append(t.Partitions, one)
	}
	request.Topics = append(request.Topics, t)
	answer, err := request.RequestWith(ctx, c)
	if err != nil {
		return nil, fmt.Errorf("offsets of topic %q: %w", topic, err)
	}
	found := map[int32]int64{}
	for _, t := range answer.Topics {
		for _, one := range t.Partitions {
			if err := kerr.ErrorForCode(one.ErrorCode); err != nil {
				return nil, fmt.Errorf("offsets of partition %d of topic %q: %w", one.Partition, topic, err)
			}
			found[one.Partition] = one.Offset
		}
	}
	for _, n := range partitions {
		if _, ok := found[n]; !ok {
			return nil, fmt.Errorf("offsets of partition %d of topic %q: missing from the broker's response", n, topic)
		}
	}
	return found, nil
}
