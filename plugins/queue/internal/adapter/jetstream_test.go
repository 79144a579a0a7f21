package adapter

import (
	"context"
	"errors"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
	"github.com/fairlead-io/fairlead/sdk"
)

// limitRecorder is a broker that records how many messages a source wants to hold.
type limitRecorder struct {
	mq.Broker
	limit int
}

func (b *limitRecorder) Receive(_ context.Context, limit int, _ bool) (mq.Receiver, error) {
	b.limit = limit
	return nil, errors.ErrUnsupported
}

func TestPrefetchFollowsMaxInFlight(t *testing.T) {
	for _, c := range []struct {
		property int
		env      sdk.Env
		want     int
	}{
		{0, sdk.Env{}, 16},
		{0, sdk.Env{MaxInFlight: 256}, 384},
		{0, sdk.Env{MaxInFlight: 384}, 384},
		{0, sdk.Env{MaxInFlight: 512}, 512},
		{0, sdk.Env{MaxInFlight: 4096}, 1024},
		{0, sdk.Env{MaxInFlight: 256, Ordered: true}, 1},
		{40, sdk.Env{MaxInFlight: 256}, 40},
	} {
		p, b := receiveProperties{Prefetch: c.property}, &limitRecorder{}
		p.Stream = "ORDERS"
		_ = mq.NewSource(b, p.streamSourceConfig(c.env), c.env).Run(t.Context(), nil)
		if got := b.limit; got != c.want {
			t.Errorf("prefetch %d with %+v holds %d, want %d", c.property, c.env, got, c.want)
		}
	}
}
