// Package settling decides whether an item leaves its source before its chain of calls has ended.
// Delivery asks about each response, and validation about each location and port.
package settling

// ReadOnlyKeyword, in a send schema, holds a JSON Schema for the properties of the ports whose responses
// are marked read-only. It tells validation what delivery learns from each response.
const ReadOnlyKeyword = "x-fairlead-read-only-if"

// Response describes a port's response, and the location whose item it belongs to.
type Response struct {
	// SettleAfter is the location's setting: "call", or else "chain".
	SettleAfter string
	// OnEveryNode means that the location's host is not clustered.
	OnEveryNode bool
	// Later means that the port got the result of an earlier response.
	Later bool
	// Lookup is the result of [IsLookup] for the port.
	Lookup bool
}

// IsDetached reports whether the response continues as an item of its own, so that its message is
// finished as soon as the response is stored.
func (r Response) IsDetached() bool {
	switch {
	case r.OnEveryNode && !r.Lookup: // any node may continue the item, but only one would have the response
		return true
	case r.Later:
		return false
	}
	return r.SettleAfter == "call"
}

// IsLookup reports whether a port's sends may be repeated. in_doubt: suspend declares that they have
// effects, and so does the lack of response steps: a GET may send a text message.
func IsLookup(readOnly, hasResponseSteps, suspendsInDoubt bool) bool {
	return readOnly && hasResponseSteps && !suspendsInDoubt
}
