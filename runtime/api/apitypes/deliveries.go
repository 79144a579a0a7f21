package apitypes

import "time"

// DeliveryFilter selects deliveries. A delivery must match all fields that are set.
type DeliveryFilter struct {
	// Application is the name of an application, or several names separated by commas.
	Application string `json:"application,omitempty"`
	// Location is the receive location that the message came from.
	Location string `json:"location,omitempty"`
	// Port is a send port. It also selects the deliveries under that port's earlier names.
	Port string `json:"port,omitempty"`
	// Since (inclusive) and Until (exclusive) limit the time of the delivery.
	Since time.Time `json:"since,omitzero"`
	Until time.Time `json:"until,omitzero"`
}

// Messages returns the filter for the messages of the deliveries.
func (f DeliveryFilter) Messages() MessageFilter {
	return MessageFilter{Application: f.Application, Location: f.Location, Port: f.Port, Since: f.Since, Until: f.Until, History: true}
}

// Delivery is a row of an export: one receipt, or what became of a message at a port that has none.
type Delivery struct {
	// At is the time of the receipt, or else of the message's last change.
	At      time.Time
	Message *Message
	// Port has no name if the message never had a port.
	Port PortOutcome
	// Receipt is one of the port's receipts, or nil.
	Receipt *DeliveryReceipt
	// By identifies the operator who discarded, redirected or corrected the message.
	By string
}
