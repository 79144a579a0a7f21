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

// withNewFilter returns the consumer's settings with the location's subject, unless that could skip messages.
func (b *Broker) withNewFilter(info *jetstream.ConsumerInfo) (jetstream.ConsumerConfig, error) {
	cfg := info.Config
	if !filterCovers(b.cfg.Subject, cfg.FilterSubject) && !b.cfg.AllowLoss {
		return cfg, fmt.Errorf("reads %q, so its messages outside the new subject %q would be skipped for good; restore the subject, or deploy it once with allow_loss: true",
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
	cfg, err := b.withNewFilter(before)
	if err != nil {
		return nil, err
	}
	former := cmp.Or(before.Config.FilterSubject, ">")
	if consumer, err = stream.UpdateConsumer(ctx, cfg); err != nil {
		return nil, fmt.Errorf("change subject filter from %q to %q: %w", former, b.cfg.Subject, err)
	}
	b.env.Log.Info("changed the consumer's subject filter", "consumer", b.cfg.Consumer, "from", former, "to", b.cfg.Subject)
	return consumer, nil
}

// filterCovers is subjectCovers for filters, where "" selects the whole stream.
func filterCovers(outer, inner string) bool {
	return subjectCovers(cmp.Or(outer, ">"), cmp.Or(inner, ">"))
}
