package natsjs

import (
	"cmp"
	"context"
	"fmt"

	"github.com/nats-io/nats.go/jetstream"
)

// mayChangeFilter reports whether Fairlead has given the consumer a filter that differs from the subject.
func (b *Broker) mayChangeFilter(info *jetstream.ConsumerInfo) bool {
	cfg := info.Config
	if cfg.FilterSubject == b.cfg.Subject || len(cfg.FilterSubjects) > 0 {
		return false
	}
	if cfg.Metadata[metaLocation] != "" {
		return cfg.FilterSubject == cfg.Metadata[metaSubject] // otherwise an operator has set the filter
	}
	// A location without a subject has always accepted any filter.
	return b.cfg.Subject != "" && b.isFromRelease(cfg)
}

// belongsToOthers reports whether another location has the consumer, so that two would fight over its filter.
func (b *Broker) belongsToOthers(info *jetstream.ConsumerInfo) bool {
	if info.Config.Metadata[metaLocation] == "" {
		return info.NumWaiting > 0
	}
	return !isOwnedBy(info.Config, b.env)
}

// withNewFilter returns the consumer's settings with the location's subject, unless that could delete messages.
func (b *Broker) withNewFilter(stream jetstream.StreamConfig, info *jetstream.ConsumerInfo) (jetstream.ConsumerConfig, error) {
	cfg := info.Config
	undelivered := info.NumPending > 0 || info.NumAckPending > 0
	deletes := stream.Retention == jetstream.InterestPolicy && !filterCovers(b.cfg.Subject, cfg.FilterSubject)
	if undelivered && deletes && !b.cfg.AllowLoss {
		return cfg, fmt.Errorf("has undelivered messages for %q, and the stream would delete those outside the new subject %q; restore the subject until they are delivered, or set allow_loss: true",
			cmp.Or(cfg.FilterSubject, ">"), b.cfg.Subject)
	}
	cfg.FilterSubject = b.cfg.Subject
	cfg.Metadata = b.ownMetadata(cfg.Metadata)
	return cfg, nil
}

// syncSubject gives the location's own consumer a changed subject. The consumer keeps its position and
// its messages in flight.
func (b *Broker) syncSubject(ctx context.Context, stream jetstream.Stream, consumer jetstream.Consumer) (jetstream.Consumer, error) {
	before := consumer.CachedInfo()
	if !b.mayChangeFilter(before) || b.belongsToOthers(before) {
		return consumer, nil
	}
	cfg, err := b.withNewFilter(stream.CachedInfo().Config, before)
	if err != nil {
		return nil, err
	}
	former := cmp.Or(before.Config.FilterSubject, ">")
	if consumer, err = stream.UpdateConsumer(ctx, cfg); err != nil {
		return nil, fmt.Errorf("change subject filter from %q to %q: %w", former, b.cfg.Subject, err)
	}
	b.env.Log.Info("changed the consumer's subject filter", "consumer", b.cfg.Consumer, "from", former, "to", b.cfg.Subject)
	if before.NumPending > 0 && !filterCovers(b.cfg.Subject, former) && !b.cfg.AllowLoss {
		b.cfg.WarnSkipped(fmt.Sprintf("the subject changed while %d messages for %q were undelivered; those outside %q stay in stream %q, after sequence %d; read them with another consumer if you need them, then stop and start the host to clear this alert",
			before.NumPending, former, b.cfg.Subject, b.cfg.Stream, before.Delivered.Stream))
	}
	return consumer, nil
}

// filterCovers is subjectCovers for filters, where "" selects the whole stream.
func filterCovers(outer, inner string) bool {
	return subjectCovers(cmp.Or(outer, ">"), cmp.Or(inner, ">"))
}
