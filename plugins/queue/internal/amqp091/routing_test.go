package amqp091

import (
	"reflect"
	"testing"

	amqp "github.com/rabbitmq/amqp091-go"
)

func TestRepublishedHeadersDoNotRoute(t *testing.T) {
	original := func() amqp.Table { return amqp.Table{"CC": []any{"a"}, "BCC": "b", "cc": "c"} }
	m := received(&amqp.Delivery{Headers: original()})
	got := publishing(m).Headers
	if want := (amqp.Table{"Fairlead-Original-CC": []any{"a"}, "Fairlead-Original-BCC": "b", "cc": "c"}); !reflect.DeepEqual(got, want) {
		t.Errorf("published %v, want %v", got, want)
	}
	if !reflect.DeepEqual(amqp.Table(m.Headers), original()) {
		t.Errorf("publishing changed the message's headers to %v", m.Headers)
	}
	if back := received(&amqp.Delivery{Headers: got}).Headers; !reflect.DeepEqual(amqp.Table(back), original()) {
		t.Errorf("read back %v, want %v", back, original())
	}
}
