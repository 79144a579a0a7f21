package ports

import (
	"errors"
	"fmt"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Message is a message with its properties and parts. The parts are in memory or in the spool.
type Message = adapterpb.Message

// ShallowCopy returns a message that shares its properties and parts with m.
func ShallowCopy(m *Message) *Message {
	return &Message{
		Id: m.GetId(), DeliveryId: m.GetDeliveryId(), Context: m.GetContext(), Parts: m.GetParts(),
		Redelivered: m.GetRedelivered(), Attempted: m.GetAttempted(), Staging: m.GetStaging(), Lookup: m.GetLookup(),
		Refusals: m.GetRefusals(),
	}
}

// AdapterError is an error returned by an adapter. Kind determines whether to retry.
type AdapterError struct {
	Kind adapterpb.Error_Kind
	Text string
}

func (e *AdapterError) Error() string { return e.Text }

// ReasonCode classifies an error that came without a code.
func (e *AdapterError) ReasonCode() string { return reasons.OfFailure("", "", e.Text).Code }

// SizeError means that the destination rejected a message as too large.
type SizeError struct {
	*AdapterError
	Largest int64 // maximum size in bytes that the destination accepts; -1 if unknown
}

func (e *SizeError) Unwrap() error { return e.AdapterError }

// detailedError has everything that an adapter has reported about a failure.
type detailedError struct {
	*AdapterError
	wire *adapterpb.Error
}

func (e *detailedError) Unwrap() error { return e.AdapterError }

func (e *detailedError) ReasonCode() string {
	return reasons.OfFailure(e.wire.GetCode(), "", e.Text).Code
}

// ErrorOf converts an adapter's error. It returns nil if e is nil.
func ErrorOf(e *adapterpb.Error) error {
	if e == nil {
		return nil
	}
	err := &AdapterError{e.GetKind(), e.GetText()}
	if e.GetLargest() != 0 {
		return &SizeError{err, e.GetLargest()}
	}
	switch {
	case e.GetCode() != "", e.GetUnreached(), e.GetUnanswered(), e.GetThrottled(), e.GetNotSent(), e.GetRefused(), e.GetCheck() != adapterpb.Error_CHECK_NONE:
		return &detailedError{err, e}
	}
	return err
}

// ToWire converts an error for transmission to another node. An error that did not come from an
// adapter is sent as retryable, because the message may or may not have arrived.
func ToWire(err error) *adapterpb.Error {
	if err == nil {
		return nil
	}
	if d, ok := errors.AsType[*detailedError](err); ok {
		return d.wire
	}
	var a *AdapterError
	if errors.As(err, &a) {
		wire := &adapterpb.Error{Kind: a.Kind, Text: a.Text}
		if s, ok := errors.AsType[*SizeError](err); ok {
			wire.Largest = s.Largest
		}
		return wire
	}
	return &adapterpb.Error{Kind: adapterpb.Error_RETRYABLE, Text: err.Error()}
}

// ErrInterrupted marks an attempt whose handler or node stopped before replying, so the message
// may have arrived. The attempt does not count against the port's retries.
var ErrInterrupted = errors.New("interrupted")

// Unreachable returns the error for a port that is temporarily unavailable within the cluster.
func Unreachable(format string, args ...any) error {
	return ErrorOf(&adapterpb.Error{Kind: adapterpb.Error_DISCONNECTED, Text: fmt.Sprintf(format, args...), Unreached: true})
}

// NotRunning is Unreachable for a port that has not opened.
func NotRunning(format string, args ...any) error {
	return ErrorOf(&adapterpb.Error{Kind: adapterpb.Error_DISCONNECTED, Code: reasons.PortNotRunning, Text: fmt.Sprintf(format, args...), Unreached: true})
}

// KindOf returns the kind of an adapter's error. Any other error is retryable.
func KindOf(err error) adapterpb.Error_Kind {
	var a *AdapterError
	if errors.As(err, &a) {
		return a.Kind
	}
	return adapterpb.Error_RETRYABLE
}

// SizeOf returns the total size of a message's parts.
func SizeOf(m *Message) (n int64) {
	for _, p := range m.GetParts() {
		n += p.GetSize()
	}
	return n
}

// isUnreached reports whether a send failed on its way to the destination.
func isUnreached(err error) bool {
	return errors.Is(err, ErrInterrupted) || ToWire(err).GetUnreached()
}

// isConnectFailure reports whether a dial, login or connection check failed before the message was sent.
func isConnectFailure(e *adapterpb.Error) bool {
	return e.GetKind() == adapterpb.Error_DISCONNECTED && e.GetCheck() == adapterpb.Error_CHECK_FAILED
}

// ProbeError converts a probe's error. Nothing was sent, so the message waits until it can be probed,
// unless the connection check shows that only this message's probe fails.
func ProbeError(err error) error {
	e := ToWire(err)
	probe := &adapterpb.Error{Text: "probe: " + err.Error(), Throttled: e.GetThrottled()}
	if e.GetCheck() == adapterpb.Error_CHECK_PASSED && !e.GetUnanswered() {
		probe.Check = adapterpb.Error_CHECK_PASSED
		return ErrorOf(probe)
	}
	probe.Kind = adapterpb.Error_DISCONNECTED
	probe.Unreached = isUnreached(err) || e.GetUnanswered()
	if isConnectFailure(e) {
		probe.Check = adapterpb.Error_CHECK_FAILED
	}
	return ErrorOf(probe)
}
