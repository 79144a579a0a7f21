package delivery

import (
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/internal/outcome"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Each arrival has an [apitypes.DeliveryReceipt], and each decision about a message a [tracking.Decision].
// The history has both, and rows.go commits them. Elsewhere in this package, a receipt is a staged file's ID.

// recordArrival adds the proof of a send that has arrived to the history.
func (s *portSend) recordArrival() {
	if !s.recorder.hasHistory() {
		return
	}
	if s.last.Superseded {
		s.fate.queueOutcome(s.port, apitypes.OutcomeReplaced, "")
		s.recorder.recordDecision(
			Event{Kind: tracking.Dropped, Port: s.port, Text: "a newer message was already written as " + s.last.Replaced},
			tracking.Decision{Ports: map[string]string{s.port: apitypes.OutcomeReplaced}, Finished: []string{s.port}},
		)
		return
	}
	proof := &apitypes.DeliveryReceipt{
		Deployment: s.deployment, Address: s.last.Address, Answer: s.last.Answer,
		Parts: checksums(s.output.asRecorded(s.m)), Evidence: apitypes.EvidenceAnswered,
	}
	event := Event{Kind: tracking.Sent, Port: s.port, Written: s.last.Written, Facts: tracking.Facts{Receipt: proof}}
	if s.attempts != nil {
		event.Attempt = s.attempts.Counted() + 1
	}
	switch {
	case s.last.Inferred:
		proof.Evidence = apitypes.EvidenceInferred
	case s.foundEarlier:
		proof.Evidence = apitypes.EvidenceProbed
	}
	proof.Repeat = s.repeated
	event.Confirms = s.foundEarlier || s.doubt.open && !s.repeated
	if s.foundEarlier && s.last.Written == "" {
		event.Text = "an earlier attempt arrived"
	}
	if r := s.last.Response; r != nil && r.GetLost() == "" {
		proof.Response = new(checksumOf(s.contentOf(r).GetParts()[0]))
	}
	s.recordSent(event)
	if s.fate.current().FailureAt(s.port) == nil {
		s.recorder.tally.add(s.port, apitypes.OutcomeDelivered)
		s.recorder.tally.addBatch(s.port, s.last.Written)
	}
}

// recordAnswered is recordArrival for a call whose stored response proves that an earlier delivery made it.
func (s *portSend) recordAnswered() {
	proof := &apitypes.DeliveryReceipt{Deployment: s.deployment, Evidence: apitypes.EvidenceProbed}
	if output := s.output.recorded; output != nil {
		proof.Parts = []apitypes.Checksum{{Size: output.GetSize(), SHA256: hex.EncodeToString(output.GetSha256())}}
	} else if s.stream == nil {
		proof.Parts = checksums(s.m)
	}
	facts := tracking.Facts{Receipt: proof, Confirms: true}
	s.recordSent(Event{Kind: tracking.Sent, Port: s.port, Text: "an earlier attempt arrived and was answered", Facts: facts})
	s.recorder.tally.add(s.port, apitypes.OutcomeDelivered)
}

// contentOf returns a response as content, which the caller may modify. It hashes each response only once.
func (s *portSend) contentOf(r *adapterpb.Response) *adapterpb.Content {
	if s.hashed.response != r || s.hashed.body == nil {
		s.hashed.response = r
		s.hashed.body = contentOfResponse(r).GetParts()[0]
	}
	return &adapterpb.Content{Context: r.GetContext(), Parts: []*adapterpb.Part{s.hashed.body}}
}

func checksums(m *Message) (all []apitypes.Checksum) {
	for _, p := range m.GetParts()[:min(len(m.GetParts()), tracking.MaxChecksums)] {
		all = append(all, checksumOf(p))
	}
	return all
}

func checksumOf(p *adapterpb.Part) apitypes.Checksum {
	return apitypes.Checksum{Size: p.GetSize(), SHA256: hex.EncodeToString(p.GetSha256())}
}

// recordReceived starts the history of a message whose content has been read.
func (rec *recorder) recordReceived(m *Message, text string) {
	if rec.hasHistory() {
		facts := tracking.Facts{Parts: checksums(m), VersionOf: rec.versionOf.String()}
		rec.addEvent(Event{Kind: tracking.Received, Size: ports.SizeOf(m), Context: m.GetContext(), Text: text, Facts: facts})
	}
}

// RecordAcknowledged adds the receipt that a message's sender was given to the history.
func (o *Observers) RecordAcknowledged(a *adapterpb.Acknowledged) {
	if rec := (&recorder{to: o, id: a.GetMessageId()}); rec.hasHistory() {
		rec.emit(Event{At: time.Now(), Message: rec.id, Location: o.Location, Kind: apitypes.StepAcknowledged, Text: a.GetReceipt()})
	}
}

// recordDecision adds an event with a decision to the history, and counts it for the item of a part.
func (rec *recorder) recordDecision(e Event, d tracking.Decision) {
	e.Decision = &d
	rec.addEvent(e)
	for port, outcome := range d.Ports {
		rec.tally.add(port, outcome)
	}
	if len(d.FailedTo) > 0 {
		rec.tally.addFailure()
	}
}

// recordPortOutcome records that a port is done with the message without sending it.
func (rec *recorder) recordPortOutcome(kind, port, outcome, text string) {
	rec.recordDecision(Event{Kind: kind, Port: port, Text: text}, tracking.Decision{Ports: map[string]string{port: outcome}})
}

// recordRedirect records the ports whose place an operator has given to another. The fate forgets whether
// they may have the message once that port has it.
func (rec *recorder) recordRedirect(fate *pb.Fate) {
	if left := outcome.Redirected(fate); len(left) > 0 && len(fate.GetPending()) > 0 {
		to := fate.GetPending()[0]
		e := Event{Kind: tracking.Routed, Port: to, Text: "redirected to " + to + " by an operator"}
		rec.recordDecision(e, *outcome.Leaving(fate, left, apitypes.OutcomeReplaced))
	}
}

// recordRemovedPorts records the result of outcome.Removed.
func (rec *recorder) recordRemovedPorts(removed *tracking.Decision) {
	for _, port := range slices.Sorted(maps.Keys(removed.Ports)) {
		e := Event{Kind: tracking.Dropped, Port: port, Text: "the port is no longer deployed"}
		rec.recordDecision(e, tracking.Decision{Ports: map[string]string{port: removed.Ports[port]}, Incomplete: removed.Incomplete})
	}
}

// recordEnd records the end of a message whose fate is delivered or discarded.
func (f *itemFate) recordEnd(kind, text string) {
	if f.recorder.hasHistory() {
		f.recordEndAs(kind, text, f.current(), outcome.OfFate(f.current()))
	}
}

// recordAbandoned records the end of a message whose fate was forgotten.
func (f *itemFate) recordAbandoned(kind, text string, was *pb.Fate, end string) {
	f.recordEndAs(kind, text, was, outcome.Ending(was, end))
}

func (f *itemFate) recordEndAs(kind, text string, fate *pb.Fate, d *tracking.Decision) {
	rec := f.recorder
	if !rec.hasHistory() {
		return
	}
	for _, e := range EndEvents(rec.event(Event{Kind: kind, Text: text}), fate, d) {
		rec.emit(e)
	}
}

// EndEvents returns e with the end of its message, and an event for each part or result that ends with it.
// d may be nil.
func EndEvents(e Event, fate *pb.Fate, d *tracking.Decision) []Event {
	if d == nil {
		d = &tracking.Decision{}
	}
	e.Decision = d
	events := []Event{e}
	if d.Incomplete {
		outcome.Nested(fate, e.Message, d.End, func(id string, d *tracking.Decision) {
			text := "together with message " + e.Message
			events = append(events, Event{At: e.At, Message: id, Location: e.Location, Kind: tracking.Finished, Text: text, Facts: tracking.Facts{Decision: d}})
		})
	}
	return events
}

// deploymentOf returns the deployment that has configured every send of a message, or 0 if the port may
// have changed since its intent.
func deploymentOf(policy *ports.Policy, fate *pb.Fate) uint64 {
	if policy.DeployedAt.IsZero() || !policy.DeployedAt.Before(time.UnixMilli(fate.GetIntendedAtMs())) {
		return 0
	}
	return policy.Deployment
}

// partTally collects the outcomes of an item's parts during one pass. A nil tally ignores them. Safe for
// concurrent use.
type partTally struct {
	mu       sync.Mutex
	decision tracking.Decision
}

func (t *partTally) add(port, result string) {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.decision.Ports == nil {
		t.decision.Ports = map[string]string{}
	}
	t.decision.Ports[port] = outcome.Combine(t.decision.Ports[port], result)
}

// maxTalliedBatches is more than a step can store, so an item with further batches has an unknown outcome.
const maxTalliedBatches = 500

// addBatch notes the batch that a part has joined, if its written name is one.
func (t *partTally) addBatch(port, written string) {
	if t == nil {
		return
	}
	batch := batchconfig.Joined(written)
	t.mu.Lock()
	defer t.mu.Unlock()
	known := t.decision.Batches[port]
	if batch == "" || slices.Contains(known, batch) || len(known) == maxTalliedBatches {
		return
	}
	if t.decision.Batches == nil {
		t.decision.Batches = map[string][]string{}
	}
	t.decision.Batches[port] = append(known, batch)
}

// addFailure notes that a part goes to a failed_to port.
func (t *partTally) addFailure() {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.decision.Incomplete = true
}

// addEarlierPorts notes the ports that were done with a part before this pass. A crash may have lost the
// tally of their outcomes, and an item without ports would count as filtered out.
func (t *partTally) addEarlierPorts(part *pb.Fate) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, port := range part.GetDelivered() {
		switch {
		case part.FailureAt(port) != nil:
			t.decision.Incomplete = true
		case !slices.Contains(t.decision.Finished, port):
			t.decision.Finished = append(t.decision.Finished, port)
		}
	}
}

// recordTally adds a finished pass to the item's history. before and after are its committed states.
func (rec *recorder) recordTally(t *partTally, before, after *pb.Parts) {
	d := t.decision
	// A port that is both finished and has an outcome would ignore the outcomes of later passes.
	d.Finished = slices.DeleteFunc(d.Finished, func(port string) bool { return d.Ports[port] != "" })
	d.Parts = int(after.GetCount())
	d.Counted = after.Finished()
	if before.GetSerial() > 1 { // a correction's first pass also accounts for the parts that it skips
		d.Counted = max(d.Counted-before.Finished(), 0)
	}
	d.Untried = d.Parts - int(after.GetNext())
	if d.Counted > 0 || d.Ports != nil || d.Untried > 0 {
		rec.recordDecision(Event{Kind: tracking.Finished, Text: fmt.Sprintf("%d of %d parts", after.Finished(), d.Parts)}, d)
	}
}
