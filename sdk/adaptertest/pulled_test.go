package adaptertest_test

import (
	"context"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// puller reads the in-memory broker one message at a time, and leaves order to the SDK.
type puller struct {
	c     *consumer
	taken []int
}

func (p *puller) Next(ctx context.Context) (sdk.Delivery, error) {
	b := p.c.b
	b.mu.Lock()
	defer b.mu.Unlock()
	for ctx.Err() == nil {
		if b.down {
			return sdk.Delivery{}, errDown
		}
		if due := p.c.due(); len(due) > 0 {
			n := due[0]
			m := b.messages[n]
			m.out = true
			b.messages[n] = m
			p.taken = append(p.taken, n)
			return p.c.delivery(n, m), nil
		}
		changed := b.changedCh
		b.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		}
		b.mu.Lock()
	}
	return sdk.Delivery{}, ctx.Err()
}

func (p *puller) Recall(ctx context.Context, key string) (sdk.Delivery, error) {
	return p.c.Recall(ctx, key)
}

// Close returns unsettled messages, as a broker does when its consumer disconnects.
func (p *puller) Close() error {
	for _, n := range p.taken {
		p.c.back(n)
	}
	return nil
}

func TestPulledSource(t *testing.T) {
	adapter := memoryQueue
	adapter.Receive = sdk.Pulled(func(_ context.Context, p queueProperties, _ sdk.Env) (sdk.Queue, error) {
		b, ok := stores.Load(p.Address)
		if !ok {
			return nil, &sdk.PropertyError{Property: "address", Problem: "no such broker"}
		}
		return &puller{c: &consumer{b: b.(*broker)}}, nil
	}, sdk.UnlimitedRedelivery())
	adaptertest.Source(t, adaptertest.SourceCase{
		Concurrent: true, Local: true, Immutable: true,
		Adapter: adapter, New: queueFixture, NameProperty: "custom.name", Recalls: true, Ordered: true,
	})
}
