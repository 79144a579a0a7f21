package outcome

import (
	"slices"

	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

// OfFate returns the end of a message whose fate is delivered or discarded. It returns nil for any other,
// because a settled fate does not say which of the two it was.
func OfFate(f *pb.Fate) *tracking.Decision {
	switch state := f.GetState(); {
	case state == pb.Fate_DELIVERED:
		return Ending(f, delivered)
	case state != pb.Fate_DISCARDED:
		return nil
	case f.GetCorrection().GetReplacedBy() != "":
		return Ending(f, replaced)
	case ledger.IsSkipped(f):
		return &tracking.Decision{End: filtered}
	case !f.GetRecall() && f.GetSuspensions() == 0: // released after a restore, on an operator's word
		return Ending(f, unknown)
	}
	return Ending(f, discarded)
}

// Ending returns the decision that a message with this fate goes to no further port. f may be nil.
func Ending(f *pb.Fate, end string) *tracking.Decision {
	d := &tracking.Decision{End: end}
	details := f.Details()
	if parts := details.GetParts(); parts.IsSplit() {
		d.Parts = int(parts.GetCount())
		d.Left = d.Parts - parts.Finished()
		d.Incomplete = d.Left > 0
		for _, open := range parts.GetOpen() {
			part := Ending(open.GetFate(), end)
			for port, outcome := range part.Ports {
				setPort(d, port, Combine(d.Ports[port], outcome))
			}
			d.Finished = slices.Compact(slices.Sorted(slices.Values(slices.Concat(d.Finished, part.Finished))))
		}
		return d
	}
	d.Finished = f.GetDelivered()
	for _, failure := range details.GetFailures() {
		d.FailedTo = append(d.FailedTo, failure.GetPort())
	}
	if end == delivered {
		return d
	}
	ports := slices.Clone(f.GetPending())
	for _, p := range details.GetProgress() { // a discard has cleared the pending ports
		ports = append(ports, p.GetPort())
	}
	left := Leaving(f, ports, end)
	d.Ports, d.Incomplete = left.Ports, left.Incomplete
	return d
}

// Leaving returns the decision that a message no longer goes to some ports. Those that certainly lack it
// get the given outcome.
func Leaving(f *pb.Fate, ports []string, outcome string) *tracking.Decision {
	d := &tracking.Decision{}
	for _, port := range ports {
		switch p := f.ProgressAt(port); {
		case slices.Contains(f.GetDelivered(), port):
		case p.GetResult() != nil: // the port has answered, but its result is unfinished
			d.Incomplete = true
			setPort(d, port, delivered)
		case p.IsUnsent():
			setPort(d, port, outcome)
		default:
			setPort(d, port, unknown)
		}
	}
	return d
}

// Removed returns the decision about the pending ports that a suspension replaces with the current ones.
func Removed(f *pb.Fate, current []string) *tracking.Decision {
	stays := func(port string) bool { return len(current) == 0 || slices.Contains(current, port) }
	return Leaving(f, slices.DeleteFunc(slices.Clone(f.GetPending()), stays), replaced)
}

// Redirected returns the ports whose place an operator has given to another.
func Redirected(f *pb.Fate) []string {
	waived := f.GetWaived()
	if len(waived) == 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(waived), func(port string) bool {
		failed := slices.ContainsFunc(f.GetFailures(), func(m *pb.MessageFailure) bool { return m.GetFrom() == port })
		return failed || slices.Contains(f.GetCorrection().GetServed(), port) || slices.Contains(f.GetPending(), port)
	})
}

func setPort(d *tracking.Decision, port, outcome string) {
	if d.Ports == nil {
		d.Ports = map[string]string{}
	}
	d.Ports[port] = outcome
}

// Nested calls each with the ID and the end of every unfinished part and result inside a fate that ends.
func Nested(f *pb.Fate, id, end string, each func(id string, d *tracking.Decision)) {
	eachNested(f, id, end, func(n nested) { each(n.id, n.end) })
}

// nested is a part or a result.
type nested struct {
	id   string
	fate *pb.Fate
	end  *tracking.Decision
	// partOf is the message that was split into this many parts, or "" for a result.
	partOf string
	parts  int
}

func eachNested(f *pb.Fate, id, end string, each func(nested)) {
	visit := func(n nested, inner *pb.Fate) {
		n.fate = inner
		if inner.GetState() == pb.Fate_DELIVERED {
			n.end = OfFate(inner)
			each(n)
			return
		}
		n.end = Ending(inner, end)
		each(n)
		eachNested(inner, n.id, end, each)
	}
	parts := f.GetParts()
	for _, part := range parts.GetOpen() {
		visit(nested{id: pipeline.PartID(id, int(part.GetIndex())), partOf: id, parts: int(parts.GetCount())}, part.GetFate())
	}
	for _, p := range f.GetProgress() {
		if result := p.GetResult(); result != nil && !slices.Contains(f.GetDelivered(), p.GetPort()) {
			visit(nested{id: result.GetMessageId()}, result.GetFate())
		}
	}
}
