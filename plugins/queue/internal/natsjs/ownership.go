package natsjs

import (
	"cmp"
	"context"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// A consumer that Fairlead has created on an external broker has this metadata. Brokers store these
// keys, so they must not change.
const (
	// metaLocation names the cluster and location that last opened the consumer.
	metaLocation = "fairlead.location"
	// metaSubject is that location's subject.
	metaSubject = "fairlead.subject"
	// metaShared is when a second client was last seen, in RFC 3339.
	metaShared = "fairlead.shared"
)

const (
	// sharedFor is how long a consumer counts as shared after a second client was seen.
	sharedFor = 7 * 24 * time.Hour
	// sharedRefresh is the minimum time between two updates of metaShared.
	sharedRefresh = time.Hour

	// The broker gives these values to a consumer that does not set them.
	brokerAckWait       = 30 * time.Second
	brokerMaxWaiting    = 512
	brokerMaxAckPending = 1000
)

func locationID(env sdk.Env, name string) string { return env.Cluster + "/" + name }

// isOwnedBy reports whether the consumer's metadata names the location.
func isOwnedBy(cfg jetstream.ConsumerConfig, env sdk.Env) bool {
	matches := func(name string) bool { return cfg.Metadata[metaLocation] == locationID(env, name) }
	return matches(env.Endpoint) || slices.ContainsFunc(env.FormerNames, matches)
}

func wasSharedWithin(cfg jetstream.ConsumerConfig, age time.Duration) bool {
	seen, err := time.Parse(time.RFC3339, cfg.Metadata[metaShared])
	return err == nil && time.Since(seen) < age
}

// isSoleReader reports whether every unacknowledged message of the consumer is the location's own.
func (b *Broker) isSoleReader(cfg jetstream.ConsumerConfig) bool {
	switch {
	case b.env.Epoch == 0: // it runs on every node
		return false
	case b.cfg.Embedded: // the node knows all readers
		reader := queuestore.SoleReader{Location: b.env.Endpoint, Queue: b.cfg.Stream, Reader: b.cfg.Consumer}
		return reader.Listed(os.Getenv(protocol.QueueServerEnv))
	}
	return isOwnedBy(cfg, b.env) && !wasSharedWithin(cfg, sharedFor)
}

// isFromRelease reports whether a release up to 0.5.0 has created the consumer. Those stored no
// metadata, so all settings except the filter must be the ones that the location would choose.
func (b *Broker) isFromRelease(cfg jetstream.ConsumerConfig) bool {
	if !b.cfg.Create || cfg.AckWait == brokerAckWait { // nothing would distinguish it from a default consumer
		return false
	}
	for key := range cfg.Metadata {
		if !strings.HasPrefix(key, "_nats.") {
			return false
		}
	}
	want := b.consumerConfig()
	want.Name = cfg.Name
	want.Metadata = cfg.Metadata
	want.FilterSubject = cfg.FilterSubject
	want.MaxWaiting = brokerMaxWaiting
	want.MaxAckPending = cmp.Or(want.MaxAckPending, brokerMaxAckPending)
	return reflect.DeepEqual(cfg, want)
}

// ownMetadata returns a copy of a consumer's metadata that names the location.
func (b *Broker) ownMetadata(stored map[string]string) map[string]string {
	metadata := map[string]string{}
	maps.Copy(metadata, stored)
	metadata[metaLocation] = locationID(b.env, b.env.Endpoint)
	metadata[metaSubject] = b.cfg.Subject
	return metadata
}

// nextMetadata returns the metadata that the consumer should have, given whether the location has seen
// a second client. That of a foreign consumer never changes.
func (b *Broker) nextMetadata(cfg jetstream.ConsumerConfig, shared bool) map[string]string {
	switch {
	case b.cfg.Embedded:
		return cfg.Metadata
	case isOwnedBy(cfg, b.env), b.isFromRelease(cfg):
	case cfg.Metadata[metaLocation] != "":
		shared = true
	default:
		return cfg.Metadata
	}
	metadata := b.ownMetadata(cfg.Metadata)
	if shared && !wasSharedWithin(cfg, sharedRefresh) {
		metadata[metaShared] = time.Now().UTC().Format(time.RFC3339)
	}
	return metadata
}

// register records the location in the consumer's metadata. The location works without that, because
// its user may lack the permission.
func (b *Broker) register(ctx context.Context, ses *session, shared bool) {
	info, err := ses.consumerInfo(ctx)
	if err != nil {
		return // the puller reports it
	}
	cfg := info.Config
	if cfg.Metadata = b.nextMetadata(cfg, shared); maps.Equal(cfg.Metadata, info.Config.Metadata) {
		return
	}
	updating, cancel := context.WithTimeout(ctx, b.cfg.Timeout)
	defer cancel()
	if _, err := ses.c.js.UpdateConsumer(updating, b.cfg.Stream, cfg); err != nil && ctx.Err() == nil {
		b.env.Log.Warn("cannot update the consumer's metadata; a takeover may wait for ack_wait", "consumer", b.cfg.Consumer, "error", ses.c.explain(err))
	}
}
