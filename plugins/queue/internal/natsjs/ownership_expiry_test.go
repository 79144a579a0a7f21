package natsjs

import (
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestSharedMarkIsRefreshedHourlyAndLastsAWeek(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		b := &Broker{cfg: &Config{}, env: sdk.Env{Cluster: "edi", Endpoint: "in", Epoch: 1}}
		cfg := jetstream.ConsumerConfig{Metadata: b.ownMetadata(nil)}
		for _, step := range []struct {
			elapsed   time.Duration
			refreshed bool
		}{{0, true}, {59 * time.Minute, false}, {time.Minute, true}} {
			time.Sleep(step.elapsed)
			before := cfg.Metadata[metaShared]
			cfg.Metadata = b.nextMetadata(cfg, true)
			if got := cfg.Metadata[metaShared] != before; got != step.refreshed {
				t.Errorf("after another %v: refreshed = %v, want %v", step.elapsed, got, step.refreshed)
			}
		}
		time.Sleep(7*24*time.Hour - time.Second)
		if b.isSoleReader(cfg) {
			t.Error("the mark expired early")
		}
		time.Sleep(time.Second)
		if !b.isSoleReader(cfg) {
			t.Error("the consumer is still shared after a week")
		}
	})
}
