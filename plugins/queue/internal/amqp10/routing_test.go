package amqp10

import (
	"reflect"
	"testing"

	"github.com/Azure/go-amqp"
)

func TestRepublishedAnnotationsDoNotRoute(t *testing.T) {
	// Pass through the codec, which decides the type of the annotations' keys.
	wire, err := (&amqp.Message{Annotations: amqp.Annotations{"x-cc": []any{"a"}, "x-other": "b"}}).MarshalBinary()
	if err != nil {
		t.Fatal(err)
	}
	var m amqp.Message
	if err := m.UnmarshalBinary(wire); err != nil {
		t.Fatal(err)
	}
	got := toAMQP(fromAMQP(&m, "a")).Annotations
	if want := (amqp.Annotations{"x-opt-fairlead-original-cc": []any{"a"}, "x-other": "b"}); !reflect.DeepEqual(got, want) {
		t.Errorf("published %v, want %v", got, want)
	}
}
