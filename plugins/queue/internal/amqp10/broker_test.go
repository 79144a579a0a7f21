package amqp10

import (
	"fmt"
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/logins"
)

func TestQueueAddressDependsOnBroker(t *testing.T) {
	for _, c := range []struct {
		rabbit      int
		queue, want string
	}{
		{0, "eu/orders", "eu/orders"},
		{3, "orders", "/amq/queue/orders"},
		{3, "/exchange/a/b", "/exchange/a/b"},
		{4, "eu/new orders", "/queues/eu%2Fnew%20orders"},
		{4, "/exchanges/a/b", "/exchanges/a/b"},
	} {
		if got := (&conn{rabbit: c.rabbit}).address(c.queue); got != c.want {
			t.Errorf("RabbitMQ version %d, queue %q: got %q, want %q", c.rabbit, c.queue, got, c.want)
		}
	}
}

func TestLoginsPauseUnlessTheFailureIsTemporary(t *testing.T) {
	for outcome, want := range map[int]bool{1: true, 2: true, 3: true, 4: false} {
		if got := logins.IsRefused(markRefusal(fmt.Errorf("SASL PLAIN auth failed with code %#x: ", outcome))); got != want {
			t.Errorf("outcome %d: pauses is %t, want %t", outcome, got, want)
		}
	}
}
