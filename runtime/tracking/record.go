package tracking

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// States of a message according to its history. The ledger has the current state.
const (
	StateIntended  = "intended"  // on the way to its ports
	StateDelivered = "delivered" // acknowledged by every port
	StateSuspended = "suspended"
	StateDiscarded = "discarded" // discarded by an operator, settled or not
	StateSettled   = "settled"
)

// Record is the history of one message, as known to one node or, after [Merge], to several.
type Record struct {
	Message  string `json:"message"`
	Location string `json:"location"`
	Key      string `json:"key,omitempty"`
	// Name and Context are those of the first received step, and are not repeated in Steps.
	Name    string            `json:"name,omitempty"`
	Context map[string]string `json:"context,omitempty"`
	// Size is the content's size in bytes; 0 if unknown.
	Size int64 `json:"size"`
	// State is one of the constants above; empty if unknown.
	State string `json:"state"`
	// Ports maps each send port to the kind of its last step. Kinds that this package does not
	// define are ignored.
	Ports map[string]string `json:"ports,omitempty"`
	// Steps has at least one step and is sorted by time.
	Steps []Entry `json:"steps"`
	// Omitted is the number of steps left out of Steps. A message with too many steps keeps only
	// the first and the newest ones.
	Omitted int `json:"omitted,omitempty"`
	// First and Last are the times of the first and the last step.
	First time.Time `json:"first"`
	Last  time.Time `json:"last"`
	// Arrived is set by a query by arrival. It is when the message was last received in the
	// query's period, or suspended.
	Arrived time.Time `json:"arrived,omitzero"`
}

// newRecord builds a record from steps, given in the order in which they were noted.
func newRecord(steps []Entry, omitted int) Record {
	r := Record{Steps: steps, Omitted: omitted}
	slices.SortStableFunc(r.Steps, func(a, b Entry) int { return a.At.Compare(b.At) })
	for i := range r.Steps {
		st := &r.Steps[i]
		if st.Kind != Processed {
			r.Context, st.Context = either(r.Context, st.Context), nil
		}
		r.Name, st.Name = cmp.Or(r.Name, st.Name), ""
	}
	r.sum()
	return r
}

// Properties returns the properties by which the message was routed: Context, and those that the
// latest run of the location's steps has set. The result must not be modified.
func (r *Record) Properties() map[string]string {
	for i := len(r.Steps) - 1; i >= 0; i-- {
		if st := &r.Steps[i]; st.Kind == Processed && st.Port == "" {
			all := map[string]string{}
			maps.Copy(all, r.Context)
			maps.Copy(all, st.Context)
			return all
		}
	}
	return r.Context
}

// sum derives the other fields from the steps. Fields that no step provides are left unchanged.
func (r *Record) sum() {
	r.State, r.Ports = "", nil
	for i := range r.Steps {
		st := &r.Steps[i]
		r.Message, r.Location = cmp.Or(r.Message, st.Message), cmp.Or(r.Location, st.Location)
		r.Key, r.Size = cmp.Or(r.Key, st.Key), cmp.Or(r.Size, st.Size)
		if _, progress := ranks[st.Kind]; progress && st.Port != "" {
			if r.Ports == nil {
				r.Ports = make(map[string]string)
			}
			r.Ports[st.Port] = st.Kind
		}
		r.State = r.after(st)
	}
	r.First, r.Last = r.Steps[0].At, r.Steps[len(r.Steps)-1].At
}

// after returns the state after a step. A terminal step wins regardless of its position, because
// node clocks differ.
func (r *Record) after(st *Entry) string {
	if r.State == StateDiscarded || st.discards() {
		return StateDiscarded
	}
	if r.State == StateSettled {
		return r.State
	}
	switch st.Kind {
	case Settled:
		return StateSettled
	case Suspended:
		return StateSuspended
	case Resumed:
		return StateIntended
	case Received, Routed, Failed:
		return cmp.Or(r.State, StateIntended)
	case Sent:
		if r.deliveredEverywhere() {
			return StateDelivered
		}
		return cmp.Or(r.State, StateIntended)
	}
	return r.State
}

// discards reports whether the step is a discard, or the owner's record of one.
func (st *Entry) discards() bool {
	if st.Kind == Discarded || st.Kind == apitypes.StepReplaced {
		return true
	}
	return st.Decision != nil && st.Decision.End == apitypes.OutcomeDiscarded
}

// deliveredEverywhere reports whether every port has acknowledged the message.
func (r *Record) deliveredEverywhere() bool {
	for _, kind := range r.Ports {
		if kind != Sent {
			return false
		}
	}
	return true
}

// ranks breaks ties between steps from different nodes that have the same time.
var ranks = map[string]int{TakenAgain: 0, Received: 1, Split: 2, Asked: 2, Routed: 2, Failed: 3, Responded: 4, Sent: 4, Suspended: 5, Resumed: 6, Discarded: 7, Settled: 8}

// Merge combines the results from several nodes into one record per message, newest message
// first. Duplicate steps are removed. Merge does not modify its arguments, but the returned
// records share their contexts.
//
// The steps are ordered by the nodes' clocks. A node that was queried with a limit or a
// period may have left out steps of a message that another node returned. To get all steps,
// query every node for the message's ID.
func Merge(lists ...[]Record) []Record {
	byMessage := make(map[string]*Record)
	for _, list := range lists {
		for i := range list {
			r := list[i]
			r.Context = withoutFacts(r.Context)
			if have := byMessage[r.Message]; have != nil {
				have.join(&r)
				continue
			}
			r.Steps, r.Ports = slices.Clone(r.Steps), maps.Clone(r.Ports)
			byMessage[r.Message] = &r
		}
	}
	merged := make([]Record, 0, len(byMessage))
	for _, r := range byMessage {
		r.Steps = withoutDuplicates(r.Steps)
		merged = append(merged, *r)
	}
	newestFirst(merged)
	return merged
}

// join adds another node's steps of the same message.
func (r *Record) join(o *Record) {
	if o.First.Before(r.First) || r.Context == nil && r.Name == "" {
		r.Context, r.Name = either(o.Context, r.Context), cmp.Or(o.Name, r.Name)
	}
	r.Steps = append(r.Steps, o.Steps...)
	slices.SortStableFunc(r.Steps, func(a, b Entry) int {
		return cmp.Or(a.At.Compare(b.At), cmp.Compare(ranks[a.Kind], ranks[b.Kind]))
	})
	if o.Arrived.After(r.Arrived) {
		r.Arrived = o.Arrived
	}
	r.Steps = withoutDuplicates(r.Steps)
	r.Omitted = max(r.Omitted, o.Omitted)
	r.Location, r.Key, r.Size = "", "", 0 // the first step may have changed
	r.sum()
}

func either(a, b map[string]string) map[string]string {
	if a != nil {
		return a
	}
	return b
}

// withoutDuplicates removes repeated steps in place. The steps must be sorted by time.
func withoutDuplicates(steps []Entry) []Entry {
	unique, sameTime := steps[:0], 0 // unique[sameTime:] have the time of the current step
	for _, st := range steps {
		if len(unique) > 0 && !unique[len(unique)-1].At.Equal(st.At) {
			sameTime = len(unique)
		}
		i := slices.IndexFunc(unique[sameTime:], func(other Entry) bool { return sameEntry(st, other) })
		if i < 0 {
			unique = append(unique, st)
		} else if !st.isEmpty() { // a replica on an earlier version returns the step without them
			unique[sameTime+i].Facts = st.Facts
		}
	}
	return unique
}

func sameEntry(a, b Entry) bool {
	return a.At.Equal(b.At) && a.Kind == b.Kind && a.Node == b.Node && a.Port == b.Port && a.Attempt == b.Attempt && a.Text == b.Text
}

// newestFirst sorts by the time of the last step, and then by descending ID, because the
// runtime's IDs increase over time.
func newestFirst(records []Record) {
	slices.SortFunc(records, func(a, b Record) int {
		return cmp.Or(b.Last.Compare(a.Last), cmp.Compare(b.Message, a.Message))
	})
}
