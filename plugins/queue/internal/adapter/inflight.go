package adapter

import (
	"github.com/invopop/jsonschema"

	"github.com/fairlead-io/fairlead/internal/contract/inflight"
)

// kafkaInFlight has no counterpart for AMQP, where locks expire and a port cannot find a message in doubt.
const kafkaInFlight = 256

// singleRecords matches the Kafka endpoints whose messages are small, because each is one record.
var singleRecords = map[string]any{"properties": map[string]any{
	"broker": map[string]any{"pattern": "^kafkas?://"},
	"batch":  false,
	"split":  false,
}}

// JSONSchemaExtend declares the default of max_in_flight.
func (receiveProperties) JSONSchemaExtend(s *jsonschema.Schema) {
	inflight.Rule{If: singleRecords, Messages: kafkaInFlight, Widens: true}.Declare(s)
}

// JSONSchemaExtend declares the default of max_in_flight and the optional templates.
func (sendProperties) JSONSchemaExtend(s *jsonschema.Schema) {
	inflight.Rule{If: singleRecords, Messages: kafkaInFlight, Sends: kafkaInFlight}.Declare(s)
	declareTemplates(s)
}
