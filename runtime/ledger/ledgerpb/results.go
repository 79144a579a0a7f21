package ledgerpb

import (
	"iter"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
)

const responseOnNumber = 40

// GetResponseOn returns the node that last had the only copy of a response to the message, or "". It stays
// set after that response is no longer needed.
func (x *Fate) GetResponseOn() (node string) {
	for b := range x.detail(responseOnNumber) {
		node, _ = protowire.ConsumeString(b)
	}
	return node
}

// OnlyOn returns the node without whose disk the item cannot be finished, or "".
func (x *Fate) OnlyOn() string {
	if x.GetKeptOn() != "" || x.GetResponseOn() == "" {
		return x.GetKeptOn()
	}
	for f := range x.Tree() {
		for _, r := range f.Results() {
			if r.KeptOn != "" {
				return r.KeptOn
			}
		}
	}
	return ""
}

// IsUnsent reports whether the ledger rules out that the port has the message, or that any port has
// its result. x may be nil.
func (x *Progress) IsUnsent() bool {
	result := x.GetResult().GetFate()
	return x.GetState() == Progress_UNSENT && len(result.GetDelivered()) == 0 && result.IsUnsent()
}

// Results returns the unfinished results of the message's own ports.
func (x *Fate) Results() (all []*Result) {
	for _, p := range x.GetProgress() {
		if p.Result != nil && slices.Contains(x.Pending, p.Port) {
			all = append(all, p.Result)
		}
	}
	return all
}

// Tree iterates over the fate and those of its unfinished parts and results, at any depth.
func (x *Fate) Tree() iter.Seq[*Fate] {
	return func(yield func(*Fate) bool) { x.walk(yield) }
}

func (x *Fate) walk(yield func(*Fate) bool) bool {
	if x == nil {
		return true
	}
	if !yield(x) {
		return false
	}
	for _, p := range x.GetParts().GetOpen() {
		if !p.GetFate().walk(yield) {
			return false
		}
	}
	for _, r := range x.Results() {
		if !r.Fate.walk(yield) {
			return false
		}
	}
	return true
}

// AwaitedPorts returns the ports that still need the message, a part or a result. A port that has
// responded counts only until its result has ports of its own.
func (x *Fate) AwaitedPorts() (ports []string) {
	for f := range x.Tree() {
		for _, port := range f.Pending {
			result := f.ProgressAt(port).GetResult().GetFate()
			passedOn := len(result.GetPending()) > 0 || result.GetParts().IsSplit()
			if !passedOn && !slices.Contains(ports, port) {
				ports = append(ports, port)
			}
		}
	}
	return ports
}

// UnconfirmedPorts returns the ports that may have the message, a part or a result, without the ledger
// having their confirmation.
func (x *Fate) UnconfirmedPorts() (ports []string) {
	for f := range x.Tree() {
		if parts, _ := f.PartsWithoutOpen(); parts.IsSplit() {
			continue // its ports get only its parts
		}
		for _, port := range f.Pending {
			state := f.ProgressAt(port).GetState()
			known := state == Progress_UNSENT || state == Progress_ANSWERED
			if !known && !slices.Contains(ports, port) {
				ports = append(ports, port)
			}
		}
	}
	return ports
}
