package crashes

import (
	"cmp"

	"github.com/fairlead-io/fairlead/internal/contract/oncekey"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// action is what a request does with its message, worded for RefusedError.
type action string

const (
	reading    action = "reading"
	settling   action = "settling"
	sending    action = "sending"
	probing    action = "probing for"
	publishing action = "publishing"
	cleaningUp action = "cleaning up after"
)

// failsMessage reports whether a refusal ends the message's attempts. Other requests are repeated
// without an operator, so their refusal has to last.
func (a action) failsMessage() bool { return a == reading || a == sending || a == publishing }

// subject identifies a request across retries.
type subject struct {
	action            action
	endpoint, message string
	verdict           adapterpb.Verdict
}

// item identifies the item of a settle, whatever the verdict.
func (s subject) item() subject {
	return subject{action: s.action, endpoint: s.endpoint, message: s.message}
}

// requestID matches an answer to its request: by call for a port, and by the other fields for a location.
type requestID struct {
	call          uint64
	location, key string
	settles       bool
}

// requestOf identifies a request. The subject is zero unless m is about one message and gets an answer.
func requestOf(m *adapterpb.ToAdapter) (requestID, subject) {
	switch k := m.GetKind().(type) {
	case *adapterpb.ToAdapter_Send:
		return portRequest(sending, k.Send, k.Send.GetMessage().GetId())
	case *adapterpb.ToAdapter_Probe:
		return portRequest(probing, k.Probe, k.Probe.GetMessage().GetId())
	case *adapterpb.ToAdapter_Publish:
		return portRequest(publishing, k.Publish, k.Publish.GetMessage().GetId())
	case *adapterpb.ToAdapter_Abort:
		return portRequest(cleaningUp, k.Abort, k.Abort.GetReceipt())
	case *adapterpb.ToAdapter_Release:
		return portRequest(cleaningUp, k.Release, k.Release.GetReceipt())
	case *adapterpb.ToAdapter_Take:
		return itemRequest(reading, k.Take)
	case *adapterpb.ToAdapter_Settle:
		if k.Settle.GetAnswer() == nil { // a listener does not confirm its answer to a sender
			id, about := itemRequest(settling, k.Settle)
			about.verdict = k.Settle.GetVerdict()
			return id, about
		}
	}
	return requestID{}, subject{}
}

// answerOf returns the request that m answers, and the adapter's error, if any.
func answerOf(m *adapterpb.FromAdapter) (id requestID, failure *adapterpb.Error, ok bool) {
	switch k := m.GetKind().(type) {
	case *adapterpb.FromAdapter_Sent:
		return requestID{call: k.Sent.GetCall()}, k.Sent.GetError(), true
	case *adapterpb.FromAdapter_Probed:
		return requestID{call: k.Probed.GetCall()}, k.Probed.GetError(), true
	case *adapterpb.FromAdapter_Resolved:
		return requestID{call: k.Resolved.GetCall()}, k.Resolved.GetError(), true
	case *adapterpb.FromAdapter_Content:
		return itemID(reading, k.Content), nil, true
	case *adapterpb.FromAdapter_ReadFailed:
		return itemID(reading, k.ReadFailed), k.ReadFailed.GetError(), true
	case *adapterpb.FromAdapter_Settled:
		return itemID(settling, k.Settled), k.Settled.GetError(), true
	}
	return requestID{}, nil, false
}

type portMessage interface {
	GetCall() uint64
	GetPort() string
}

func portRequest(a action, m portMessage, message string) (requestID, subject) {
	return requestID{call: m.GetCall()}, subject{action: a, endpoint: m.GetPort(), message: message}
}

type itemMessage interface {
	GetLocation() string
	GetKey() string
}

func itemID(a action, m itemMessage) requestID {
	return requestID{location: m.GetLocation(), key: m.GetKey(), settles: a == settling}
}

func itemRequest(a action, m itemMessage) (requestID, subject) {
	fingerprint, _ := oncekey.Parse(m.GetKey()) // the rest of such a key changes with each redelivery
	return itemID(a, m), subject{action: a, endpoint: m.GetLocation(), message: cmp.Or(fingerprint, m.GetKey())}
}
