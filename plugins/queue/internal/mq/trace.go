package mq

import (
	"cmp"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/tracecontext"
)

// Trace context travels in the headers traceparent and tracestate. A received header also stays in
// queue.header.NAME, so that a bridge forwards its spelling, its type and even an invalid value.

// IsTraceProperty reports whether a context property is sent by [SetTraceHeaders], and so needs no
// Fairlead-Context- header.
func IsTraceProperty(name string) bool {
	return name == tracecontext.ParentProperty || name == tracecontext.StateProperty
}

// SetTraceHeaders calls set for each trace header that an outgoing message needs, after its other
// headers are encoded. It skips a forwarded header that has the right value already.
func SetTraceHeaders(context map[string]string, include func(name string) bool, set func(header, value string)) {
	parent, state := tracecontext.Get(context)
	if parent == "" || !include(tracecontext.ParentProperty) {
		return
	}
	for _, h := range [...]struct{ name, value string }{{tracecontext.ParentHeader, parent}, {tracecontext.StateHeader, state}} {
		if h.value == "" || !include(tracecontext.Prefix+h.name) {
			continue
		}
		spelling, received := findHeader(context, h.name)
		if received != h.value || !include(propHeader+spelling) {
			set(cmp.Or(spelling, h.name), h.value)
		}
	}
}

// addTrace sets the trace properties of a received message. Without a valid header, it validates
// what an earlier version has forwarded in Fairlead-Context- headers.
func addTrace(context map[string]string) {
	_, parent := findHeader(context, tracecontext.ParentHeader)
	if _, valid := tracecontext.ParseParent(strings.Trim(parent, " \t")); !valid {
		tracecontext.Set(context, context[tracecontext.ParentProperty], context[tracecontext.StateProperty])
		return
	}
	_, state := findHeader(context, tracecontext.StateHeader)
	tracecontext.Set(context, parent, state)
}

// findHeader looks up a received header in any spelling, and prefers lowercase.
func findHeader(context map[string]string, name string) (spelling, value string) {
	for property, text := range context {
		if header, ok := strings.CutPrefix(property, propHeader); ok && header > spelling && strings.EqualFold(header, name) {
			spelling, value = header, text
		}
	}
	return spelling, value
}
