package amqp10

import (
	"testing"

	"github.com/Azure/go-amqp"
)

func TestOnlyAProvenFirstDeliveryIsFresh(t *testing.T) {
	for header, want := range map[*amqp.MessageHeader]bool{
		nil:                                     false,
		{Durable: true}:                         false,
		{FirstAcquirer: true, DeliveryCount: 1}: false,
		{FirstAcquirer: true}:                   true,
	} {
		if got := fromAMQP(&amqp.Message{Header: header}, "a").Fresh; got != want {
			t.Errorf("header %+v: Fresh is %t", header, got)
		}
	}
}
