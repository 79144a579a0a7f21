package mq

import (
	"maps"
	"strings"

	"github.com/fairlead-io/fairlead/sdk"
)

// draft is an outgoing message whose context properties are being changed. Every driver encodes
// from these properties, so a change has the same effect on all brokers.
type draft struct {
	// origin belongs to the SDK, and stays unchanged.
	origin *sdk.Message
	// message is origin until the first change, and then a copy.
	message *sdk.Message
}

func newDraft(m *sdk.Message) draft { return draft{origin: m, message: m} }

// edit returns the copy.
func (d *draft) edit() *sdk.Message {
	if d.message == d.origin {
		copied := *d.origin
		copied.Context = make(map[string]string, len(d.origin.Context))
		maps.Copy(copied.Context, d.origin.Context)
		copied.Parts = []sdk.MessagePart{*d.origin.Body()}
		d.message = &copied
	}
	return d.message
}

func (d *draft) set(property, value string) { d.edit().Context[property] = value }

// setTyped sets a property together with its [TypeOf].
func (d *draft) setTyped(property, value, valueType string) {
	d.remove(property)
	d.set(property, value)
	if name := typeProperty(property); name != "" && valueType != "" {
		d.set(name, valueType)
	}
}

// remove removes a property and its type.
func (d *draft) remove(property string) {
	if _, ok := d.message.Context[property]; ok {
		delete(d.edit().Context, property)
		delete(d.edit().Context, typeProperty(property))
	}
}

// typeProperty returns the property that holds another's [TypeOf], or "" if that is always text.
func typeProperty(property string) string {
	if header, ok := strings.CutPrefix(property, propHeader); ok {
		return propHeaderType + header
	}
	if annotation, ok := strings.CutPrefix(property, propAnnotation); ok {
		return propAnnotationType + annotation
	}
	if property == propMessageID || property == propCorrelationID {
		return property + "_type"
	}
	return ""
}

// valueProperty reverses typeProperty. It returns any other property unchanged.
func valueProperty(property string) string {
	if header, ok := strings.CutPrefix(property, propHeaderType); ok {
		return propHeader + header
	}
	if annotation, ok := strings.CutPrefix(property, propAnnotationType); ok {
		return propAnnotation + annotation
	}
	if property == propCorrelationID+"_type" {
		return propCorrelationID
	}
	return property
}
