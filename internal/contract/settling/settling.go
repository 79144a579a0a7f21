// Package settling decides whether an item leaves its source before its chain of calls has ended.
// Delivery asks about each response, and validation about each location and port.
package settling

// Each keyword holds a JSON Schema for an endpoint's properties. They tell validation what delivery
// learns from each item and response.
const (
	// EarlyKeyword, in a receive schema, matches the locations that have [Response].PrefersEarly.
	// A listener does not need it.
	EarlyKeyword = "x-fairlead-settles-early-if"
	// ReadOnlyKeyword, in a send schema, matches the ports whose responses are marked read-only.
	ReadOnlyKeyword = "x-fairlead-read-only-if"
)

// Response describes a port's response, and the location whose item it belongs to.
type Response struct {
	// SettleAfter is the location's setting: "chain", "call" or empty.
	SettleAfter string
	// OnEveryNode means that the location's host is not clustered.
	OnEveryNode bool
	// PrefersEarly means that a sender waits for the item, or that the item is a row that its own chain
	// may update.
	PrefersEarly bool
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
	case r.SettleAfter != "":
		return r.SettleAfter == "call"
	}
	return r.PrefersEarly
}

// IsLookup reports whether a port's sends may be repeated. in_doubt: suspend declares that they have
// effects, and so does the lack of response steps: a GET may send a text message.
func IsLookup(readOnly, hasResponseSteps, suspendsInDoubt bool) bool {
	return readOnly && hasResponseSteps && !suspendsInDoubt
}
