package handler

import (
	"slices"

	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// UsesQueueServer reports whether an endpoint with the given properties connects to the node's
// own queue server.
func (b Binary) UsesQueueServer(receive bool, properties map[string]any) bool {
	side := b.Send
	if receive {
		side = b.Receive
	}
	if side == nil {
		return false
	}
	return slices.ContainsFunc(side.properties(), func(p property) bool {
		return p.address && properties[p.name] == protocol.EmbeddedQueue
	})
}

// EmbeddedQueue returns the queue of an endpoint that uses the node's queue server: the value of
// the property that, besides the address, identifies its source or destination.
func (b Binary) EmbeddedQueue(receive bool, properties map[string]any) string {
	side := b.Send
	if receive {
		side = b.Receive
	}
	if side == nil {
		return ""
	}
	for _, p := range side.properties() {
		if name, _ := properties[p.name].(string); name != "" && !p.address && (p.source || p.marksDestination()) {
			return name
		}
	}
	return ""
}

// Cursor returns the property that names a receive location's position in its source, such as a
// consumer group, and its value. Both are empty if the adapter declares none.
func (b Binary) Cursor(properties map[string]any) (property, value string) {
	if b.Receive == nil {
		return "", ""
	}
	values := b.Receive.properties().valuesOf(properties)
	value, _ = values(b.Receive.cursor).(string)
	return b.Receive.cursor, value
}

// SourceProperties returns the addresses of a receive location and the properties that identify its
// source, as they are written.
func (b Binary) SourceProperties(properties map[string]any) map[string]any {
	source := map[string]any{}
	if b.Receive == nil {
		return source
	}
	for _, p := range b.Receive.properties() {
		if v, set := properties[p.name]; set && (p.address || p.source) && p.name != b.Receive.cursor {
			source[p.name] = v
		}
	}
	return source
}
