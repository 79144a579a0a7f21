package amqp10

import (
	"reflect"
	"testing"

	"github.com/Azure/go-amqp"
	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

func TestHeaderValuesBecomeTheClosestAMQPType(t *testing.T) {
	for name, c := range map[string]struct {
		value, want any
		exact       bool
	}{
		"decimal":         {mq.Decimal{Scale: 2, Value: 150}, "1.50", false},
		"invalid UTF-8":   {"\xff", []byte{0xff}, false},
		"repeated header": {mq.Repeated{"a", "b"}, []any{"a", "b"}, true},
		"array of UUIDs":  {[]uuid.UUID{{1}}, []amqp.UUID{{1}}, true},
		"mixed array":     {[]string{"a", "\xff"}, []any{"a", []byte{0xff}}, false},
		"UUID as map key": {map[any]any{uuid.UUID{1}: "a"}, map[any]any{amqp.UUID{1}: "a"}, true},
	} {
		got, exact := toValue(c.value)
		if !reflect.DeepEqual(got, c.want) || exact != c.exact {
			t.Errorf("%s: got %#v (exact %t), want %#v (exact %t)", name, got, exact, c.want, c.exact)
		}
	}
}
