package itemcontext

import (
	"maps"
	"strconv"
	"strings"
)

// Properties that the runtime sets on messages that pass through steps.
const (
	// Filename is the file name that a step gave the message.
	Filename = "fairlead.filename"
	// ParentID is the ID of the message that a part was split from.
	ParentID = "fairlead.parent_id"
	// Part is a part's number, from 1, and Parts the number of parts of its parent.
	Part  = "fairlead.part"
	Parts = "fairlead.parts"
	// Position is where in its parent a part was found, such as "line 12".
	Position = "fairlead.position"
)

// Properties of a failed message that is sent to a failed_to port.
const (
	ErrorReason   = "fairlead.error.reason"
	ErrorStep     = "fairlead.error.step"
	ErrorPosition = "fairlead.error.position"
	ErrorPort     = "fairlead.error.port"
)

// Properties of a port's response that is routed as a new message: the ID of the message that it
// answers, and the port's name.
const (
	ResponseOf   = "fairlead.response_of"
	ResponsePort = "fairlead.response_port"
	// ResponseCall numbers the calls of a chain, from 1. A response that has it is stored together with
	// its request, and takes the port's current response steps and routes.
	ResponseCall = "fairlead.response_call"
	// ItemID is the ID of the message with which the chain began, and which stays at its source until it ends.
	ItemID = "fairlead.item_id"
)

// OfResponse returns the properties that a port's response gets from its message. Those of adapters
// describe the message's own content, so they stay behind.
func OfResponse(message map[string]string, id, port, filename string) map[string]string {
	properties := map[string]string{ResponseOf: id, ResponsePort: port}
	for name, value := range message {
		if strings.HasPrefix(name, "custom.") || strings.HasPrefix(name, "counter.") || strings.HasPrefix(name, "trace.") {
			properties[name] = value
		}
	}
	if version := message["soap.version"]; version != "" { // a reply must use the caller's version
		properties["soap.version"] = version
	}
	if filename != "" {
		properties[Filename] = filename
	}
	return properties
}

// NextCall returns the ResponseCall of the response to a message.
func NextCall(message map[string]string) string {
	earlier, _ := strconv.Atoi(message[ResponseCall]) // 0 for a message from a source
	return strconv.Itoa(earlier + 1)
}

// StepProperties lists the properties above.
var StepProperties = []string{Filename, ParentID, Part, Parts, Position, ErrorReason, ErrorStep, ErrorPosition, ErrorPort, ResponseOf, ResponsePort, ResponseCall, ItemID}

// FileName returns a message's file name. It returns bodyName if no property has one.
func FileName(context map[string]string, bodyName string) string {
	for _, property := range []string{Filename, "mail.attachment"} {
		if name := context[property]; name != "" {
			return name
		}
	}
	// claim.name is the file in which a claim check stored the content, not the item's own name.
	if _, claimed := context["claim.name"]; claimed {
		context = maps.Clone(context)
		delete(context, "claim.name")
	}
	if name, ok := Find(context, "name"); ok {
		return name
	}
	return bodyName
}
