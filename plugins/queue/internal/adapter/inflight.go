package adapter

import (
	"github.com/invopop/jsonschema"

	"github.com/fairlead-io/fairlead/internal/contract/inflight"
)

// wideWindow has no counterpart for AMQP, where locks expire and a port cannot find a message in doubt.
const wideWindow = 256

// singleRecords matches embedded queues, and the Kafka endpoints whose messages are one record each.
var singleRecords = map[string]any{"properties": map[string]any{
	"broker": map[string]any{"pattern": "^kafkas?://|^embedded:$"},
	"batch":  false,
	"split":  false,
}}

// JSONSchemaExtend declares the default of max_in_flight.
func (receiveProperties) JSONSchemaExtend(s *jsonschema.Schema) {
	inflight.Rule{If: singleRecords, Messages: wideWindow, Widens: true}.Declare(s)
}

// JSONSchemaExtend declares the default of max_in_flight and the optional templates.
func (sendProperties) JSONSchemaExtend(s *jsonschema.Schema) {
	inflight.Rule{If: singleRecords, Messages: wideWindow, Sends: wideWindow}.Declare(s)
	declareTemplates(s)
}
