package main

import (
	"context"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
)

// narrowsBeforeTheDeliveryLimit reconnects a widened location until the broker drops its oldest
// messages. The additional ones must survive.
func (r *rabbit) narrowsBeforeTheDeliveryLimit(t *testing.T, scheme string) {
	const total, prefetch, deliveryLimit = 60, 16, 3
	queue := r.queue(t, amqp.Table{"x-queue-type": "quorum", "x-delivery-limit": deliveryLimit})
	for i := range total {
		r.put(t, queue, amqp.Publishing{MessageId: strconv.Itoa(i), Body: []byte("order")})
	}
	holdsAll := func(within time.Duration) bool {
		source := queuetest.OpenSource(t, map[string]any{
			"broker": scheme + "://" + r.s.Address(0), "user": "tester", "password": "secret", "queue": queue, "allow_loss": true,
		})
		defer source.Close()
		source.(sdk.Widener).Widen(total)
		var running sync.WaitGroup
		defer running.Wait()
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		var held atomic.Int32
		running.Go(func() {
			err := source.Run(ctx, func(context.Context, sdk.Delivery) (sdk.Verdict, error) {
				held.Add(1)
				<-ctx.Done()
				return 0, ctx.Err()
			})
			if err != nil {
				t.Error(err)
			}
		})
		await.Until(t, "the location receives", func() bool { return held.Load() >= prefetch })
		return await.Every(ctx, 10*time.Millisecond, within, func() bool { return held.Load() == total })
	}
	if !holdsAll(queuetest.WaitTimeout) {
		t.Fatal("the location was not widened")
	}
	for range deliveryLimit {
		holdsAll(2 * time.Second)
	}
	if left := len(r.messages(t, queue)); left < total-prefetch {
		t.Errorf("%d messages are left, want at least %d", left, total-prefetch)
	}
}
