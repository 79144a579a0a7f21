package delivery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/internal/outcome"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// Limits on the data stored with a suspended item: the total size of its properties in
	// bytes, the size of one value, and the number of failed attempts.
	maxSuspendedContext  = 4 << 10
	maxSuspendedValue    = 512
	maxSuspendedAttempts = 10
)

// suspension is the error returned when a port gives up on a message. final means that the
// message must not go to the backup port either.
type suspension struct {
	// code defaults to reasons.SendFailed.
	code, port string
	reason     string
	final      bool
	// step is set if one of the port's steps has failed.
	step *pipeline.Failure
}

func (s *suspension) Error() string { return s.reason }

func (s *suspension) why() reasons.Reason {
	return reasons.Reason{Code: cmp.Or(s.code, reasons.SendFailed), Subject: s.port, Text: s.reason}
}

// because returns a reason without a subject.
func because(code, text string) reasons.Reason { return reasons.Reason{Code: code, Text: text} }

// suspendFor suspends an item that cannot be sent as it is. It never returns nil.
func (d *Delivery) suspendFor(ctx context.Context, why reasons.Reason) error {
	if err := d.sends.awaitLane(ctx); err != nil {
		return err
	}
	return cmp.Or(d.suspend(ctx, items.Suspension(why)), errEnded)
}

// suspendOn is suspendFor if err is a *suspension. It returns any other error unchanged.
func (d *Delivery) suspendOn(ctx context.Context, err error) error {
	if s, ok := errors.AsType[*suspension](err); ok {
		return d.suspendFor(ctx, s.why())
	}
	return err
}

// suspendUnsent suspends a message on which ports have given up. Resuming it starts at the
// primary ports again, unless the backup may have the message.
func (d *Delivery) suspendUnsent(ctx context.Context, why reasons.Reason) error {
	var sharing []string // further primaries of one backup, which no redirect can bring back
	for _, backup := range d.fate.current().GetPending() {
		if p := d.fate.current().ProgressAt(backup); !p.IsUnsent() || p.GetResult().GetFate() != nil {
			continue
		}
		routed, err := d.currentPorts(ctx)
		if err != nil {
			continue
		}
		if primaries := d.cfg.Ports.primariesOf(backup, d.fate.current(), routed); len(primaries) > 0 {
			if err := d.fate.commit(ctx, redirection(backup, primaries[0])); err != nil {
				return fmt.Errorf("suspend: %w", err)
			}
			sharing = append(sharing, primaries[1:]...)
		}
	}
	s := d.suspensionOf(ctx, why)
	if len(sharing) > 0 && len(s.Missing) == 0 {
		s.Missing = slices.Concat(d.fate.current().GetPending(), sharing)
		slices.Sort(s.Missing)
		s.Missing = slices.Compact(s.Missing)
	}
	return d.suspend(ctx, s)
}

// primariesOf returns the ports for which a pending backup port is standing in. It returns none if the
// backup needs the message anyway, because of a route or as a failed_to port.
func (p *Ports) primariesOf(backup string, fate *pb.Fate, routed []string) (primaries []string) {
	if slices.Contains(routed, backup) || fate.FailureAt(backup).GetFrom() != "" {
		return nil
	}
	for _, primary := range routed {
		if slices.Contains(fate.GetPending(), primary) || p.HasMessage(fate, primary) {
			continue
		}
		port := primary
		for hops := 0; port != "" && port != backup && hops <= len(p.All()); hops++ {
			port = p.Policy(port).Backup
		}
		if port == backup {
			primaries = append(primaries, primary)
		}
	}
	return primaries
}

// suspend sets the item aside for an operator to resume or discard. It returns nil once that is
// committed.
func (d *Delivery) suspend(ctx context.Context, s *pb.Suspend) error {
	return d.origin.Reject(ctx, rejection{Suspend: s, original: d.m, processed: d.steps.m, commit: func() error { return d.commitSuspension(ctx, s) }})
}

// SuspendIdle suspends an intended item that no delivery is working on. Its source is not told.
func SuspendIdle(ctx context.Context, cfg *Config, item *adapterpb.Item, fate *pb.Fate, reason string) error {
	d := New(cfg, items.Job{Candidate: items.Candidate{Item: item}, Fate: fate, InDoubt: true}, nil)
	s := items.Suspension(because(reasons.Operator, reason))
	s.Outstanding = !fate.GetRecall() && fate.GetRequest() == nil && !items.IsResend(item.GetKey(), fate.GetMessageId())
	return d.suspend(ctx, s)
}

func (d *Delivery) commitSuspension(ctx context.Context, s *pb.Suspend) error {
	s.Refused = d.recorder.item.GetRequest() != nil && d.activity.refused.Load()
	changes := append(d.missingChanges(), &pb.FateChange{Change: &pb.FateChange_Suspend{Suspend: s}})
	for _, port := range s.Missing {
		fate := d.fate.current()
		isNew := !slices.Contains(fate.GetPending(), port) && fate.ProgressAt(port) == nil
		if isNew {
			changes = append(changes, d.fate.progress(port, pb.Progress_UNSENT, ""))
		}
	}
	removed := outcome.Removed(d.fate.current(), s.Missing)
	d.recorder.queueDescription()
	d.recorder.queueRemoved(removed, s.Missing)
	if err := d.fate.commit(ctx, changes...); err != nil {
		return fmt.Errorf("suspend: %w", err)
	}
	d.recorder.recordRemovedPorts(removed)
	d.recorder.reportArrival(&d.fate, d.m)
	return nil
}

// missingChanges returns the changes needed to bring the ledger up to the current fate, if it
// does not have them. The caller must commit them.
func (d *Delivery) missingChanges() (changes []*pb.FateChange) {
	fate := d.fate.current()
	if !d.fate.record() {
		return nil
	}
	d.recorder.identify()
	intended := slices.Concat(fate.GetPending(), fate.GetDelivered())
	for _, f := range fate.Details().GetFailures() { // only a redirect records a port's error
		redirected := f.GetFrom() != "" && !slices.Contains(intended, f.GetFrom())
		if i := slices.Index(intended, f.GetPort()); i >= 0 && redirected {
			intended[i] = f.GetFrom()
			changes = append(changes, &pb.FateChange{Change: &pb.FateChange_Redirect{Redirect: &pb.Redirect{From: f.GetFrom(), To: f.GetPort(), Failure: f}}})
		}
	}
	changes = slices.Insert(changes, 0, d.intent(intended, nil))
	for _, port := range fate.GetDelivered() {
		changes = append(changes, d.cfg.Ports.DeliveredTo(port))
	}
	for _, p := range fate.GetProgress() {
		changes = append(changes, &pb.FateChange{Change: &pb.FateChange_Progress{Progress: p}})
	}
	return changes
}

// boundedContext returns the properties that are stored with a suspended item.
func boundedContext(all map[string]string) map[string]string {
	kept := map[string]string{}
	size := 0
	// Properties such as mail.subject come before the many of the form mail.header.NAME.
	byImportance := func(a, b string) int {
		return cmp.Or(strings.Count(a, ".")-strings.Count(b, "."), strings.Compare(a, b))
	}
	for _, name := range slices.SortedFunc(maps.Keys(all), byImportance) {
		value := shortened(mask.Data(all[name]))
		size += len(name) + len(value)
		if size > maxSuspendedContext {
			break
		}
		kept[name] = value
	}
	return kept
}

// shortened truncates external text to the length that the ledger stores.
func shortened(value string) string { return plaintext.Shorten(value, maxSuspendedValue) }

// suspensionOf builds the suspension for an item on which some ports gave up. Ports that are no
// longer deployed are replaced by the item's ports under the current deployment.
func (d *Delivery) suspensionOf(ctx context.Context, why reasons.Reason) *pb.Suspend {
	s := items.Suspension(why)
	s.KeepDeliveries = true
	fate := d.fate.current()
	replaced := func(port string) bool { return d.cfg.Ports.Get(port) == nil && !items.IsChainOpenAt(fate, port) }
	left := slices.DeleteFunc(slices.Clone(fate.GetPending()), replaced)
	if len(left) == len(fate.GetPending()) {
		return s
	}
	today, err := d.currentPorts(ctx)
	if err != nil {
		return s // the reason names the port that is no longer deployed
	}
	for _, port := range today {
		if !d.cfg.Ports.HasMessage(fate, port) && !slices.Contains(left, port) {
			left = append(left, port)
		}
	}
	s.Missing = left
	if len(left) > 0 {
		s.Reason += "; resuming sends it to " + strings.Join(left, ", ") + " in the current deployment"
	} else if len(today) > 0 {
		s.Reason += "; all its current destinations have it, so it can be discarded"
	}
	return s
}

// fail handles a message on which a step or routing has failed. It sets d.steps.failure if the
// message goes to the location's failed_to port. Otherwise it suspends the message and returns an
// error.
func (d *Delivery) fail(ctx context.Context, failure *pipeline.Failure) error {
	if err := d.sends.awaitLane(ctx); err != nil {
		return err
	}
	f := failureOf(failure)
	code, text := reasons.NoRoute, failure.Reason
	if f.GetStep() != "" {
		code = reasons.StepFailed
		short := *failure
		short.Position = f.GetPosition()
		short.Reason = f.GetReason()
		text = short.Error()
	}
	// A message that has ports already stays theirs, until an operator decides otherwise.
	fate := d.fate.current()
	hasPorts := len(fate.GetPending()) > 0 || fate.GetParts().IsSplit()
	if hasPorts || d.cfg.FailedTo == "" {
		return d.suspendFor(ctx, reasons.Reason{Code: code, Subject: f.GetStep(), Text: text})
	}
	f.Port = d.cfg.FailedTo
	d.steps.failure = f
	d.recorder.log().Warn("sending message to the failed_to port", "failed_to", f.GetPort(), "reason", text)
	d.recorder.recordDecision(Event{Kind: "failed", Text: text}, tracking.Decision{FailedTo: []string{f.GetPort()}})
	d.recorder.countFailed()
	return nil
}

func failureOf(f *pipeline.Failure) *pb.MessageFailure {
	return &pb.MessageFailure{Step: f.Step, Position: shortened(f.Position), Reason: shortened(f.Reason)}
}

// locationFailure returns the error with which a receive location has sent an item to its failed_to
// port, or nil.
func locationFailure(fate *pb.Fate) *pb.MessageFailure {
	for _, f := range fate.GetFailures() {
		if f.GetFrom() == "" {
			return f
		}
	}
	return nil
}

// pendingFailure is locationFailure for as long as the failed_to port does not have the item.
func pendingFailure(fate *pb.Fate) *pb.MessageFailure {
	if f := locationFailure(fate); slices.Contains(fate.GetPending(), f.GetPort()) {
		return f
	}
	return nil
}

// withFailure returns the message with an error as properties, or m itself if f is nil.
func withFailure(m *Message, f *pb.MessageFailure) *Message {
	if f == nil {
		return m
	}
	properties := maps.Clone(m.GetContext())
	properties[itemcontext.ErrorReason] = f.GetReason()
	properties[itemcontext.ErrorStep] = f.GetStep()
	properties[itemcontext.ErrorPosition] = f.GetPosition()
	properties[itemcontext.ErrorPort] = f.GetFrom()
	return &Message{Id: m.GetId(), Context: properties, Parts: m.GetParts()}
}
