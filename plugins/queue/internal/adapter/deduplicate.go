package adapter

import (
	"github.com/fairlead-io/fairlead/internal/contract/defaults"
	"github.com/fairlead-io/fairlead/plugins/queue/mq"
)

// copiedDuplicateID applies to every broker that may be Artemis, which includes an address in a secret.
var copiedDuplicateID = defaults.Hazard{
	Property: "deduplicate",
	If: map[string]any{"properties": map[string]any{
		"deduplicate": map[string]any{"const": true},
		"broker":      map[string]any{"pattern": `^\s*(amqps?1://|\$\{)`},
		"set_headers": map[string]any{"properties": map[string]any{mq.HeaderArtemisID: false}},
		"stream":      false,
		"exchange":    false,
	}},
	Problem: "if the broker is ActiveMQ Artemis and a consumer copies " + mq.HeaderArtemisID +
		" to the messages that it sends, as Camel does, the broker silently drops all but the first",
	Remedy: "set deduplicate: false, or set it to true if no consumer passes the property on",
}
