package delivery

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/internal/outcome"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Event is an entry in a message's history.
type Event struct {
	At                           time.Time
	Message, Location, Key, Name string
	// Kind is one of received, taken-again, counted, processed, split, routed (once per port), asked (a probe), sent,
	// responded, replied, acknowledged, discarded (a refused request), dropped, failed, suspended, resumed, finished or settled. The kinds possible-duplicate, delivery-inferred and
	// file-replaced are recorded even for locations that keep no history.
	Kind    string
	Port    string
	Attempt int
	Size    int64
	// Text is an error, or the reason for a suspension or for using a backup port.
	Text string
	// Written is the name at the destination. It is set only for sent events.
	Written string
	// Context is set only for received and processed events, and must not be modified.
	Context map[string]string
	tracking.Facts
}

// journal identifies a message, and tells the observers what happens to it.
type journal struct {
	to *Observers
	id string // the message's ID, the same at every attempt
	// item is the message's own item, and sourceItem the one that its source knows. They differ for a
	// part, whose item has the message ID partOf.
	item, sourceItem *adapterpb.Item
	partOf           string
	// sourceID is the message ID of sourceItem, for a part or a result.
	sourceID string
	// versionOf is the record of a whole item, or 0.
	versionOf items.RecordID
	// stableID means that the item determines the ID.
	stableID bool
	// pickedUp is when the message's latency starts.
	pickedUp time.Time
	// For an item that had no fate: its arrival has not been reported yet, or not been counted.
	fresh, uncounted bool
	// While postponing is set, the message may still be dropped and get another ID, so its events wait.
	postponing bool
	postponed  []Event
	// tally is set for a part.
	tally *partTally
	rows  rowQueue

	mu       sync.Mutex
	attempts []*pb.Attempt // recent failed attempts, oldest first
	archived [][]byte      // the checksums of the parts that archiveContent has stored
}

func (j *journal) key() string       { return j.item.GetKey() }
func (j *journal) log() *slog.Logger { return j.to.Log.With("item", j.name(), "message", j.id) }
func (j *journal) countFailed()      { j.to.Traffic.LocationFailed(j.to.Record) }

// name returns the name by which users know the message. A result without a file name has that of its item.
func (j *journal) name() string {
	isResult := j.sourceID != "" && j.partOf == ""
	if isResult && j.item.GetContext()[itemcontext.Filename] == "" {
		return items.Name(j.sourceItem)
	}
	return items.Name(j.item)
}

// itemID returns the message ID by which the ledger and operators know the item.
func (j *journal) itemID() string { return cmp.Or(j.sourceID, j.id) }

// descendFrom makes the message a part or a result of another.
func (j *journal) descendFrom(parent *journal, id string) {
	j.id = id
	j.sourceID = parent.itemID()
	j.sourceItem = parent.sourceItem
	j.pickedUp = parent.pickedUp
	j.fresh = false
	j.uncounted = false
}

// identify gives the message an ID, unless it has one.
func (j *journal) identify() {
	switch {
	case j.id != "":
	case j.stableID:
		j.id = items.ArrivalID(j.to.Record, j.item)
	default:
		j.id = j.to.NewID()
	}
}

// noteUndelivered shows in the status why the item is still at its source.
func (j *journal) noteUndelivered(why reasons.Reason) { j.to.Status.NoteUndelivered(j.sourceItem, why) }

// hasHistory reports whether events are recorded for this message.
func (j *journal) hasHistory() bool {
	return j.to.AddHistory != nil && j.id != "" && !j.to.Quiet
}

// addEvent adds an event to the message's history.
func (j *journal) addEvent(h Event) {
	if j.hasHistory() {
		j.emit(j.event(h))
	}
}

func (j *journal) emit(e Event) {
	if j.postponing {
		j.postponed = append(j.postponed, e)
	} else {
		j.to.AddHistory(e)
	}
}

// catchUp records the postponed events.
func (j *journal) catchUp() {
	if !j.postponing {
		return
	}
	for _, e := range j.postponed {
		j.to.AddHistory(e)
	}
	j.postponing = false
	j.postponed = nil
}

// event fills in an event's time and item fields.
func (j *journal) event(h Event) Event {
	h.At = time.Now()
	h.Message = j.id
	h.Location = j.to.Location
	h.Key = j.item.GetKey()
	h.Name = j.name()
	return h
}

// recordRouted takes the message's ports, and those of them that a predecessor has delivered the item to.
func (j *journal) recordRouted(ports, carriedOver []string) {
	for _, port := range ports {
		if slices.Contains(carriedOver, port) {
			j.recordPortOutcome(tracking.Routed, port, apitypes.OutcomeDelivered, outcome.CarriedOver)
		} else {
			j.addEvent(Event{Kind: tracking.Routed, Port: port})
		}
	}
}

// recordProcessed records the properties that steps have set. port is empty for the location's steps.
func (j *journal) recordProcessed(port string, before, after *Message) {
	if !j.hasHistory() {
		return
	}
	set := map[string]string{}
	for name, value := range after.GetContext() {
		if was, ok := before.GetContext()[name]; !ok || was != value {
			set[name] = value
		}
	}
	if len(set) == 0 {
		return
	}
	if mask := echoMask(after.GetContext(), j.to.HideCredentials); mask != nil { // a step may have copied a credential
		for name, value := range set {
			set[name] = mask.Replace(value)
		}
	}
	j.addEvent(Event{Kind: "processed", Port: port, Context: set})
}

// maxDroppedEvents limits the events about dropped parts in one read or send.
const maxDroppedEvents = 20

// recordDropped records the parts and properties that an adapter did not forward. port is empty if
// the source dropped them.
func (j *journal) recordDropped(port string, all []*adapterpb.Dropped) {
	record := func(text string) { // the empty decision tells this from a filter
		j.recordDecision(Event{Kind: "dropped", Port: port, Text: text}, tracking.Decision{})
	}
	for _, d := range all[:min(len(all), maxDroppedEvents)] {
		record(d.GetName() + ": " + d.GetReason())
	}
	if more := len(all) - maxDroppedEvents; more > 0 {
		record(fmt.Sprintf("%d more parts or properties", more))
	}
}

// archiveContent stores a copy of the content for operators. Delivery continues even if that fails.
func (j *journal) archiveContent(ctx context.Context, m *Message) {
	if m == nil || j.to.Archive == nil {
		return
	}
	if err := j.to.Archive(ctx, m); err == nil {
		j.noteArchived(m)
	} else if ctx.Err() == nil {
		j.log().Warn("cannot archive message content", "error", err)
	}
}

// noteAttempt logs a failed attempt, and adds it to the history and to the status.
func (j *journal) noteAttempt(port string, failed int, err error, wait time.Duration) {
	j.log().Warn("send failed", "port", port, "error", err, "again_in", wait, "retries", failed)
	j.to.Traffic.PortFailed(port)
	j.addEvent(Event{Kind: "failed", Port: port, Attempt: failed + 1, Text: err.Error()})
	j.noteUndelivered(reasons.Reason{Code: reasons.SendFailed, Subject: port, Text: "port " + port + " did not accept the message: " + err.Error()})
	j.addAttempts(&pb.Attempt{AtMs: time.Now().UnixMilli(), Port: port, Error: err.Error()})
}

func (j *journal) addAttempts(failed ...*pb.Attempt) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.attempts = append(j.attempts, failed...)
	if extra := len(j.attempts) - maxSuspendedAttempts; extra > 0 {
		j.attempts = j.attempts[extra:]
	}
}

func (j *journal) failedAttempts() []*pb.Attempt {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.Clone(j.attempts)
}

// recordCounts adds each step's counts to the history. port is empty for the location's steps.
func (j *journal) recordCounts(port string, result *pipeline.Result) {
	if !j.hasHistory() {
		return
	}
	for _, counts := range result.Steps {
		facts := tracking.Facts{Counts: (*apitypes.StepCounts)(&counts)}
		j.addEvent(Event{Kind: tracking.Counted, Port: port, Text: counts.String(), Facts: facts})
	}
}

// minReportedWait is the shortest wait at the source that is recorded in the history.
const minReportedWait = time.Minute

// recordRetake records in the history why an item is being picked up again.
func (j *journal) recordRetake(f *itemFate, shared bool) {
	fate := f.current()
	if fate == nil {
		return
	}
	why := "an earlier attempt did not finish"
	switch {
	case fate.GetSuspensions() == 0 && fate.GetCorrection() != nil:
		j.recordCorrection(fate.GetCorrection().GetReplaces())
		return
	case items.IsOnlySaved(fate):
		why = "it has waited for an earlier version"
	case fate.GetRecall():
		why = "the message was resumed"
	case !shared && fate.GetEpoch() != 0 && fate.GetEpoch() != f.store.Epoch:
		why = fmt.Sprintf("a previous owner started this delivery (epoch %d, now %d)", fate.GetEpoch(), f.store.Epoch)
	}
	if f.isInDoubt() && fate.HasUnconfirmedSend() {
		why += "; it may already have been sent, so each port is probed first"
	}
	j.addEvent(Event{Kind: "taken-again", Text: why})
}

// waited describes how long and why an item waited to be picked up. It returns "" for a short wait.
func (j *journal) waited() string {
	since, why := j.to.Status.WaitingSince(j.key())
	if since.IsZero() || time.Since(since) < minReportedWait {
		return ""
	}
	text := "waiting since " + since.UTC().Format(time.RFC3339)
	if why != "" {
		text += ": " + why
	}
	return text
}
