package delivery

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// maxLeftovers limits the number of removals that an owner postpones, and maxLeftoverAge how long it
// repeats one.
const (
	maxLeftovers   = 4096
	maxLeftoverAge = 24 * time.Hour
)

// Leftovers removes temporary files once their port is reachable again, so that no message has to wait
// for that. It outlives deployments and adapter processes. Safe for concurrent use.
type Leftovers struct{ queue chan *leftover }

// leftover is one postponed removal.
type leftover struct {
	// request is an abort, a release, an unmark, or the result of emptyAttempt.
	request     ports.Request
	destination uint64
	since       time.Time
	// location and key identify the message's item.
	location, key string
	ports         *Ports
	fates         *Fates
	log           *slog.Logger
}

// NewLeftovers returns an empty Leftovers. It removes nothing until Run is called.
func NewLeftovers() *Leftovers { return &Leftovers{queue: make(chan *leftover, maxLeftovers)} }

// Run removes leftovers until ctx is canceled.
func (all *Leftovers) Run(ctx context.Context) {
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
		if failed[l.request.Port] != nil || l.mustWait() {
			all.add(l)
			continue
		}
		switch err := l.remove(ctx); {
		case err == nil:
		case isPassing(err) && time.Since(l.since) < maxLeftoverAge:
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

// mustWait reports whether the port is paused or may stage the message again, possibly under the same names.
func (l *leftover) mustWait() bool {
	name := l.portName()
	if port := l.ports.Get(name); port != nil && port.IsPaused(time.Now()) {
		return true
	}
	f := l.fates.Replica(l.fates.Record, l.key)
	unfinished := f.GetState() == pb.Fate_INTENDED || f.GetState() == pb.Fate_SUSPENDED
	if !unfinished || l.request.Op == ports.OpUnmark { // a batch's marker is never created again
		return false
	}
	pending := slices.Contains(f.GetPending(), l.request.Port) || slices.Contains(f.GetPending(), name)
	return pending || f.GetParts().IsSplit()
}

// portName returns the current name of the port.
func (l *leftover) portName() string {
	return cmp.Or(l.ports.RenamedTo(nil, l.location, l.request.Port), l.request.Port)
}

func (l *leftover) remove(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, cleanUpTimeout)
	defer cancel()
	call := portCall{request: l.request}
	call.request.Port = l.portName()
	port := l.ports.Get(call.request.Port)
	if port == nil || port.Policy().Destination.ID != l.destination {
		return &ports.AdapterError{Kind: adapterpb.Error_PERMANENT, Text: "the destination is no longer deployed"}
	}
	can := l.ports.Caller.Capabilities(ctx, call.request.Port)
	if !can.Running {
		return ports.Unreachable("send port %s is not running", call.request.Port)
	}
	stages := l.request.Op == ports.OpStage
	usesRate := stages && port.Policy().HasRate
	if !can.Stages || usesRate {
		return nil
	}
	l.ports.callAlone(ctx, &call)
	switch err := call.result.Err; {
	case !stages:
		return err
	case err == nil:
		l.request.Op = ports.OpAbort
		l.request.Receipt = call.result.Reply.Receipt
		return l.remove(ctx)
	case isPassing(err):
		return err
	}
	return nil // a port removes the earlier attempts before it refuses the empty message
}

func (l *leftover) giveUp(err error) {
	l.log.Warn("cannot clean up staged message; temporary files remain at the destination", "port", l.request.Port, "error", err)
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
	return ports.Request{Op: ports.OpAbort, Port: port, Message: &Message{Id: c.journal.id}, Receipt: receipt}
}

// leftover prepares a removal while the fate still has the port's delivery ID and destination.
func (c *portCaller) leftover(r ports.Request) *leftover {
	fate := c.fate.current()
	r.Message = withDeliveryID(r.Message, fate, r.Port)
	l := &leftover{
		request: r, since: time.Now(), location: c.journal.to.Location, key: c.journal.sourceItem.GetKey(),
		ports: c.ports, fates: c.fate.store, log: c.journal.log(),
	}
	l.destination = cmp.Or(fate.ProgressAt(r.Port).GetDestination(), c.ports.Policy(l.portName()).Destination.ID)
	return l
}

// removeLater leaves a removal to Leftovers.
func (c *portCaller) removeLater(r ports.Request) { c.ports.Leftovers.add(c.leftover(r)) }

// removeSoon tries a removal once, and leaves it to Leftovers if that fails.
func (c *portCaller) removeSoon(ctx context.Context, r ports.Request) {
	ctx, cancel := context.WithTimeout(ctx, cleanUpTimeout)
	defer cancel()
	if _, err := c.call(ctx, r); err != nil {
		c.removeLater(r)
	}
}

// leftovers returns the removals that a send needs after it has given up.
func (s *portSend) leftovers() []*leftover {
	switch {
	case s.receipt != "":
		return []*leftover{s.caller.leftover(s.caller.abortRequest(s.port, s.receipt))}
	case s.unrecorded:
		return []*leftover{s.caller.leftover(emptyAttempt(s.port, s.m))}
	}
	return nil
}
