package ledgerpb

import (
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// GetSteps returns the ID of the steps with which the delivery began, or 0.
func (x *Fate) GetSteps() uint64 { return x.fixed64(stepsNumber) }

// GetOutput describes the result of the location's steps. It is nil if they changed nothing.
func (x *Fate) GetOutput() (o *Output) {
	for b := range x.detail(outputNumber) {
		o = decodeDetail(b, &Output{})
	}
	return o
}

// GetFailures returns the errors with which the message goes to failed_to ports.
func (x *Fate) GetFailures() (all []*MessageFailure) {
	for b := range x.detail(failureNumber) {
		all = append(all, decodeDetail(b, &MessageFailure{}))
	}
	return all
}

// FailureAt returns the error with which the message goes to a port, or nil.
func (x *Fate) FailureAt(port string) *MessageFailure {
	for _, f := range x.GetFailures() {
		if f.GetPort() == port {
			return f
		}
	}
	return nil
}

// GetParts returns the delivery state of the item's parts, or nil. Changing the result does not
// change the fate.
func (x *Fate) GetParts() (p *Parts) {
	for b := range x.detail(partsNumber) {
		p = decodeDetail(b, &Parts{})
	}
	return p
}

// openPartNumber is the field number of Parts.Open.
const openPartNumber = 5

// PartsWithoutOpen is like GetParts, but only counts the open parts (those started and not yet
// finished), which are costly to decode.
func (x *Fate) PartsWithoutOpen() (p *Parts, open int) {
	for value := range x.detail(partsNumber) {
		var rest []byte
		p = &Parts{}
		open = 0
		for b, _ := protowire.ConsumeBytes(value); len(b) > 0; {
			number, _, size := protowire.ConsumeField(b)
			switch {
			case size < 0:
				return p, open // unreachable: stored details are well formed
			case number == openPartNumber:
				open++
			default:
				rest = append(rest, b[:size]...)
			}
			b = b[size:]
		}
		_ = proto.Unmarshal(rest, p) // stored details are well formed
	}
	return p, open
}

func decodeDetail[M proto.Message](value []byte, m M) M {
	encoded, _ := protowire.ConsumeBytes(value)
	_ = proto.Unmarshal(encoded, m) // stored details are well formed
	return m
}

// IsSplit reports whether the item is delivered in parts. x may be nil.
func (x *Parts) IsSplit() bool { return len(x.GetDigest()) > 0 }

// Finished returns the number of parts that need no further delivery.
func (x *Parts) Finished() int { return int(x.GetNext()) - len(x.GetOpen()) }

func (x *Parts) isUnsent() bool {
	return x.Finished() == 0 && !slices.ContainsFunc(x.GetOpen(), func(p *OpenPart) bool {
		served := len(p.GetFate().GetDelivered()) + len(p.GetFate().GetCorrection().GetServed())
		return served > 0 || !p.GetFate().IsUnsent()
	})
}
