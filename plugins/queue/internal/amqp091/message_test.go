package amqp091

import (
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
)

func TestOnlyAFirstDeliveryIsFresh(t *testing.T) {
	for _, redelivered := range []bool{false, true} {
		if received(&amqp.Delivery{Redelivered: redelivered}).Fresh == redelivered {
			t.Errorf("redelivered and Fresh are both %t", redelivered)
		}
	}
}

func TestExpirationBecomesTimeToLive(t *testing.T) {
	for expiration, want := range map[string]time.Duration{
		"":     0,
		"soon": 0,
		"0":    time.Millisecond, // a time to live of 0 would never expire
		"1500": 1500 * time.Millisecond,
	} {
		if got := received(&amqp.Delivery{Expiration: expiration}).TimeToLive; got != want {
			t.Errorf("expiration %q: got %v, want %v", expiration, got, want)
		}
	}
}

func TestCorrelationIDSurvivesRepublishing(t *testing.T) {
	for _, id := range []string{"order-7", "\xff\x00", "/wA="} {
		if got := publishing(received(&amqp.Delivery{CorrelationId: id})).CorrelationId; got != id {
			t.Errorf("got %q, want %q", got, id)
		}
	}
}
