package handler

import (
	"fmt"
	"regexp"

	"github.com/fairlead-io/fairlead/sdk/protocol"
)

var placeholder = regexp.MustCompile(`\{\{([^{}]*)\}\}`)

// SuspendedAt describes where a suspended item is stored, for a receive location with the given
// properties. It returns "" if the adapter is not installed on this node or does not declare
// this, as is the case for adapters from the first release.
func (b Binary) SuspendedAt(properties map[string]any, key string) string {
	if b.Receive == nil {
		return ""
	}
	value := b.Receive.properties().valuesOf(properties)
	for _, text := range b.Receive.suspendedAt {
		complete := true
		text = placeholder.ReplaceAllStringFunc(text, func(p string) string {
			name := p[2 : len(p)-2]
			if name == protocol.ItemKey {
				return key
			}
			v := value(name)
			complete = complete && v != nil && v != ""
			return fmt.Sprint(v)
		})
		if complete {
			return text
		}
	}
	return ""
}
