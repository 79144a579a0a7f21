package mq

import "maps"

// RabbitMQ delivers a copy of a message for every routing key in its CC and BCC headers. A message
// that Fairlead publishes must reach only its configured destination, so these headers travel under
// other names.
var routingHeaders = map[string]string{"CC": headerOwn + "Original-CC", "BCC": headerOwn + "Original-BCC"}

// EscapeRouting returns headers with CC and BCC renamed. It does not modify its argument.
func EscapeRouting(headers map[string]any) map[string]any {
	for name, escaped := range routingHeaders {
		headers = renamed(headers, name, escaped)
	}
	return headers
}

// UnescapeRouting reverses [EscapeRouting] for a received message.
func UnescapeRouting(headers map[string]any) map[string]any {
	for name, escaped := range routingHeaders {
		if _, taken := headers[name]; !taken {
			headers = renamed(headers, escaped, name)
		}
	}
	return headers
}

func renamed(headers map[string]any, from, to string) map[string]any {
	value, ok := headers[from]
	if !ok {
		return headers
	}
	headers = maps.Clone(headers)
	delete(headers, from)
	headers[to] = value
	return headers
}
