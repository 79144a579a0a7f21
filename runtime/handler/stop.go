package handler

import (
	"context"
	"errors"
	"fmt"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// endStreamTimeout is how long a plugin may take to close its stream after Stop's ctx is done.
const endStreamTimeout = time.Second

// Stop shuts the process down gracefully. The adapter stops accepting work, finishes its current
// work until ctx is done, closes its endpoints, and exits; if it does not, it is killed. Until
// then, Receive still gets the adapter's messages, and the adapter still gets those queued by
// Send. Stop returns once the process has been reaped. That is at most 4 seconds after ctx is
// done for an uncooperative plugin, plus KillWithin for a process that is blocked in the kernel.
//
// Stop returns nil if the process drained or was already stopped. Otherwise the error reports
// that the process was stopped with unfinished work, that it exited on its own, or that a
// process still exists (ErrSurvives).
//
// A second Stop waits for the first one, and kills the process if its own ctx ends earlier.
// Receive must not call Stop, because Stop waits for Receive.
func (h *Handler) Stop(ctx context.Context) error {
	if h.stopping.Swap(true) {
		return h.awaitStop(ctx)
	}
	select {
	case <-h.done:
		return h.survivorError()
	default:
	}
	err := h.drain(ctx)
	if !errors.Is(err, ErrExited) { // otherwise the process exits on its own, or watch kills it
		h.setCause(ErrStopped)
		h.closeStream(ctx)
	}
	<-h.done // bounded: see supervise
	if left := h.survivorError(); left != nil {
		return left
	}
	if own := h.Err(); err != nil && !errors.Is(own, ErrStopped) {
		return own // the process exited on its own, or was killed for an earlier reason
	}
	return err
}

// closeStream closes the stream, which tells the adapter to close its endpoints, send its last
// messages and exit. It kills a process that does not exit.
func (h *Handler) closeStream(ctx context.Context) {
	close(h.endStream)
	grace := exitTimeout
	select {
	case <-h.recvDone:
	case <-ctx.Done():
		if !closedWithin(h.recvDone, endStreamTimeout) {
			grace = endStreamTimeout // the adapter does not respond
		}
	}
	select {
	case <-h.gone:
	default:
		h.inst.close(grace)
	}
}

// awaitStop waits for the first Stop, or kills the process when ctx ends.
func (h *Handler) awaitStop(ctx context.Context) error {
	select {
	case <-h.done:
	case <-ctx.Done():
		h.end(ErrStopped)
		<-h.done // bounded: see supervise
	}
	return h.survivorError()
}

// survivorError rechecks whether any process of a finished handler remains.
func (h *Handler) survivorError() error {
	if !errors.Is(h.Err(), ErrSurvives) {
		return nil
	}
	return h.inst.proc.finish(h.spec.KillWithin)
}

// drain sends Drain and waits for Drained.
func (h *Handler) drain(ctx context.Context) error {
	m := &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Drain{Drain: &adapterpb.Drain{}}}
	if err := h.Send(ctx, m); err != nil {
		return err
	}
	var err error
	select {
	case <-h.drained:
	case <-h.recvDone:
		err = ErrExited
	case <-ctx.Done():
		err = ctx.Err()
	}
	select {
	case <-h.drained: // also if the process ended right after sending Drained
		return nil
	default:
		return fmt.Errorf("adapter %s (pid %d) was stopped before it finished draining: %w",
			h.spec.Binary.Name, h.PID(), err)
	}
}

// Kill immediately kills the process and all its descendants, whatever their state, and returns
// when they are gone. If a process is blocked in the kernel, where it may still complete one
// last system call, Kill returns a *SurvivesError (ErrSurvives) after KillWithin. Calling Kill
// again rechecks. Kill may be called at any time, including during Stop and from Receive.
func (h *Handler) Kill() error {
	h.end(ErrStopped)
	return h.inst.proc.finish(h.spec.KillWithin)
}
