package intake

import (
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Effect is something that the machine's caller must do. It is one of the types below.
type Effect interface{ effect() }

// effects collects the effects of the current event.
type effects []Effect

func (all *effects) emit(e Effect) { *all = append(*all, e) }

type (
	// Start runs a delivery. Machine.Finished must follow.
	Start struct{ items.Job }
	// Lock takes an item's lock at a shared location. Machine.Locked must follow.
	Lock struct{ items.Candidate }
	// StoreRequest writes a request to the shared store. Requests.RequestStored must follow.
	StoreRequest struct{ items.Candidate }
	// ResumeRepeated resumes a suspended message that its sender has repeated. Enqueuer.Enqueue must follow.
	ResumeRepeated struct{ items.Job }
	// RepeatRefusal gives a repeated request its negative reply, without starting a delivery.
	RepeatRefusal struct{ items.Job }
	// CheckRepeat refuses a request that only looks like a repeat, or records a notice if that is unclear.
	// Requests.Checked must follow, unless it was refused, the notice has failed or the handler has changed.
	CheckRepeat struct {
		items.Job
		MessageID string
	}
	// RecordConflict adds a request whose key belongs to another message to the history.
	RecordConflict struct{ Key, MessageID string }
	// SenderLeft ends the waits of a request's delivery.
	SenderLeft struct{ Key string }
	// Reclaim tells a delivery that its broker has taken back a message without an ID.
	Reclaim struct{ Key string }
	// Inherit makes this node the lock holder of an idle item's fate at a shared location.
	Inherit struct{ Key string }
	// EndRecall commits the result of a failed recall. Recalls.RecallEnded must follow.
	EndRecall struct {
		Key     string
		Changes []*pb.FateChange
	}
	// MarkOvertaken commits the mark of a version that a newer one has passed. Machine.Marked must follow.
	MarkOvertaken struct{ Change *pb.FateChange }
	// Send sends a message to the handler.
	Send struct{ Message *adapterpb.ToAdapter }
	// Proceed gives its turn to a delivery that has started before it.
	Proceed struct{ Key string }
	// Resume ends a ticket's wait.
	Resume struct{ *items.Ticket }
	// WakeAt asks for a call of Queues.Wake, and replaces the previous request.
	WakeAt struct{ time.Time }
	// CountActive adjusts the number of deliveries that are not idle.
	CountActive struct{ By int }
	// Park ends the waits of one delivery.
	Park struct{ Key string }
	// Missing tells a delivery that a complete listing lacks its item.
	Missing struct{ Key string }
	// Surveyed has a complete listing of a location that is held after a restore.
	Surveyed struct{ Items []SourceItem }
	// Recall asks for a call of Recalls.DueRecalls.
	Recall struct{}
	// Reschedule asks for a call of Machine.Schedule.
	Reschedule struct{}
	// Drain ends the waits of the deliveries.
	Drain struct{ ExceptResponses bool }
	// Drained follows Drain, once, when nothing is in flight.
	Drained struct{}
)

func (Start) effect()          {}
func (Lock) effect()           {}
func (StoreRequest) effect()   {}
func (ResumeRepeated) effect() {}
func (RepeatRefusal) effect()  {}
func (CheckRepeat) effect()    {}
func (RecordConflict) effect() {}
func (SenderLeft) effect()     {}
func (Reclaim) effect()        {}
func (Inherit) effect()        {}
func (EndRecall) effect()      {}
func (MarkOvertaken) effect()  {}
func (Send) effect()           {}
func (Proceed) effect()        {}
func (Resume) effect()         {}
func (WakeAt) effect()         {}
func (CountActive) effect()    {}
func (Park) effect()           {}
func (Missing) effect()        {}
func (Surveyed) effect()       {}
func (Recall) effect()         {}
func (Reschedule) effect()     {}
func (Drain) effect()          {}
func (Drained) effect()        {}
