package delivery

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// A staged send is a two-phase commit with the ledger as coordinator:
//
//	UNSENT ── stage ── commit STAGED(receipt) ── publish ── commit Delivered ── release
//
// Only a committed receipt is published, and a receipt can be published only once. So an owner
// that finds UNSENT can safely stage again, and one that finds STAGED publishes that receipt.
// The full safety argument is in the package comment.

const (
	// maxReceipt is the protocol's limit for a receipt, in bytes.
	maxReceipt = 2048
	// cleanUpTimeout limits the time spent aborting or releasing one receipt. After that,
	// Leftovers takes over.
	cleanUpTimeout    = 10 * time.Second
	cleanUpRetryDelay = 200 * time.Millisecond
)

// errStagedLost means that a staged message is gone, and the port cannot determine why.
var errStagedLost = errors.New("staged message not found; the port cannot determine whether it was published")

// stage stores the message at the destination, and commits the receipt.
func (s *portSend) stage(ctx context.Context) error {
	// Any doubt is resolved by now. Commit that first, because staging removes the traces of
	// earlier attempts that a probe relies on.
	if s.doubt.open {
		if err := s.record(ctx, pb.Progress_UNSENT, ""); err != nil {
			return err
		}
		s.doubt.open = false
	}
	s.stagedAt = s.ports.Policy(s.port).Destination.ID
	s.useMarker(ctx)
	staging := &adapterpb.Staging{Marker: s.evidence(), InSequence: s.turn != nil}
	own, previous := s.sequence()
	if previous != nil {
		staging.After = previous.message
	}
	if own != nil {
		own.begun.fire()
	}
	reply, err := s.write(ctx, ports.OpStage, staging)
	if err != nil {
		if s.stray != noStray || isPassing(err) {
			s.stray = ownStray
		}
		return err
	}
	s.stray = noStray
	if n := len(reply.Receipt); n == 0 || n > maxReceipt {
		return &ports.AdapterError{Kind: adapterpb.Error_PERMANENT, Text: fmt.Sprintf("the adapter returned a receipt of %d bytes; the protocol allows 1 to %d", n, maxReceipt)}
	}
	s.ports.Markers.locate(staging.GetMarker(), reply.Receipt)
	if err := s.awaitContent(ctx); err != nil {
		return err
	}
	s.recorder.at(AtStored)
	if previous != nil { // a new owner must not stage an earlier message after this one
		if err := s.turn.after(ctx, previous.committed); err != nil {
			s.caller.removeSoon(ctx, s.caller.abortRequest(s.port, reply.Receipt))
			return err
		}
	}
	if err := s.recordAttempt(ctx, pb.Progress_STAGED, reply.Receipt); err != nil {
		return err
	}
	if own != nil {
		own.committed.fire()
	}
	s.recorder.at(AtStaged)
	return nil
}

// publish makes the staged message visible.
func (s *portSend) publish(ctx context.Context) error {
	m := ports.WithoutContent(s.output.asRecorded(s.outgoing()))
	if marker := s.evidence(); marker != "" || s.stayedInOrder {
		m.Staging = &adapterpb.Staging{Marker: marker, InSequence: s.stayedInOrder}
	}
	reply, err := s.caller.call(ctx, ports.Request{Op: ports.OpPublish, Port: s.port, Message: m, Receipt: s.receipt, Repeated: s.doubt.open})
	switch {
	case err != nil:
		if mayHaveTakenEffect(err) {
			s.doubt.raise()
		}
		return err
	case reply.Arrival == adapterpb.Arrival_ARRIVAL_ARRIVED:
		s.last = reply
		s.foundEarlier = s.doubt.open
		s.recorder.at(AtSent)
		return nil
	}
	s.doubt.raise()
	if err := s.record(ctx, pb.Progress_NONE, ""); err != nil {
		return err
	}
	return errStagedLost
}

// leaveFormerDestination abandons the receipt if the port's destination has changed since
// staging. It reports whether the message turns out to have been published already.
func (s *portSend) leaveFormerDestination(ctx context.Context) (arrived bool, err error) {
	destinationKnown := s.receipt != "" && s.stagedAt != 0
	if !destinationKnown || s.stagedAt == s.ports.Policy(s.port).Destination.ID {
		return false, nil
	}
	inDoubt := s.doubt.open
	s.tried = true
	s.halt.waited.Store(true)
	if s.abort(ctx) {
		return true, nil
	}
	// A different server does not recognize the receipt, but that is no reason for new doubt.
	s.receipt = ""
	s.doubt.open = s.doubt.open && inDoubt
	return false, s.recordDoubt(ctx)
}

// abort removes the staged message, if any, and reports whether it turns out to have been
// published. The caller commits the outcome. Until then the ledger holds a receipt whose
// evidence is gone, which the next owner treats as in doubt.
func (s *portSend) abort(ctx context.Context) (arrived bool) {
	if s.receipt == "" {
		return false
	}
	if s.marker != "" {
		if arrived, err := s.leaveBatch(ctx); arrived || err != nil {
			return arrived
		}
	}
	limited, cancel := context.WithTimeout(ctx, cleanUpTimeout)
	defer cancel()
	reply, err := s.caller.call(limited, s.caller.abortRequest(s.port, s.receipt))
	switch {
	case err != nil && s.doubt.open:
		return false // the receipt is the only way to find out later
	case err != nil:
		s.caller.removeLater(ctx, s.caller.abortRequest(s.port, s.receipt))
	case reply.Arrival == adapterpb.Arrival_ARRIVAL_ARRIVED && s.doubt.open:
		s.foundBy(reply)
		return true
	case reply.Arrival == adapterpb.Arrival_ARRIVAL_ABSENT:
		s.doubt.open = false
	default:
		s.doubt.raise() // another program has taken the staged message
	}
	s.receipt = ""
	return false
}

// releaseAll cleans up the remaining receipts once no port needs the message.
func (f *fanOut) releaseAll(ctx context.Context) error {
	for _, p := range f.fate.current().GetProgress() {
		if err := f.release(ctx, p.GetPort()); err != nil {
			return err
		}
	}
	return nil
}

// release cleans up the receipt of a port that is no longer pending. It removes either the
// evidence of a published message or a staged message that is no longer needed.
func (f *fanOut) release(ctx context.Context, port string) error {
	fate := f.fate.current()
	r := f.caller.abortRequest(port, fate.ProgressAt(port).GetReceipt())
	if f.isReleased(r.Receipt) {
		return nil
	}
	if slices.Contains(fate.GetDelivered(), port) {
		r.Op = ports.OpRelease
	}
	safe, err := f.releaseMarker(ctx, fate.ProgressAt(port), r.Op == ports.OpAbort && r.Receipt != "")
	if err != nil || r.Receipt == "" {
		return err
	}
	if !safe {
		f.caller.removeLater(ctx, r)
	} else if err := f.cleanUp(ctx, r); err != nil {
		return err
	}
	if f.fate.isDelivered() && !f.recorder.item.GetKept() { // "settled" will remove the receipt from the ledger
		f.mu.Lock()
		defer f.mu.Unlock()
		f.released = append(f.released, r.Receipt)
		return nil
	}
	return f.fate.commit(ctx, f.fate.progress(port, pb.Progress_NONE, ""))
}

func (f *fanOut) isReleased(receipt string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Contains(f.released, receipt)
}

// cleanUp is tryCleanUp, but leaves an unfinished removal to Leftovers.
func (f *fanOut) cleanUp(ctx context.Context, r ports.Request) error {
	done, err := f.tryCleanUp(ctx, r)
	if !done && err == nil {
		f.caller.removeLater(ctx, r)
	}
	return err
}

// tryCleanUp retries a request for a while, because the port's handler may be restarting. It fails
// only if the delivery ends first, in which case the next delivery continues the cleanup.
func (f *fanOut) tryCleanUp(ctx context.Context, r ports.Request) (done bool, _ error) {
	limited, cancel := context.WithTimeout(ctx, cleanUpTimeout)
	defer cancel()
	for {
		_, err := f.caller.call(limited, r)
		if err == nil {
			return true, nil
		}
		isDeployed := f.ports.Get(f.caller.portFor(r)) != nil
		again := ports.KindOf(err) != adapterpb.Error_PERMANENT && isDeployed && f.halt.sleep(limited, cleanUpRetryDelay) == nil
		switch {
		case again:
		case ctx.Err() != nil:
			return false, ctx.Err()
		case errors.Is(f.halt.err(), items.ErrDraining) && isDeployed:
			return false, items.ErrDraining
		default:
			return false, nil
		}
	}
}
