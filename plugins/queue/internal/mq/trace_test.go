package mq

import (
	"reflect"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestTraceHeaders(t *testing.T) {
	const producer, span = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01", "00-4bf92f3577b34da6a3ce929d0e0e4736-1111111111111111-01"
	type headers = map[string]any
	for name, c := range map[string]struct {
		in                 headers
		property, replaced string
		only               string // the port's selection
		out                headers
	}{
		"bridge":          {in: headers{"traceparent": producer, "tracestate": "a=1"}, property: producer},
		"spelling, type":  {in: headers{"Traceparent": []byte(producer)}, property: producer},
		"invalid":         {in: headers{"traceparent": "00-1", "tracestate": "a=1"}},
		"with spans":      {in: headers{"Traceparent": producer}, property: producer, replaced: span, out: headers{"Traceparent": span}},
		"from elsewhere":  {replaced: span, out: headers{"traceparent": span}},
		"earlier version": {in: headers{"Fairlead-Context-trace.traceparent": producer}, property: producer, out: headers{"traceparent": producer}},
		"invalid context": {in: headers{"Fairlead-Context-trace.traceparent": "x"}, out: headers{}},
		"selected":        {in: headers{"traceparent": producer, "tracestate": "a=1"}, property: producer, only: "trace.traceparent", out: headers{"traceparent": producer}},
		"not selected":    {in: headers{"traceparent": producer}, property: producer, only: "custom.x", out: headers{}},
	} {
		context := itemOf("key", &Message{Headers: c.in}).Context
		if got := context["trace.traceparent"]; got != c.property {
			t.Errorf("%s: the property is %q, want %q", name, got, c.property)
		}
		if c.replaced != "" {
			context["trace.traceparent"] = c.replaced
		}
		if c.out == nil {
			c.out = c.in
		}
		out, err := encode(&sdk.Message{Context: context, Parts: []sdk.MessagePart{{}}}, func(p string) bool { return c.only == "" || p == c.only })
		if err != nil || !reflect.DeepEqual(out.Headers, c.out) {
			t.Errorf("%s: sent %q, %v; want %q", name, out.Headers, err, c.out)
		}
	}
	if digestOf(&Message{Headers: headers{"traceparent": span}}) != digestOf(&Message{Headers: headers{"Fairlead-Context-trace.traceparent": producer}}) {
		t.Error("two attempts with different spans get different keys")
	}
}
