package amqp10

import (
	"reflect"
	"time"
	"unicode/utf8"

	"github.com/Azure/go-amqp"
	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

// fromValue converts a value from the library to a broker-neutral one.
func fromValue(value any) any {
	return convert(value, func(scalar any) any {
		switch v := scalar.(type) {
		case amqp.UUID:
			return uuid.UUID(v)
		case amqp.Symbol:
			return string(v)
		case time.Time:
			return v.UTC()
		}
		return scalar
	})
}

// toValue reverses fromValue. exact is false if the receiver sees a different type.
func toValue(value any) (out any, exact bool) {
	exact = true
	out = convert(value, func(scalar any) any {
		switch v := scalar.(type) {
		case uuid.UUID:
			return amqp.UUID(v)
		case mq.Decimal: // the library has no decimals
			exact = false
			return v.Number()
		case string:
			if !utf8.ValidString(v) {
				exact = false
				return []byte(v)
			}
		}
		return scalar
	})
	return out, exact
}

// convert returns a copy of a value with each scalar replaced.
func convert(value any, scalar func(any) any) any {
	switch v := value.(type) {
	case []byte:
		return scalar(v)
	case []any:
		return convertList(v, scalar)
	case mq.Repeated:
		return convertList(v, scalar)
	case map[string]any:
		out := make(map[string]any, len(v))
		for key, element := range v {
			out[key] = convert(element, scalar)
		}
		return out
	case map[any]any:
		out := make(map[any]any, len(v))
		for key, element := range v {
			if converted := scalar(key); converted == nil || reflect.TypeOf(converted).Comparable() {
				key = converted
			}
			out[key] = convert(element, scalar)
		}
		return out
	}
	if array := reflect.ValueOf(value); array.Kind() == reflect.Slice {
		return convertArray(array, scalar)
	}
	return scalar(value)
}

func convertList(list []any, scalar func(any) any) []any {
	out := make([]any, len(list))
	for i, element := range list {
		out[i] = convert(element, scalar)
	}
	return out
}

// convertArray returns an array if the library can encode one of the converted elements, and
// otherwise a list.
func convertArray(array reflect.Value, scalar func(any) any) any {
	list := make([]any, array.Len())
	for i := range list {
		list[i] = convert(array.Index(i).Interface(), scalar)
	}
	if len(list) == 0 || list[0] == nil || isCompound(list[0]) {
		return list
	}
	out := reflect.MakeSlice(reflect.SliceOf(reflect.TypeOf(list[0])), len(list), len(list))
	for i, element := range list {
		if reflect.TypeOf(element) != out.Type().Elem() {
			return list
		}
		out.Index(i).Set(reflect.ValueOf(element))
	}
	return out.Interface()
}

func isCompound(value any) bool {
	_, binary := value.([]byte)
	kind := reflect.ValueOf(value).Kind()
	return kind == reflect.Map || kind == reflect.Slice && !binary
}
