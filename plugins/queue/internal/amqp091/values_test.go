package amqp091

import (
	"math"
	"reflect"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

func TestHeaderValuesBecomeTheClosestFieldType(t *testing.T) {
	for name, c := range map[string]struct {
		value, want any
		exact       bool
	}{
		"bytes":           {[]byte{0xff}, []byte{0xff}, true},
		"float":           {1.5, 1.5, true},
		"NaN":             {math.NaN(), "NaN", false},
		"small uint64":    {uint64(math.MaxInt64), int64(math.MaxInt64), false},
		"large uint64":    {uint64(math.MaxInt64 + 1), "9223372036854775808", false},
		"whole seconds":   {time.Unix(1, 0), time.Unix(1, 0), true},
		"milliseconds":    {time.UnixMilli(1500), time.UnixMilli(1500), false},
		"decimal":         {mq.Decimal{Scale: 2, Value: 150}, amqp.Decimal{Scale: 2, Value: 150}, true},
		"typed list":      {[]int32{1}, []any{int32(1)}, true},
		"inexact element": {[]any{uint64(1), "a"}, []any{int64(1), "a"}, false},
		"map":             {map[any]any{"a": true}, amqp.Table{"a": true}, true},
		"inexact entry":   {map[string]any{"a": uint64(1)}, amqp.Table{"a": int64(1)}, false},
	} {
		got, exact := toField(c.value)
		if !reflect.DeepEqual(got, c.want) || exact != c.exact {
			t.Errorf("%s: got %#v (exact %t), want %#v (exact %t)", name, got, exact, c.want, c.exact)
		}
	}
}

func TestNestedFieldsBecomeBrokerNeutral(t *testing.T) {
	at := time.Unix(1, 0).In(time.FixedZone("CET", 3600))
	got := fromTable(amqp.Table{"list": []any{amqp.Table{"amount": amqp.Decimal{Value: 5}, "at": at}}})
	want := map[string]any{"list": []any{map[string]any{"amount": mq.Decimal{Value: 5}, "at": at.UTC()}}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %#v, want %#v", got, want)
	}
}
