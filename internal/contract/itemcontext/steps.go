package itemcontext

import (
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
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

// AlwaysKept lists the names and prefixes of the properties that every response gets from its message. A
// reply must use the caller's SOAP version.
var AlwaysKept = []string{"custom.", "counter.", "trace.", "soap.version", UndeclaredRepeats}

// UndeclaredRepeats is "true" if convert has read repeated EDI or HL7 elements that its settings do not
// mention. Later steps then check that a program does not overwrite only the first repetition.
const UndeclaredRepeats = "edi.undeclared_repeats"

// IsAlwaysKept reports whether AlwaysKept covers a property.
func IsAlwaysKept(name string) bool {
	return slices.ContainsFunc(AlwaysKept, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

// OfResponse returns the properties that a port's response always has.
func OfResponse(message map[string]string, id, port, filename string) map[string]string {
	properties := map[string]string{ResponseOf: id, ResponsePort: port}
	for name, value := range message {
		if IsAlwaysKept(name) {
			properties[name] = value
		}
	}
	if filename != "" {
		properties[Filename] = filename
	}
	return properties
}

// Inherited returns the further properties that a response gets from its message.
// own has the response's own properties, which take precedence.
func Inherited(message, own map[string]string) map[string]string {
	inherited := map[string]string{}
	for name, value := range message {
		_, replaced := own[name]
		if replaced || IsAlwaysKept(name) || staysBehind(name, value) {
			continue
		}
		inherited[name] = WithoutCredentials(name, value)
	}
	return inherited
}

// staysBehind reports whether a property is a caller's credential, or is true only of the message itself.
func staysBehind(name, value string) bool {
	namespace, rest, _ := strings.Cut(name, ".")
	switch {
	case name == Part, name == Parts, name == Position, IsAddress(name):
		return false
	case namespace == "fairlead", namespace == "claim":
		return true
	case strings.HasPrefix(name, "queue.header."): // a queue port revises those about the body
		return credential.Declared().Lists(name)
	case rest == "decoded", strings.HasPrefix(rest, "header.content-"):
		return true
	}
	return IsCredential(name, value)
}

// IsCredential reports whether a property is a header, query parameter or form field with a credential.
func IsCredential(name, value string) bool {
	_, rest, _ := strings.Cut(name, ".")
	switch kind, parameter, _ := strings.Cut(rest, "."); kind {
	case "query", "form": // a name such as "code" is masked in the history, but may well be data
		return credential.Declared().Includes(parameter)
	case "header":
		return credential.Declared().Property(name, value) != value
	}
	return false
}

// WithoutCredentials removes the credentials from a property that is a query string.
func WithoutCredentials(name, value string) string {
	if _, rest, _ := strings.Cut(name, "."); rest != "query" {
		return value
	}
	return strings.Join(slices.DeleteFunc(strings.Split(value, "&"), isCredentialPair), "&")
}

func isCredentialPair(pair string) bool {
	name, _, _ := strings.Cut(pair, "=")
	if decoded, err := url.QueryUnescape(name); err == nil {
		name = decoded
	}
	return credential.Declared().Includes(name)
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
