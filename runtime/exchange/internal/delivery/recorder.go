package delivery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/internal/manifest"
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

// recorder identifies a message, and tells the observers what happens to it.
type recorder struct {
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
	// found is the result of the latest run of the location's steps, even if they have failed.
	found manifest.Findings
	// tally is set for a part.
	tally *partTally
	rows  rowQueue

	mu       sync.Mutex
	attempts []*pb.Attempt // recent failed attempts, oldest first
	archived [][]byte      // the checksums of the parts that archiveContent has stored
}

func (rec *recorder) key() string { return rec.item.GetKey() }
func (rec *recorder) log() *slog.Logger {
	return rec.to.Log.With("item", rec.name(), "message", rec.id)
}
func (rec *recorder) countFailed() { rec.to.Traffic.MessageFailed(rec.to.Record) }

// name returns the name by which users know the message. A result without a file name has that of its item.
func (rec *recorder) name() string {
	isResult := rec.sourceID != "" && rec.partOf == ""
	if isResult && rec.item.GetContext()[itemcontext.Filename] == "" {
		return items.Name(rec.sourceItem)
	}
	return items.Name(rec.item)
}

// itemID returns the message ID by which the ledger and operators know the item.
func (rec *recorder) itemID() string { return cmp.Or(rec.sourceID, rec.id) }

// descendFrom makes the message a part or a result of another.
func (rec *recorder) descendFrom(parent *recorder, id string) {
	rec.id = id
	rec.sourceID = parent.itemID()
	rec.sourceItem = parent.sourceItem
	rec.pickedUp = parent.pickedUp
	rec.fresh = false
	rec.uncounted = false
}

// identify gives the message an ID, unless it has one.
func (rec *recorder) identify() {
	switch {
	case rec.id != "":
	case rec.stableID:
		rec.id = items.ArrivalID(rec.to.Record, rec.item)
	default:
		rec.id = rec.to.NewID()
	}
}

// noteUndelivered shows in the status why the item is still at its source.
func (rec *recorder) noteUndelivered(why reasons.Reason) {
	rec.to.Status.NoteUndelivered(rec.sourceItem, why)
}

// hasHistory reports whether events are recorded for this message.
func (rec *recorder) hasHistory() bool {
	return rec.to.AddHistory != nil && rec.id != "" && !rec.to.Quiet
}

// addEvent adds an event to the message's history.
func (rec *recorder) addEvent(h Event) {
	if rec.hasHistory() {
		rec.emit(rec.event(h))
	}
}

func (rec *recorder) emit(e Event) {
	if rec.postponing {
		rec.postponed = append(rec.postponed, e)
	} else {
		rec.to.AddHistory(e)
	}
}

// catchUp records the postponed events.
func (rec *recorder) catchUp() {
	if !rec.postponing {
		return
	}
	for _, e := range rec.postponed {
		rec.to.AddHistory(e)
	}
	rec.postponing = false
	rec.postponed = nil
}

// event fills in an event's time and item fields.
func (rec *recorder) event(h Event) Event {
	h.At = time.Now()
	h.Message = rec.id
	h.Location = rec.to.Location
	h.Key = rec.item.GetKey()
	h.Name = rec.name()
	return h
}

// recordRouted takes the message's ports, and those of them that a predecessor has delivered the item to.
func (rec *recorder) recordRouted(ports, carriedOver []string) {
	for _, port := range ports {
		if slices.Contains(carriedOver, port) {
			rec.recordPortOutcome(tracking.Routed, port, apitypes.OutcomeDelivered, outcome.CarriedOver)
		} else {
			rec.addEvent(Event{Kind: tracking.Routed, Port: port})
		}
	}
}

// recordProcessed records and returns the properties that steps have set. port is empty for the location's steps.
func (rec *recorder) recordProcessed(port string, before, after *Message) map[string]string {
	if !rec.hasHistory() {
		return nil
	}
	set := map[string]string{}
	for name, value := range after.GetContext() {
		if was, ok := before.GetContext()[name]; !ok || was != value {
			set[name] = value
		}
	}
	if len(set) == 0 {
		return nil
	}
	if mask := echoMask(after.GetContext(), rec.to.HideCredentials); mask != nil { // a step may have copied a credential
		for name, value := range set {
			set[name] = mask.Replace(value)
		}
	}
	rec.addEvent(Event{Kind: "processed", Port: port, Context: set})
	return set
}

// recordFailure is recordProcessed for the steps before the one that has failed. It does nothing for another error.
func (rec *recorder) recordFailure(port string, before *Message, err error) (found manifest.Findings) {
	failure, ok := errors.AsType[*pipeline.Failure](err)
	if !ok {
		return found
	}
	properties := maps.Clone(before.GetContext())
	maps.Copy(properties, failure.Properties)
	found.Properties = rec.recordProcessed(port, before, &Message{Context: properties})
	found.Examined = !failure.Unexamined
	return found
}

// maxDroppedEvents limits the events about dropped parts in one read or send.
const maxDroppedEvents = 20

// recordDropped records the parts and properties that an adapter did not forward. port is empty if
// the source dropped them.
func (rec *recorder) recordDropped(port string, all []*adapterpb.Dropped) {
	record := func(text string) { // the empty decision tells this from a filter
		rec.recordDecision(Event{Kind: "dropped", Port: port, Text: text}, tracking.Decision{})
	}
	for _, d := range all[:min(len(all), maxDroppedEvents)] {
		record(d.GetName() + ": " + d.GetReason())
	}
	if more := len(all) - maxDroppedEvents; more > 0 {
		record(fmt.Sprintf("%d more parts or properties", more))
	}
}

// archiveContent stores a copy of the content for operators. Delivery continues even if that fails.
func (rec *recorder) archiveContent(ctx context.Context, m *Message) {
	if m == nil || rec.to.Archive == nil || rec.hasArchivedAll(m) {
		return
	}
	found := rec.found
	found.Name = rec.name()
	found.Key = rec.key()
	if err := rec.to.Archive(ctx, m, found); err == nil {
		rec.noteArchived(m)
	} else if ctx.Err() == nil {
		rec.log().Warn("cannot archive message content", "error", err)
	}
}

// noteAttempt logs a failed attempt, and adds it to the history and to the status.
func (rec *recorder) noteAttempt(port string, failed int, err error, wait time.Duration) {
	rec.log().Warn("send failed", "port", port, "error", err, "again_in", wait, "retries", failed)
	rec.to.Traffic.PortFailed(port)
	rec.addEvent(Event{Kind: "failed", Port: port, Attempt: failed + 1, Text: err.Error()})
	rec.noteUndelivered(reasons.Reason{Code: reasons.SendFailed, Subject: port, Text: "port " + port + " did not accept the message: " + err.Error()})
	rec.addAttempts(&pb.Attempt{AtMs: time.Now().UnixMilli(), Port: port, Error: err.Error()})
}

func (rec *recorder) addAttempts(failed ...*pb.Attempt) {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	rec.attempts = append(rec.attempts, failed...)
	if extra := len(rec.attempts) - maxSuspendedAttempts; extra > 0 {
		rec.attempts = rec.attempts[extra:]
	}
}

func (rec *recorder) failedAttempts() []*pb.Attempt {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	return slices.Clone(rec.attempts)
}

// recordCounts adds each step's counts to the history. port is empty for the location's steps.
func (rec *recorder) recordCounts(port string, result *pipeline.Result) {
	if !rec.hasHistory() {
		return
	}
	for _, counts := range result.Steps {
		facts := tracking.Facts{Counts: (*apitypes.StepCounts)(&counts)}
		rec.addEvent(Event{Kind: tracking.Counted, Port: port, Text: counts.String(), Facts: facts})
	}
}

// minReportedWait is the shortest wait at the source that is recorded in the history.
const minReportedWait = time.Minute

// recordRetake records in the history why an item is being picked up again.
func (rec *recorder) recordRetake(f *itemFate, shared bool) {
	fate := f.current()
	if fate == nil {
		return
	}
	why := "an earlier attempt did not finish"
	switch {
	case fate.GetSuspensions() == 0 && fate.GetCorrection() != nil:
		rec.recordCorrection(fate.GetCorrection().GetReplaces())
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
	rec.addEvent(Event{Kind: "taken-again", Text: why})
}

// waited describes how long and why an item waited to be picked up. It returns "" for a short wait.
func (rec *recorder) waited() string {
	since, why := rec.to.Status.WaitingSince(rec.key())
	if since.IsZero() || time.Since(since) < minReportedWait {
		return ""
	}
	text := "waiting since " + since.UTC().Format(time.RFC3339)
	if why != "" {
		text += ": " + why
	}
	return text
}
