package kafka

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// batchBytes is an upper bound on the record batch overhead for a single message.
	batchBytes = 256
	// maxBatchBytes keeps a request below the default of socket.request.max.bytes.
	maxBatchBytes = 99 << 20
	// requestOverhead is an upper bound on what a request adds to its only batch.
	requestOverhead = 2048
	// minRequestBytes has room for the client's default batch, and is within the limit of Azure Event Hubs.
	minRequestBytes = 1_000_012 + requestOverhead
	// produceRetries is how often the client resends a batch after a temporary error. The retries are
	// paced to end before the timeout, so that the send fails with the broker's error.
	produceRetries = 8
)

var errAbandoned = errors.New("no confirmation from the broker: the connection was closed")

// codecs maps the values of Config.Compression to the client's codecs.
var codecs = map[string]kgo.CompressionCodec{
	"none": kgo.NoCompression(), "gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(),
	"lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
}

// sender produces to one topic. The client is idempotent, and waits for all in-sync replicas.
type sender struct {
	c          *kgo.Client
	monitor    *monitor
	topic      string
	largest    int64
	timestamps timestampRange
	timeout    time.Duration
	// deadLetters is true for a location's sender. A dead letter gets the current time, so that it
	// outlives the original.
	deadLetters bool
	to          mq.Target
	// leaderEpochs holds each partition's leader epoch at the time of connecting.
	leaderEpochs map[int32]int32
	// life is canceled when the client is replaced. Messages not sent by then are never sent.
	life context.Context
	end  context.CancelFunc
	// started tracks the messages in flight.
	started  asyncSends
	inFlight atomic.Int64
	// refusal is the broker's reason for not accepting records. Once it is set, the client is replaced
	// as soon as the messages in flight have their own results. Closing it earlier would leave them
	// in doubt.
	refusal atomic.Pointer[error]

	// single resends the records of a rejected batch one at a time, to find the one at fault.
	singleMu sync.Mutex
	single   *kgo.Client
}

var _ mq.AsyncSender = (*sender)(nil)

// Send implements mq.Broker.
func (b *broker) Send(ctx context.Context, to mq.Target) (mq.Sender, error) {
	s := &sender{topic: to.Queue, to: to, timeout: b.cfg.Servers.Timeout, monitor: b.newMonitor(), leaderEpochs: map[int32]int32{}}
	s.deadLetters = b.cfg.Group != ""
	if err := s.inspect(ctx, b); err != nil {
		if to.IsPerMessage() && refusesTopic(err) || to.Templated && errors.As(err, new(lossyTopicError)) {
			err = to.Refused(err)
		}
		return nil, err
	}
	options := b.producerOptions(s.largest)
	if to.HasPartition {
		if _, ok := s.leaderEpochs[to.Partition]; !ok {
			return nil, to.Refused(fmt.Errorf("topic %q has no partition %d; correct the requester's kafka_replyPartition", s.topic, to.Partition))
		}
		options = append(options, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	}
	s.life, s.end = context.WithCancel(context.WithoutCancel(ctx))
	var err error
	if s.c, err = b.connect(ctx, s.life, s.monitor, to.Queue, options...); err != nil {
		s.end()
		return nil, err
	}
	// This checks the permission to write, and ends any transaction left open by the previous process.
	if _, _, err := s.c.ProducerID(ctx); err != nil {
		s.Close()
		if b.cfg.Split != "" {
			return nil, withRemedy(fmt.Errorf("transactional ID %q: %w", b.cfg.Transactions, err))
		}
		return nil, withRemedy(fmt.Errorf("start producing to topic %q: %w", s.topic, err))
	}
	if b.cfg.Split != "" {
		return newSplitter(s, b.cfg.Split, b.cfg.SplitFormat), nil
	}
	unlimited := append(s.c.Opts(), kgo.ProducerBatchMaxBytes(maxBatchBytes), kgo.BrokerMaxWriteBytes(maxBatchBytes+requestOverhead))
	if s.single, err = kgo.NewClient(unlimited...); err != nil {
		s.Close()
		return nil, err
	}
	s.started.wg.Go(func() { s.started.watch(s.life, s.end, s.timeout, s.monitor) })
	return s, nil
}

// inspect reads the topic's limits and leaders.
func (s *sender) inspect(ctx context.Context, b *broker) error {
	c, err := b.client(ctx, s.topic)
	if err != nil {
		return err
	}
	defer c.Close()
	settings, _ := settingsOf(ctx, c, s.topic) // without them, the broker enforces its limits
	s.largest, s.timestamps = settings.largest(), settings.timestamps()
	t, err := describe(ctx, c, s.topic)
	for _, p := range t.Partitions {
		s.leaderEpochs[p.Partition] = p.LeaderEpoch
	}
	return err
}

// producerOptions omits kgo.RecordDeliveryTimeout, which counts from a record's timestamp.
func (b *broker) producerOptions(limit int64) []kgo.Opt {
	timeout := b.cfg.Servers.Timeout
	opts := []kgo.Opt{kgo.ProducerLinger(0)}
	// A request has a batch for each partition, and a broker closes the connection if it is too large.
	request := max(limit, minRequestBytes)
	if b.cfg.Split != "" {
		request += requestOverhead // a record at the limit cannot be resent on its own
		opts = append(opts, transactional(b.cfg.Transactions, timeout)...)
	} else {
		opts = append(opts, kgo.RequestTimeoutOverhead(transferTime(minRequestBytes)))
		pace := min(max(timeout/(produceRetries+4), 10*time.Millisecond), 5*time.Second)
		opts = append(opts, kgo.RecordRetries(produceRetries), kgo.MetadataMinAge(pace), kgo.RetryBackoffFn(func(int) time.Duration { return pace }))
	}
	if codec, ok := codecs[b.cfg.Compression]; ok {
		opts = append(opts, kgo.ProducerBatchCompression(codec))
	}
	if limit > 0 {
		opts = append(opts, kgo.ProducerBatchMaxBytes(int32(min(limit, maxBatchBytes))))
	}
	return append(opts, kgo.BrokerMaxWriteBytes(int32(request)))
}

// Largest implements mq.Sender.
func (s *sender) Largest() int64 { return max(0, s.largest-batchBytes) }

// Lost implements mq.Sender.
func (s *sender) Lost() <-chan struct{} { return s.life.Done() }

// Close implements mq.Sender.
func (s *sender) Close() {
	s.end()
	s.started.wg.Wait()
	s.c.Close()
	if s.single != nil {
		s.single.Close()
	}
}

// paused returns an error after a refusal, and while the broker enforces a quota with a long delay.
func (s *sender) paused() error {
	if refusal := s.refusal.Load(); refusal != nil {
		return *refusal
	}
	if wait := time.Until(s.monitor.throttledUntil()); wait > 0 {
		return sdk.Throttled(fmt.Errorf("topic %q: the broker is throttling this client; raise its quota, or send less", s.topic), wait)
	}
	return nil
}

// Publish implements mq.Sender. It watches ctx itself, because the client ignores the context once
// a record may have reached the broker.
func (s *sender) Publish(ctx context.Context, m *mq.Message) error {
	if err := s.paused(); err != nil {
		return err
	}
	doneCh := make(chan error, 1)
	if !s.start(m, func(err error) { doneCh <- err }) {
		return errNotSent
	}
	select {
	case err := <-doneCh:
		return err
	case <-ctx.Done():
		s.end()
		return <-doneCh
	}
}

// Ping implements mq.Pinger. It asks each partition's leader, because any broker serves metadata.
func (s *sender) Ping(ctx context.Context) error {
	_, err := offsetsAt(ctx, s.c, s.topic, slices.Sorted(maps.Keys(s.leaderEpochs)), offsetsEnd)
	if err == nil || !isUnavailable(err) { // a user who may only send gets a refusal, which is an answer too
		return nil
	}
	if errors.Is(err, kerr.UnknownTopicOrPartition) {
		s.end() // the topic may have been created again with fewer partitions
	}
	return withRemedy(s.monitor.explain(err))
}

// Start implements mq.AsyncSender.
func (s *sender) Start(m *mq.Message, done func(error)) bool {
	return s.paused() == nil && s.start(m, done)
}

func (s *sender) start(m *mq.Message, done func(error)) bool {
	a := attempt{m: m, produced: s.monitor.produced.Load(), unanswered: s.monitor.unanswered.Load()}
	s.inFlight.Add(1)
	one := s.started.add(len(m.Body), func(err error) {
		if s.inFlight.Add(-1) == 0 && s.refusal.Load() != nil {
			s.end()
		}
		done(err)
	}, func() error { return s.result(a, errAbandoned) })
	if one == nil {
		return false
	}
	s.c.Produce(s.life, s.record(m), func(r *kgo.Record, err error) {
		failed := a
		failed.partition = r.Partition
		if isBadRecord(err) && !s.mayBeStored(failed, err) {
			s.started.run(func() { one.end(s.result(failed, s.resend(m, r))) })
			return
		}
		if err == nil {
			m.Answer = describeRecord(r)
			s.started.progress.Confirmed(one.since, s.timeout)
		}
		one.end(s.result(failed, err))
	})
	return true
}

// resend sends a record in a batch of its own. The broker rejects a whole batch for one bad record,
// and the client rejects a record above its default limit if the topic's limit is unknown.
func (s *sender) resend(m *mq.Message, r *kgo.Record) error {
	s.singleMu.Lock()
	defer s.singleMu.Unlock()
	doneCh := make(chan error, 1)
	again := &kgo.Record{Topic: r.Topic, Partition: s.to.Partition, Key: r.Key, Value: r.Value, Headers: r.Headers, Timestamp: r.Timestamp}
	s.single.Produce(s.life, again, func(_ *kgo.Record, err error) { doneCh <- err })
	select {
	case err := <-doneCh:
		if err == nil {
			m.Answer = describeRecord(again)
		}
		return err
	case <-s.life.Done():
		return errAbandoned
	}
}

// describeRecord returns the place of a stored record for the history.
func describeRecord(r *kgo.Record) string {
	place := "partition " + strconv.Itoa(int(r.Partition))
	if r.Offset < 0 { // the broker recognized a repeat, and no longer knows the offset
		return place
	}
	return place + ", offset " + strconv.FormatInt(r.Offset, 10)
}

// attempt is a send, with the monitor's counters at its start.
type attempt struct {
	m                    *mq.Message
	partition            int32
	produced, unanswered int64
}

// mayBeStored reports whether a try before the one that failed with err may have stored the record:
// its response was lost, or the leader changed while it was replicating.
func (s *sender) mayBeStored(a attempt, err error) bool {
	if s.monitor.unanswered.Load() != a.unanswered {
		return true
	}
	if !isAny(err, kerr.NotEnoughReplicas, kerr.LeaderNotAvailable, kgo.ErrRecordRetries) {
		return false
	}
	_, epoch, _ := s.c.PartitionLeader(s.topic, a.partition)
	return epoch != s.leaderEpochs[a.partition]
}

// result classifies a produce error. After most errors, the next message uses a new client,
// which checks that a broker is reachable.
func (s *sender) result(a attempt, err error) error {
	if err == nil {
		return nil
	}
	certain := !s.mayBeStored(a, err)
	if certain && isBadRecord(err) {
		return s.rejected(a.m, err)
	}
	wrapped := withRemedy(fmt.Errorf("message to topic %q: %w", s.topic, s.monitor.explain(err)))
	if certain && s.to.IsPerMessage() && refusesTopic(err) {
		refusal := s.to.Refused(wrapped)
		s.refusal.Store(&refusal) // only a new client finds a topic that is created again
		return refusal
	}
	if certain && isRefusal(err) {
		refusal := sdk.Throttled(wrapped, time.Until(s.monitor.throttledUntil()))
		s.refusal.Store(&refusal)
		return refusal
	}
	s.end()
	if s.monitor.produced.Load() == a.produced {
		return sdk.ConnectFailed(wrapped) // the client connects to a partition's leader on demand
	}
	if !certain || isUnavailable(err) {
		return sdk.Interrupted(wrapped)
	}
	return wrapped
}

// rejected returns the error for a record that the broker will never accept.
func (s *sender) rejected(m *mq.Message, err error) error {
	err = fmt.Errorf("message to topic %q: %w", s.topic, err)
	switch {
	case errors.Is(err, kerr.InvalidRecord):
		return sdk.Permanent(fmt.Errorf("%w; if the topic is compacted, give the port a key", err))
	case errors.Is(err, kerr.InvalidTimestamp):
		return sdk.Permanent(fmt.Errorf("%w; check the node's clock, and grant the user DescribeConfigs on the topic so that its limits are known", err))
	case s.largest > 0 && int64(len(m.Body)+m.HeaderBytes()) > s.Largest():
		return mq.TooLarge(int64(len(m.Body)), m.HeaderBytes(), s.Largest())
	}
	return sdk.TooLarge(fmt.Errorf("%w; raise max.message.bytes on the topic, or add a claim_check to the port", err), 0)
}

// record encodes a message, with its own timestamp if the topic can keep that.
func (s *sender) record(m *mq.Message) *kgo.Record {
	features := recordFeatures
	if !m.Timestamp.IsZero() && !s.deadLetters {
		if problem := s.timestamps.problem(m.Timestamp); problem != "" {
			m.Drop("record timestamp", problem)
		} else {
			features |= mq.HasTimestamp
		}
	}
	r := toRecord(m, s.topic, features)
	r.Partition = s.to.Partition
	return r
}
