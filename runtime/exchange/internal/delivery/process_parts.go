package delivery

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/contract/settling"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// An item that steps have split stays at its source until every part is finished. Each part is a
// delivery of its own from routing on, with its own message ID and fate. A part that cannot be
// delivered is suspended, and so is its item once the other parts are finished. Operators resume
// or discard the item.

const (
	// At most PartWindow parts of one item are in flight, with at most windowBytes in memory.
	PartWindow  = 256
	windowBytes = 8 << 20
	// maxFailedParts is the number of suspended parts at which no further ones are started, because
	// each takes space in the item's fate.
	maxFailedParts = 1000
	// The result of a part can be split again. All those fates must still fit in one ledger entry.
	innerWindow      = 4
	maxInnerFailures = 4
	// listedFailures is the number of parts that an item's suspension describes.
	listedFailures = 3
	// flushEvery limits the finished parts that wait for a commit.
	flushEvery = 1024
)

// partSet holds the parts of an item that steps have split or dropped.
type partSet struct {
	digest   []byte
	count    int
	outcomes iter.Seq2[pipeline.Outcome, error]
	// dropped is the reason why there are no parts. It is empty for a response that is only a reply.
	dropped string
}

// noParts returns the result for an item of which nothing is sent.
func noParts(reason string) *partSet {
	return &partSet{digest: []byte{0}, dropped: reason, outcomes: func(func(pipeline.Outcome, error) bool) {}}
}

func (s *partSet) state(next uint32, serial uint64) *pb.Parts {
	return &pb.Parts{Digest: s.digest, Count: uint32(s.count), Next: next, Serial: serial}
}

// sendParts delivers the unfinished parts of an item. If it returns nil, the item is delivered or
// suspended.
func (d *Delivery) sendParts(ctx context.Context) error {
	if d.job.BeforeTurn {
		return errBehind
	}
	if err := d.sends.awaitLane(ctx); err != nil {
		return err
	}
	if err := d.beginParts(ctx); err != nil {
		return err
	}
	d.recorder.reportArrival(&d.fate, d.m)
	committed := d.fate.current().GetParts()
	s := &partSender{
		cfg: d.cfg, item: &d.recorder, halt: d.halt, lane: d.job.Lane, originals: d.job.Originals,
		log: newPartLog(&d.fate, d.steps.parts, d.steps.id, committed), next: committed.GetNext(),
		open: openParts(committed), window: partsInFlight{activity: d.activity, finished: make(chan int64, PartWindow)}, ports: d.fate.current().GetPending(),
		catchingUp: committed.GetCatchingUp() && d.cfg.Router.HasRoutes(), settling: d.sends.settling,
	}
	s.maxInFlight, s.maxFailed = d.partLimits()
	if len(s.ports) == 0 {
		s.ports = d.choice.chosen
	}
	err := s.run(ctx)
	d.recorder.recordTally(&s.tally, committed, d.fate.current().GetParts())
	switch operator := (*suspension)(nil); {
	case d.fate.isDelivered():
		d.recorder.countCompleted()
		return nil
	case err != nil:
		d.fate.markInDoubt()
		return err
	case errors.As(d.halt.err(), &operator):
		return d.suspend(ctx, items.Suspension(operator.why()))
	case d.halt.err() != nil:
		d.fate.markInDoubt()
		return d.halt.err()
	}
	reason := failedPartsReason(d.fate.current().GetParts())
	if d.fate.parent == nil && !items.HasOpenChain(d.fate.current()) {
		reason += "; to correct their content, use `fairlead message replace`"
	}
	return d.suspend(ctx, items.Suspension(because(reasons.PartsFailed, reason)))
}

// partLimits returns how many parts may be in flight, and how many may fail before no further one starts.
func (d *Delivery) partLimits() (inFlight, failed int) {
	inFlight, failed = PartWindow, maxFailedParts
	if d.fate.isInsidePart() {
		inFlight, failed = innerWindow, maxInnerFailures
	}
	if d.cfg.Ordered || d.cfg.OrdersParts {
		inFlight = 1
	}
	if d.cfg.Ordered && d.cfg.Hold {
		failed = 1
	}
	return inFlight, failed
}

func (f *itemFate) isInsidePart() bool {
	for ; f != nil; f = f.parent {
		if _, isPart := f.slot.(*partEntry); isPart {
			return true
		}
	}
	return false
}

// beginParts commits how the item is split, unless the ledger has that already.
func (d *Delivery) beginParts(ctx context.Context) error {
	before := d.fate.current().GetParts()
	if bytes.Equal(before.GetDigest(), d.steps.parts.digest) {
		return nil
	}
	parts, err := d.predecessors.carryOverParts(d.m, d.steps.parts)
	if err != nil {
		return d.suspendOn(ctx, err)
	}
	d.steps.parts = parts
	if err := d.checkReplacement(ctx); err != nil {
		return err
	}
	var changes []*pb.FateChange
	if parts.count > 0 {
		changes = d.missingChanges() // even at least once, a failover should not repeat a whole file
	} else if d.fate.current() == nil {
		changes = append(changes, d.intent(nil, nil))
	}
	state := parts.state(0, before.GetSerial()+1)
	state.Path = d.path()
	if parts.dropped != "" {
		d.recorder.queueDecision(nil, &tracking.Decision{End: apitypes.OutcomeFilteredOut})
	}
	err = d.fate.commit(ctx, append(changes, partsChange(state, nil, d.steps.id))...)
	if err != nil {
		return d.intentFailed(err)
	}
	if parts.dropped != "" {
		d.recorder.recordDecision(Event{Kind: "dropped", Text: parts.dropped}, tracking.Decision{End: apitypes.OutcomeFilteredOut})
	} else if parts.count > 0 {
		text := fmt.Sprintf("into %d parts; the first is message %s", parts.count, pipeline.PartID(d.recorder.id, 0))
		d.recorder.recordDecision(Event{Kind: "split", Text: text}, tracking.Decision{Parts: parts.count})
	}
	return nil
}

// partSender makes one pass over the parts of an item.
type partSender struct {
	cfg  *Config
	item *recorder
	halt *halt
	log  *partLog
	lane string
	// originals are those of the whole item.
	originals []*pb.Fate
	// next and open are the committed state from before this pass.
	next uint32
	open map[uint32]*pb.Fate
	// ports replaces routing if the item itself has ports, such as one that an operator has chosen.
	ports []string
	// catchingUp means that each of those ports gets only the parts that are routed there.
	catchingUp bool
	settling   settling.Response

	maxInFlight, maxFailed int
	window                 partsInFlight
	tally                  partTally

	mu     sync.Mutex
	failed int   // suspended parts
	err    error // the first error that has left a part in flight
}

// run returns nil if every part that it started is finished or suspended.
func (s *partSender) run(ctx context.Context) error {
	err := s.startAll(ctx)
	s.window.makeRoom(windowBytes)
	return cmp.Or(s.log.flush(ctx), err, s.err)
}

func (s *partSender) startAll(ctx context.Context) error {
	for o, err := range s.log.parts.outcomes {
		if err != nil {
			return err
		}
		index := uint32(o.Index)
		fate, isOpen := s.open[index]
		if index < s.next && !isOpen {
			continue
		}
		size := len(o.Message.GetParts()[0].GetInline())
		weight := int64(min(max(size, windowBytes/s.maxInFlight), windowBytes))
		s.window.makeRoom(weight)
		if ctx.Err() != nil || s.mustStop() {
			return ctx.Err()
		}
		if index >= s.next {
			s.log.start(index)
		}
		s.tally.addEarlierPorts(fate)
		s.window.begin(weight)
		s.cfg.Go(func() {
			defer s.window.end(weight)
			s.deliver(ctx, s.newPart(o, index, fate), o)
		})
		if index%flushEvery == flushEvery-1 { // parts that are dropped commit nothing themselves
			if err := s.log.flush(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *partSender) mustStop() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err != nil || s.halt.err() != nil {
		return true
	}
	return s.failed >= s.maxFailed
}

// newPart returns the delivery of a part.
func (s *partSender) newPart(o pipeline.Outcome, index uint32, fate *pb.Fate) *Delivery {
	item := &adapterpb.Item{Key: fmt.Sprintf("%s#%d", s.item.key(), index+1), Context: o.Message.GetContext()}
	d := newDelivery(s.cfg, items.Job{Candidate: items.Candidate{Item: item}, Fate: fate, InDoubt: fate != nil, Backlog: s.maxInFlight > 1}, s.halt, s.window.activity)
	d.recorder.descendFrom(s.item, o.Message.GetId())
	d.recorder.partOf = s.item.id
	d.recorder.tally = &s.tally
	d.recorder.rows.source.parts = s.log.parts.count
	d.recorder.describeRows(o.Message, fate)
	d.sends.settling = s.settling
	d.sends.originals = items.OriginalsOfPart(s.originals, index)
	entry := &partEntry{log: s.log, index: index}
	d.fate.parent = s.log.item
	d.fate.slot = entry
	d.origin = &part{recorder: &d.recorder, fate: &d.fate, entry: entry, m: o.Message}
	d.m = o.Message
	d.responses.lane = s.lane
	d.choice.chosen = s.ports
	d.steps.m = o.Message
	d.steps.output = outputOf(o.Message)
	return d
}

// deliver sends a part. It settles one that is delivered or dropped, and counts any other.
func (s *partSender) deliver(ctx context.Context, d *Delivery, o pipeline.Outcome) {
	needsPorts := d.fate.current() == nil && o.Failure == nil
	if s.catchingUp && needsPorts {
		routed, _ := s.cfg.Router.portsOf(o.Message) // as in portsOfParts
		d.choice.chosen = slices.DeleteFunc(slices.Clone(s.ports), func(port string) bool { return !slices.Contains(routed, port) })
		if len(d.choice.chosen) == 0 {
			s.log.finish(uint32(o.Index), nil, nil)
			return
		}
	}
	err := d.sendPart(ctx, o)
	suspended := d.fate.current().GetState() == pb.Fate_SUSPENDED
	if err == nil && !suspended {
		err = d.sends.releaseAll(ctx)
		if err == nil {
			err = d.origin.Settle(ctx)
		}
	}
	d.responses.free()
	d.fate.flushRows(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	if suspended {
		s.failed++
		if items.AwaitsAny(d.fate.current(), s.cfg.HoldFor) {
			s.maxFailed = s.failed
		}
	} else {
		s.err = cmp.Or(s.err, err)
	}
}

// sendPart is transfer for a part. If it returns nil, the part is delivered, dropped or suspended.
func (d *Delivery) sendPart(ctx context.Context, o pipeline.Outcome) error {
	fate := d.fate.current()
	if fate.GetState() == pb.Fate_SUSPENDED {
		return nil
	}
	if fate == nil || fate.GetCorrection() != nil { // a corrected part starts with the ports that had its original
		d.recorder.traceReceive(fate, d.m)
		d.recorder.recordReceived(d.m, fmt.Sprintf("part %d of message %s", o.Index+1, d.recorder.partOf))
	}
	switch {
	case d.fate.isDelivered():
	case o.Dropped != "":
		d.recorder.queueDecision(nil, &tracking.Decision{End: apitypes.OutcomeFilteredOut})
		d.recorder.recordDecision(Event{Kind: "dropped", Text: o.Dropped}, tracking.Decision{End: apitypes.OutcomeFilteredOut})
	default:
		if o.Failure != nil && pendingFailure(fate) == nil {
			if err := d.fail(ctx, o.Failure); err != nil {
				return err
			}
		}
		return d.send(ctx, d.m)
	}
	return nil
}

// failedPartsReason explains why an item is suspended although its other parts are finished.
func failedPartsReason(parts *pb.Parts) string {
	var failures []string
	for _, p := range parts.GetOpen() {
		if p.GetFate().GetState() == pb.Fate_SUSPENDED {
			failures = append(failures, fmt.Sprintf("part %d: %s", p.GetIndex()+1, p.GetFate().GetReason()))
		}
	}
	text := fmt.Sprintf("%d of %d parts failed, and %d are finished", len(failures), parts.GetCount(), parts.Finished())
	if waiting := int(parts.GetCount()) - parts.Finished() - len(failures); waiting > 0 {
		text += fmt.Sprintf(" (%d were not tried)", waiting)
	}
	if more := len(failures) - listedFailures; more > 0 {
		failures = append(failures[:listedFailures], fmt.Sprintf("%d more", more))
	}
	return text + ": " + strings.Join(failures, "; ") + "; resume the message to retry the unfinished parts, or discard it to give them up"
}

// partsInFlight limits the parts of one item that run at a time. Only end is safe for concurrent use.
type partsInFlight struct {
	activity *activity
	weight   int64
	finished chan int64 // the weights of parts that have ended; capacity PartWindow
}

func (w *partsInFlight) begin(weight int64) {
	w.weight += weight
	w.activity.add(1)
}

// end leaves the part counted as working until makeRoom has seen it. Otherwise the item would seem idle
// while its next part could start.
func (w *partsInFlight) end(weight int64) { w.finished <- weight }

// makeRoom waits until a part of the given weight fits. The parts end when their context does.
func (w *partsInFlight) makeRoom(weight int64) {
	for w.weight+weight > windowBytes {
		w.activity.add(-1)
		w.weight -= <-w.finished
	}
}

// path returns the hash by which a replacement of the item is recognized, or 0 if there can be none.
func (d *Delivery) path() uint64 {
	if !d.origin.Retains() {
		return 0
	}
	return items.PathHash(d.recorder.item.GetContext())
}

// partlyDelivered returns the replica's fate of another, partly delivered file with an item's path, or nil.
func (s *Fates) partlyDelivered(itemKey string, path uint64) *pb.Fate {
	if s.Suspended != nil && s.Suspended(s.Record) == 0 {
		return nil
	}
	for key, f := range s.All(s.Record) {
		if f.GetSuspensions() == 0 || key == itemKey {
			continue
		}
		p, open := f.PartsWithoutOpen()
		if p.GetPath() != path {
			continue
		}
		unfinished := open > 0 || p.GetNext() < p.GetCount()
		if unfinished && items.IsPartlySent(f) {
			return f
		}
	}
	return nil
}

// checkReplacement suspends a new file that replaces a partly delivered one. Its parts have new IDs,
// so no destination could recognize those that it already has. Once an operator has resumed the
// file, the possible duplicates are reported instead.
func (d *Delivery) checkReplacement(ctx context.Context) error {
	path := d.path()
	if path == 0 || d.steps.parts.count == 0 {
		return nil
	}
	was := d.cfg.Source.PartlyDelivered(d.recorder.key(), path)
	if was == nil && d.cfg.Shared { // another node may have suspended it
		was = d.cfg.Fates.partlyDelivered(d.recorder.key(), path)
	}
	if was == nil {
		return nil
	}
	parts := was.GetParts()
	text := reasons.EditedPrefix + fmt.Sprintf("%s, of which %d of %d parts are finished", was.GetMessageId(), parts.Finished(), parts.GetCount())
	if fate := d.fate.current(); fate == nil || items.IsOnlySaved(fate) {
		return d.suspendFor(ctx, because(reasons.Edited, text+"; resume this message to send all of its parts, including any that were already delivered, "+
			"or submit only the missing parts under another file name and discard this message; in both cases, discard the earlier message if it is still suspended"))
	}
	ports := d.fate.current().GetPending()
	if len(ports) == 0 {
		var err error
		ports, err = d.cfg.Router.portsOfParts(d.steps.parts)
		if err != nil {
			return err
		}
	}
	for _, port := range ports {
		if err := d.fate.report(ctx, "possible-duplicate", port, text+"; sending all parts because an operator resumed it"); err != nil {
			return err
		}
	}
	return nil
}
