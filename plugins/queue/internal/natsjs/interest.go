package natsjs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/nats-io/nats.go/jetstream"
)

// checkInterest returns an error if the stream would drop messages with this subject. A stream with
// interest retention stores a message only for existing consumers: if no consumer matches the
// subject, the broker confirms the message and drops it.
func checkInterest(ctx context.Context, stream jetstream.Stream, subject string) error {
	cfg := stream.CachedInfo().Config
	if cfg.Retention != jetstream.InterestPolicy {
		return nil
	}
	stored := storedSubject(cfg.SubjectTransform, subject)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	list, taken := stream.ListConsumers(ctx), false
	for consumer := range list.Info() { // drain the channel, or the lister blocks
		if !taken && consumerMatches(consumer.Config, stored) {
			taken = true
			cancel()
		}
	}
	switch err := list.Err(); {
	case taken:
		return nil
	case errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("list consumers of stream %q, which has interest retention: %w; check that the user may publish to $JS.API.CONSUMER.LIST.%s", cfg.Name, err, cfg.Name)
	case err != nil:
		return fmt.Errorf("list consumers of stream %q: %w", cfg.Name, err)
	}
	return unroutableError{fmt.Errorf("stream %q has interest retention and no consumer for subject %q, so the broker would drop the message; create a consumer for the subject", cfg.Name, subject)}
}

// consumerMatches reports whether the consumer receives messages stored under the subject.
func consumerMatches(cfg jetstream.ConsumerConfig, stored string) bool {
	filters := filtersOf(cfg)
	return len(filters) == 0 || slices.ContainsFunc(filters, func(one string) bool { return subjectsOverlap(one, stored) })
}

// storedSubject applies the stream's subject transform to subject. The first computed token and
// everything after it become a wildcard.
func storedSubject(transform *jetstream.SubjectTransformConfig, subject string) string {
	if transform == nil || transform.Destination == "" || transform.Source != "" && !subjectCovers(transform.Source, subject) {
		return subject
	}
	tokens := strings.Split(transform.Destination, ".")
	if i := slices.IndexFunc(tokens, func(token string) bool { return strings.ContainsAny(token, "{$*>") }); i >= 0 {
		tokens = append(tokens[:i], ">")
	}
	return strings.Join(tokens, ".")
}

// subjectsOverlap reports whether any subject matches both a and b, which may contain wildcards.
func subjectsOverlap(a, b string) bool {
	as, bs := strings.Split(a, "."), strings.Split(b, ".")
	for i := range min(len(as), len(bs)) {
		switch {
		case as[i] == ">" || bs[i] == ">":
			return true
		case as[i] != bs[i] && as[i] != "*" && bs[i] != "*":
			return false
		}
	}
	return len(as) == len(bs)
}

// subjectCovers reports whether every subject that matches inner also matches outer. Both may
// contain wildcards.
func subjectCovers(outer, inner string) bool {
	o, in := strings.Split(outer, "."), strings.Split(inner, ".")
	for i, token := range o {
		if token == ">" {
			return len(in) > i
		}
		if i >= len(in) || in[i] == ">" || token != "*" && token != in[i] {
			return false
		}
	}
	return len(o) == len(in)
}
