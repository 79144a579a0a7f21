package delivery

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// maxLeftovers limits the number of removals that an owner postpones, and maxLeftoverAge how long it
	// keeps one.
	maxLeftovers   = 4096
	maxLeftoverAge = 24 * time.Hour
	// replicaGrace is how long an abort waits for a lagging replica to show its message.
	replicaGrace = 30 * time.Second
	// leftoverNoticeInterval keeps the notices of one outage from displacing other events.
	leftoverNoticeInterval = time.Hour
)

// Leftovers removes temporary files once their port is reachable again, so that no message has to wait
// for that. It outlives deployments and adapter processes, but not its owner. Safe for concurrent use.
type Leftovers struct {
	queue chan *leftover

	mu       sync.Mutex
	reported map[string]time.Time // the last notice, by port
}

// leftover is one postponed removal.
type leftover struct {
	// request is an abort, a release, an unmark, or the result of emptyAttempt.
	request     ports.Request
	destination uint64
	since       time.Time
	// location, key and itemID identify the message's item.
	location, key, itemID string
	ports                 *Ports
	fates                 *Fates
	log                   *slog.Logger
}

// NewLeftovers returns an empty Leftovers. It removes nothing until Run is called.
func NewLeftovers() *Leftovers {
	return &Leftovers{queue: make(chan *leftover, maxLeftovers), reported: map[string]time.Time{}}
}

// Run removes leftovers until ctx is canceled.
func (all *Leftovers) Run(ctx context.Context) {
	defer all.abandon()
	for {
		select {
		case l := <-all.queue:
			all.add(l) // the first round takes it again
		case <-ctx.Done():
			return
		}
		for round := 0; len(all.queue) > 0; round++ {
			if !pause.For(ctx, ports.OutageDelay(round)) {
				return
			}
			all.removeDue(ctx)
		}
	}
}

// abandon logs the removals that are still waiting.
func (all *Leftovers) abandon() {
	for range len(all.queue) {
		l := <-all.queue
		l.giveUp(errors.New("the host has stopped on this node"))
	}
}

// claimNotice reports whether a port is due for a notice, which the caller must then commit.
func (all *Leftovers) claimNotice(port string) bool {
	all.mu.Lock()
	defer all.mu.Unlock()
	if time.Since(all.reported[port]) < leftoverNoticeInterval {
		return false
	}
	all.reported[port] = time.Now()
	return true
}

func (all *Leftovers) add(l *leftover) {
	select {
	case all.queue <- l:
	default:
		l.giveUp(errors.New("too many removals are waiting"))
	}
}

// removeDue tries each removal once, but skips a port after its first failure.
func (all *Leftovers) removeDue(ctx context.Context) {
	failed := map[string]*leftover{}
	for range len(all.queue) {
		l := <-all.queue
		if time.Since(l.since) > maxLeftoverAge {
			l.giveUp(errors.New("the removal has waited for a day"))
			continue
		}
		if failed[l.request.Port] != nil || l.isBlocked() {
			all.add(l)
			continue
		}
		switch err := l.remove(ctx); {
		case err == nil:
		case isPassing(err):
			failed[l.request.Port] = l
		default:
			l.giveUp(err)
		}
	}
	for _, l := range failed { // last, so that one file cannot block the others
		all.add(l)
	}
}

// isPassing reports whether a request failed for another reason than the destination's refusal.
func isPassing(err error) bool {
	a, answered := errors.AsType[*ports.AdapterError](err)
	return !answered || a.Kind == adapterpb.Error_DISCONNECTED || a.Kind == adapterpb.Error_BUSY
}

// isBlocked reports whether the port is paused, or the message may still need the files: another
// attempt can have the same names.
func (l *leftover) isBlocked() bool {
	name := l.portName()
	if port := l.ports.Get(name); port != nil && port.IsPaused(time.Now()) {
		return true
	}
	if l.request.Op == ports.OpUnmark { // a batch's marker is never created again
		return false
	}
	aborts := l.request.Op == ports.OpAbort
	f := l.fates.Replica(l.fates.Record, l.key)
	if f.GetMessageId() != l.itemID {
		return aborts && time.Since(l.since) < replicaGrace
	}
	p := f.ProgressAt(l.request.Port)
	inBatch := p.GetMarker() != "" && p.GetReceipt() == l.request.Receipt
	if aborts && inBatch { // rule 3 in send_markers.go
		return true
	}
	if f.GetState() != pb.Fate_INTENDED && f.GetState() != pb.Fate_SUSPENDED {
		return false
	}
	pending := slices.Contains(f.GetPending(), l.request.Port) || slices.Contains(f.GetPending(), name)
	return pending || f.GetParts().IsSplit() || len(f.Results()) > 0
}

// portName returns the current name of the port.
func (l *leftover) portName() string {
	return cmp.Or(l.ports.RenamedTo(nil, l.location, l.request.Port), l.request.Port)
}

func (l *leftover) remove(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, cleanUpTimeout)
	defer cancel()
	r := l.request
	r.Port = l.portName()
	port := l.ports.Get(r.Port)
	if port == nil || port.Policy().Destination.ID != l.destination {
		return &ports.AdapterError{Kind: adapterpb.Error_PERMANENT, Text: "the destination is no longer deployed"}
	}
	can := l.ports.Caller.Capabilities(ctx, r.Port)
	if !can.Running {
		return ports.NotRunning("send port %s is not running", r.Port)
	}
	stages := l.request.Op == ports.OpStage
	usesRate := stages && port.Policy().HasRate
	if !can.Stages || usesRate {
		return nil
	}
	reply, err := l.ports.call(ctx, r)
	switch {
	case !stages:
		return err
	case err == nil:
		l.request.Op = ports.OpAbort
		l.request.Receipt = reply.Receipt
		return l.remove(ctx)
	case isPassing(err):
		return err
	}
	return nil // a port removes the earlier attempts before it refuses the empty message
}

func (l *leftover) giveUp(err error) {
	l.log.Warn("cannot clean up staged message; temporary files may remain at the destination", "port", l.request.Port, "error", err)
}

// emptyAttempt returns the request that removes what was staged without a committed receipt. Only another
// attempt with the same ID finds such an upload, so it stages an empty message, which is then aborted and
// never published. The message must never be sent through the port again.
func emptyAttempt(port string, m *Message) ports.Request {
	sum := sha256.Sum256(nil)
	return ports.Request{Op: ports.OpStage, Port: port, Message: &Message{
		Id: m.GetId(), Context: m.GetContext(), Attempted: true, Staging: &adapterpb.Staging{InSequence: true},
		Parts: []*adapterpb.Part{{Content: &adapterpb.Part_Inline{}, Sha256: sum[:]}},
	}}
}

func (c *portCaller) abortRequest(port, receipt string) ports.Request {
	return ports.Request{Op: ports.OpAbort, Port: port, Message: &Message{Id: c.recorder.id}, Receipt: receipt}
}

// leftover prepares a removal while the fate still has the port's delivery ID and destination.
func (c *portCaller) leftover(r ports.Request) *leftover {
	fate := c.fate.current()
	r.Message = withDeliveryID(r.Message, fate, r.Port)
	l := &leftover{
		request: r, since: time.Now(), location: c.recorder.to.Location, key: c.recorder.sourceItem.GetKey(),
		ports: c.ports, fates: c.fate.store, log: c.recorder.log(), itemID: c.recorder.itemID(),
	}
	l.destination = cmp.Or(fate.ProgressAt(r.Port).GetDestination(), c.ports.Policy(l.portName()).Destination.ID)
	return l
}

// removeLater leaves a failed removal to Leftovers.
func (c *portCaller) removeLater(ctx context.Context, r ports.Request) {
	c.reportLeftovers(ctx, r.Port)
	c.ports.Leftovers.add(c.leftover(r))
}

// reportLeftovers reports a removal when it is postponed, because a crash would lose it without a trace.
func (c *portCaller) reportLeftovers(ctx context.Context, port string) {
	if ctx.Err() != nil || !c.ports.Leftovers.claimNotice(port) {
		return
	}
	text := "temporary files of this and other messages may remain at the destination; their removal is retried for a day, unless the host moves or restarts"
	_ = c.fate.report(ctx, "cleanup-postponed", port, text) // it is logged in any case
}

// removeSoon tries a removal once, and leaves it to Leftovers if that fails.
func (c *portCaller) removeSoon(ctx context.Context, r ports.Request) {
	limited, cancel := context.WithTimeout(ctx, cleanUpTimeout)
	defer cancel()
	if _, err := c.call(limited, r); err != nil {
		c.removeLater(ctx, r)
	}
}

// strayUpload says whether an interrupted attempt may have staged something without a receipt.
type strayUpload uint8

const (
	noStray        strayUpload = iota
	inheritedStray             // from an earlier delivery, if the port stages at all
	ownStray
)

// leftovers returns the removals that a send needs after it has given up.
func (s *portSend) leftovers(ctx context.Context) []*leftover {
	switch {
	case s.receipt != "":
		return []*leftover{s.caller.leftover(s.caller.abortRequest(s.port, s.receipt))}
	case s.stray != noStray:
		if s.stray == ownStray || s.ports.Caller.Capabilities(ctx, s.port).Stages { // an adapter that has exited has no capabilities
			s.caller.reportLeftovers(ctx, s.port)
		}
		return []*leftover{s.caller.leftover(emptyAttempt(s.port, s.m))}
	}
	return nil
}

// RemoveOrphans removes the temporary files of an item that has left its source, and
// therefore gets no further delivery. The ledger must no longer have the receipts in was, which
// satisfies rule 3 in send_markers.go.
func RemoveOrphans(ctx context.Context, cfg *Config, key string, was *pb.Fate) {
	job := items.Job{Candidate: items.Candidate{Item: &adapterpb.Item{Key: key}}, Fate: was}
	d := newDelivery(cfg, job, newHalt(), nil)
	for _, p := range was.GetProgress() {
		r := d.caller.abortRequest(p.GetPort(), p.GetReceipt())
		if slices.Contains(was.GetDelivered(), r.Port) {
			r.Op = ports.OpRelease
		}
		if r.Receipt != "" {
			if err := d.sends.cleanUp(ctx, r); err != nil {
				return
			}
		}
		if items.IsEarly(was) { // a crash may have interrupted its upload
			m := &Message{Id: was.GetMessageId(), Context: map[string]string{"fairlead.id": was.GetMessageId()}}
			cfg.Ports.Leftovers.add(d.caller.leftover(emptyAttempt(r.Port, m)))
		}
		d.caller.leaveMarker(ctx, r.Port, p.GetMarker(), r.Receipt)
	}
}

// Withdraw aborts what was staged for an item that has since left its source, and commits what each port
// reports. A message that was only staged ahead is then early again; see items.IsEarly. No delivery of the
// item may run meanwhile.
func Withdraw(ctx context.Context, cfg *Config, key string, fate *pb.Fate) error {
	job := items.Job{Candidate: items.Candidate{Item: &adapterpb.Item{Key: key}}, Fate: fate, InDoubt: true}
	d := newDelivery(cfg, job, newHalt(), nil)
	for _, port := range fate.GetPending() {
		if err := d.sends.withdraw(ctx, fate.ProgressAt(port)); err != nil {
			return err
		}
	}
	return nil
}

func (f *fanOut) withdraw(ctx context.Context, p *pb.Progress) error {
	if p.GetReceipt() == "" {
		return nil
	}
	if f.ports.ifOpen(p.GetPort()) == nil {
		return ports.Unreachable("send port %s is paused or unreachable", p.GetPort())
	}
	s := f.newSend(p.GetPort(), nil, nil, true)
	if p.GetEarly() {
		s.state = withdrawing
	}
	if s.abort(ctx) {
		return f.commitPublished(ctx, s)
	}
	if s.receipt != "" {
		return ports.Unreachable("send port %s did not remove the staged message", s.port)
	}
	return s.recordDoubt(ctx)
}

// commitPublished records that a marker has shown the arrival of a message whose content is gone.
func (f *fanOut) commitPublished(ctx context.Context, s *portSend) error {
	if err := f.fate.report(ctx, "delivery-inferred", s.port, "delivery inferred from the marker: the message was published before it left its source"); err != nil {
		return err
	}
	receipt := &apitypes.DeliveryReceipt{Address: s.last.Address, Evidence: apitypes.EvidenceInferred}
	s.recordSent(Event{Kind: tracking.Sent, Port: s.port, Written: s.last.Written, Facts: tracking.Facts{Receipt: receipt, Confirms: true}})
	if err := f.fate.commit(ctx, f.ports.DeliveredTo(s.port)); err != nil {
		return fmt.Errorf("commit delivery: %w", err)
	}
	return f.release(ctx, s.port)
}
