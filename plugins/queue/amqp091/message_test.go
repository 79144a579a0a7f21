package amqp091

import (
	"testing"

	amqp "github.com/rabbitmq/amqp091-go"
)

func TestOnlyAFirstDeliveryIsFresh(t *testing.T) {
	for _, redelivered := range []bool{false, true} {
		if received(&amqp.Delivery{Redelivered: redelivered}).Fresh == redelivered {
			t.Errorf("redelivered and Fresh are both %t", redelivered)
		}
	}
}
