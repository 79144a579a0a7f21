package amqp091

import (
	"math"
	"reflect"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

// fromTable converts a field table to broker-neutral values.
func fromTable(table amqp.Table) map[string]any {
	out := make(map[string]any, len(table))
	for name, value := range table {
		out[name] = fromField(value)
	}
	return out
}

func fromField(value any) any {
	switch v := value.(type) {
	case amqp.Table:
		return fromTable(v)
	case amqp.Decimal:
		return mq.Decimal(v)
	case time.Time:
		return v.UTC()
	case []any:
		out := make([]any, len(v))
		for i, element := range v {
			out[i] = fromField(element)
		}
		return out
	}
	return value
}

// toField converts a broker-neutral value to a field value. exact is false if the receiver sees a
// different type.
func toField(value any) (field any, exact bool) {
	switch v := value.(type) {
	case nil, bool, string, []byte, int8, int16, int32, int64, uint8, uint16, uint32:
		return v, true
	case float32, float64:
		// Erlang cannot represent these, and older brokers close the connection.
		if f := reflect.ValueOf(v).Float(); !math.IsNaN(f) && !math.IsInf(f, 0) {
			return v, true
		}
	case uint64:
		if v <= math.MaxInt64 {
			return int64(v), false
		}
	case time.Time:
		return v, v.Nanosecond() == 0
	case mq.Decimal:
		return amqp.Decimal(v), true
	}
	switch r := reflect.ValueOf(value); r.Kind() {
	case reflect.Slice:
		return toArray(r)
	case reflect.Map:
		return toTable(r)
	}
	return mq.Text(value), false
}

func toArray(slice reflect.Value) (field any, exact bool) {
	out, exact := make([]any, slice.Len()), true
	for i := range out {
		element, same := toField(slice.Index(i).Interface())
		out[i], exact = element, exact && same
	}
	return out, exact
}

func toTable(m reflect.Value) (field any, exact bool) {
	out, exact := amqp.Table{}, true
	for key, value := range m.Seq2() {
		name, isText := key.Interface().(string)
		if !isText || len(name) > maxShort {
			return mq.Text(m.Interface()), false
		}
		element, same := toField(value.Interface())
		out[name], exact = element, exact && same
	}
	return out, exact
}
