package mq

import (
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
)

// The records inside a message's content have headers of their own, which never become context
// properties. These functions apply the rules for properties to them.

// conventionalProperties are the properties that a single Kafka record gets from these headers.
var conventionalProperties = map[string]string{
	"message-id": propMessageID, "correlation-id": propCorrelationID, "reply-to": propReplyTo, "content-type": propContentType,
}

// propertyOf returns the property that would hold a header.
func propertyOf(header string) string {
	if property, ok := strings.CutPrefix(header, headerContext); ok && !isReserved(property) {
		return property
	}
	if property, ok := conventionalProperties[strings.ToLower(header)]; ok {
		return property
	}
	return propHeader + header
}

// IsCredentialHeader reports whether a header is known to be a credential. The history also masks names such as
// tenant-key, but dropping them on that suspicion would lose data.
func IsCredentialHeader(name, value string) bool {
	property := propertyOf(name)
	hasCredential := itemcontext.IsCredential(property, value) || itemcontext.WithoutCredentials(property, value) != value
	isCallers := strings.HasPrefix(property, "http.") && hasCredential
	isStandard := credential.IsAuthenticationHeader(name) || strings.HasPrefix(value, "Bearer ")
	return isCallers || isStandard || credential.Declared().Lists(property)
}

// Replaces reports whether the port's settings give all records their own value of a header.
func (m *Message) Replaces(header string) bool { return m.composition.sets(propertyOf(header)) }

// RecordHeader returns the name under which a port sends the header of a record. ok is false if it does not.
func (m *Message) RecordHeader(name string) (sentAs string, ok bool) {
	property := propertyOf(name)
	selected := m.Includes(property) || IsAlwaysSent(property) || property == propContentType
	switch s := statementOf(property); {
	case !selected, m.Replaces(name):
		return "", false
	case property == itemcontext.KafkaKey, isReserved(property) && IsReservedHeader(name):
		return "", false
	case s == measuresBody, s == identifiesSend:
		m.Drop("header "+strings.ToLower(name), "it describes the record that was received, which a step may have changed")
		return "", false
	case property == propMessageID:
		return headerSourceID, true
	}
	return name, true
}
