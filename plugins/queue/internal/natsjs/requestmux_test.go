package natsjs

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// Regression: while a queue had no leader, a message that was retried right after a timeout
// waited forever for its confirmation.
func TestRequestStartedFromTimeoutCallbackAlsoTimesOut(t *testing.T) {
	t.Parallel()
	b := newServer(t, jetstream.LimitsPolicy)
	if _, err := b.nc.SubscribeSync("silent"); err != nil {
		t.Fatal(err)
	}
	a, err := newRequestMux(b.nc)
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	ask := func(done func(*nats.Msg, error)) { a.start(nats.NewMsg("silent"), time.Millisecond, done) }
	ask(func(*nats.Msg, error) {
		ask(func(_ *nats.Msg, err error) { ended <- err })
	})
	select {
	case err := <-ended:
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("the second request ended with %v", err)
		}
	case <-time.After(waitTimeout):
		t.Error("the second request never ended")
	}
}
