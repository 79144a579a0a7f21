package adapter

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/kafka"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
	"github.com/fairlead-io/fairlead/sdk"
)

// kafkaDriver is the driver for Kafka.
type kafkaDriver struct{}

var _ driver = kafkaDriver{}

// checkReceive implements driver.
func (kafkaDriver) checkReceive(p *receiveProperties) []error {
	errs := append(topicProblems(p.connection), unsupported(p.Broker, map[string]string{
		"subject": p.Subject, "dead_letter_subject": p.DeadLetterSubject, "message_id_header": p.MessageIDHeader,
	})...)
	if p.Consumer == "" {
		errs = append(errs, sdk.PropertyErrorf("consumer", "is required: it names the consumer group that stores the offsets"))
	}
	if p.DeadLetterQueue != "" && p.DeadLetterQueue == p.Topic {
		errs = append(errs, sdk.PropertyErrorf("dead_letter_queue", "is the topic that this location reads; use a different topic"))
	}
	if p.Batch != nil {
		errs = append(errs, p.Batch.check()...)
	}
	return errs
}

// checkSend implements driver.
func (kafkaDriver) checkSend(p *sendProperties) []error {
	errs := append(topicProblems(p.connection), unsupported(p.Broker, map[string]string{
		"subject": p.Subject, "exchange": p.Exchange, "routing_key": p.RoutingKey,
	})...)
	if p.Create {
		errs = append(errs, sdk.PropertyErrorf("create", "is only supported by JetStream; create the topic on the broker, where you can choose partitions and replicas"))
	}
	if p.Split != nil {
		errs = append(errs, checkSeparator("split", p.Split.Separator, p.Split.Format)...)
	}
	return errs
}

func topicProblems(c connection) []error {
	errs := unsupported(c.Broker, map[string]string{
		"stream": c.Stream, "queue": c.Queue, "virtual_host": c.VirtualHost, "credentials_file": c.CredentialsFile,
	})
	errs = append(errs, kafkaLoginProblems(c)...)
	if c.Topic == "" {
		errs = append(errs, sdk.PropertyErrorf("topic", "is required"))
	}
	return errs
}

func (kafkaDriver) config(ctx context.Context, c connection, env sdk.Env) (kafka.Config, error) {
	servers, err := c.servers(ctx)
	if err != nil {
		return kafka.Config{}, err
	}
	cfg := kafka.Config{
		Servers: servers, User: c.User, Password: c.Password.Reveal(), Name: "fairlead-" + env.Endpoint,
		Topic: c.Topic, AllowLoss: c.AllowLoss, ReportError: env.ReportError,
	}
	c.apply(&cfg)
	return cfg, nil
}

// openSource implements driver.
func (k kafkaDriver) openSource(ctx context.Context, p receiveProperties, env sdk.Env) (sdk.PushedSource, error) {
	cfg, err := k.config(ctx, p.connection, env)
	if err != nil {
		return nil, err
	}
	cfg.Group, cfg.FromStart, cfg.Alone, cfg.Partitions = p.Consumer, p.Create, !p.Partitions.IsZero(), p.Partitions.numbers
	cfg.Batch = p.Batch.config()
	cfg.Compression = "none" // for dead letters; every broker accepts it
	source := p.sourceConfig(env)
	source.Cumulative = true
	return mq.NewSource(kafka.New(cfg), source, env), nil
}

// openSink implements driver.
func (k kafkaDriver) openSink(ctx context.Context, p sendProperties, env sdk.Env) (sdk.Sink, error) {
	cfg, err := k.config(ctx, p.connection, env)
	if err != nil {
		return nil, err
	}
	cfg.Compression = p.Compression
	sink := p.sinkConfig(mq.Target{Queue: p.Topic})
	if p.Split != nil {
		cfg.Split, cfg.Transactions, sink.Most = p.Split.Separator, transactionalID(env), kafka.MaxSplit
		cfg.SplitFormat = p.Split.Format
	}
	return &topicSink{Sink: mq.NewSink(kafka.New(cfg), sink), cfg: cfg, clustered: env.Epoch > 0, searches: map[string]*kafka.Search{}}, nil
}

// topicSink sends to a Kafka topic.
type topicSink struct {
	*mq.Sink
	cfg       kafka.Config
	clustered bool

	mu       sync.Mutex
	searches map[string]*kafka.Search // by topic
}

var (
	_ sdk.Prober    = (*topicSink)(nil)
	_ sdk.AsyncSink = (*topicSink)(nil)
)

const maxSearches = 1024

// searchOf returns the search that the probes of a topic share.
func (s *topicSink) searchOf(topic string) *kafka.Search {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.searches) >= maxSearches {
		clear(s.searches)
	}
	if s.searches[topic] == nil {
		cfg := s.cfg
		cfg.Topic = topic
		s.searches[topic] = kafka.NewSearch(cfg, s.clustered)
	}
	return s.searches[topic]
}

// Probe implements sdk.Prober. It connects first, which ends any transaction left open by a
// previous process.
func (s *topicSink) Probe(ctx context.Context, m *sdk.Message) (sdk.Arrival, error) {
	made, ok := idTime(m.ID)
	if !ok || s.IsReply(m) {
		return sdk.Unknown, nil
	}
	to, err := s.ConnectFor(ctx, m)
	if sdk.IsPermanent(err) { // the topic may have existed at the time of the send
		return sdk.Unknown, nil
	}
	if err != nil {
		return 0, err
	}
	search := s.searchOf(to.Queue)
	arrival, place, err := search.Locate(ctx, m.DeliveryID(), made)
	// The search goes by timestamp, and a forwarded record may have kept an earlier one.
	kept, _ := time.Parse(time.RFC3339Nano, m.Context["queue.timestamp"])
	if err == nil && arrival != sdk.Arrived && s.cfg.Split == "" && kept.Before(made) && kept.UnixMilli() >= 0 {
		arrival, place, err = search.Locate(ctx, m.DeliveryID(), kept)
	}
	s.Report(m, place)
	return arrival, err
}

// Examine implements sdk.Examiner.
func (s *topicSink) Examine(ctx context.Context, x *sdk.Examination) error {
	if err := s.Sink.Examine(ctx, x); err != nil {
		return err
	}
	isForbidden := func(to mq.Target) bool { return s.searchOf(to.Queue).IsForbidden(ctx) }
	if slices.ContainsFunc(s.KnownTargets(), isForbidden) {
		x.Warn("the user may not read the topic, so a crash can duplicate every message in flight; grant Read on the topic, or lower max_in_flight")
	}
	return nil
}
