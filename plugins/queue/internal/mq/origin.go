package mq

import (
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
)

// The runtime trusts fairlead.* properties, but a header does not prove who wrote it. The properties
// that describe a message's steps are therefore received as queue.origin.*. The exception is the file
// name, which any producer can already choose with file.name.
const (
	runtimePrefix = "fairlead."
	originPrefix  = "queue.origin."
)

// receivedAs maps the reserved properties that travel through queues to their names on receipt.
var receivedAs = func() map[string]string {
	names := map[string]string{itemcontext.Filename: itemcontext.Filename, propOriginalText: propOriginalText}
	for _, name := range itemcontext.StepProperties {
		if name == itemcontext.Filename {
			continue
		}
		origin := originPrefix + strings.TrimPrefix(name, runtimePrefix)
		names[name], names[origin] = origin, origin
	}
	return names
}()

// IsAlwaysSent reports whether a property is sent regardless of the port's headers setting. Without
// the name from a step, all parts of an item would have the item's name.
func IsAlwaysSent(property string) bool {
	return property == itemcontext.Filename || itemcontext.IsAddress(valueProperty(property))
}

// RestoreOrigin adds a reserved property from a header to the context of a received message. It
// returns false unless the property describes the message's steps.
func RestoreOrigin(context map[string]string, property, value string) bool {
	name, ok := receivedAs[property]
	if !ok {
		return false
	}
	if name == itemcontext.Filename {
		value = itemcontext.PathElement(value)
	}
	// The last hop's steps override those of earlier hops.
	if _, set := context[name]; !set || strings.HasPrefix(property, runtimePrefix) {
		context[name] = value
	}
	return true
}
