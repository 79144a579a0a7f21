package natsjs

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/nats-io/nats.go"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

// NATS has no typed headers and no standard properties. A message from another broker keeps them
// in its Fairlead-Context-queue.* headers, from which a receive location restores them. Its
// headers are also sent under their own names, for other consumers.

// isInstruction reports whether the broker acts on a header (expiry, rollup, preconditions).
func isInstruction(header string) bool { return hasPrefixFold(header, "Nats-") }

// describesHop reports whether a header belongs to one publish rather than to the message.
func describesHop(header string) bool {
	return isInstruction(header) || hasPrefixFold(header, "Fairlead-")
}

func hasPrefixFold(s, prefix string) bool {
	return len(s) >= len(prefix) && strings.EqualFold(s[:len(prefix)], prefix)
}

// nativeValues returns the values with which a forwarded header is sent under its own name. It
// returns nil if the header is reserved, or if the protocol would change its name or a value.
func nativeValues(name, text, valueType string) []string {
	if describesHop(name) || strings.EqualFold(name, headerContentType) || strings.EqualFold(name, headerCorrelation) ||
		name == "" || escapeName(name) != name {
		return nil
	}
	value := mq.Typed(text, valueType)
	all, repeated := value.(mq.Repeated)
	if !repeated {
		all = mq.Repeated{value}
	}
	var native []string
	for _, one := range all {
		s, isString := one.(string)
		if !isString {
			s = mq.Text(one)
		}
		if strings.ContainsAny(s, "\r\n") || strings.Trim(s, " \t") != s {
			return nil
		}
		native = append(native, s)
	}
	return native
}

// putHeader adds a received header to the context, with a type if its text is ambiguous.
func putHeader(context map[string]string, name string, values []string) {
	if len(values) == 1 && utf8.ValidString(values[0]) {
		context[propHeader+name] = values[0]
		return
	}
	all := make(mq.Repeated, len(values))
	for i, v := range values {
		all[i] = v
	}
	var value any = all
	if len(all) == 1 {
		value = all[0]
	}
	context[propHeader+name] = mq.Text(value)
	context[propHeaderType+name], _ = mq.TypeOf(value) // strings always have a type
}

// isForwarded reports whether a queue.* property from an earlier hop still describes the message.
func isForwarded(name, value string) bool {
	for _, prefix := range [...]string{propHeader, propHeaderType} {
		if header, ok := strings.CutPrefix(name, prefix); ok {
			return !describesHop(header)
		}
	}
	return strings.HasPrefix(name, propAnnotation) || strings.HasPrefix(name, propAnnotationType) || mq.IsStandardProperty(name, value)
}

// restoreForwarded adds the properties from an earlier hop to the context. A header that another
// program has changed since keeps its new value.
func restoreForwarded(context, forwarded map[string]string, h nats.Header) {
	for name, value := range forwarded {
		header, isHeader := strings.CutPrefix(name, propHeader)
		if !isHeader {
			if !strings.HasPrefix(name, propHeaderType) {
				context[name] = value
			}
			continue
		}
		valueType := forwarded[propHeaderType+header]
		if now, ok := h[header]; ok && !slices.Equal(now, nativeValues(header, value, valueType)) {
			continue
		}
		if context[name] = value; valueType != "" {
			context[propHeaderType+header] = valueType
		}
	}
}
