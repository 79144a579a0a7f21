package handler

import (
	"errors"
	"fmt"
	"time"

	"google.golang.org/grpc/status"

	"github.com/fairlead-io/fairlead/sdk/bootclock"
)

// exitAfterStream is how long a process may keep running after its stream has ended.
const exitAfterStream = 2 * time.Second

// watch kills the process if its lease is about to expire, if its main loop stops responding, or
// if it outlives its stream.
func (h *Handler) watch() {
	ping := time.NewTicker(h.spec.times.pingEvery)
	defer ping.Stop()
	check := time.NewTimer(0)
	defer check.Stop()
	ended, orphan := h.recvDone, (<-chan time.Time)(nil)
	for {
		select {
		case <-h.gone:
			return
		case <-ping.C:
			h.ping.Add(1)
			h.wakeSender()
		case <-check.C:
			if silent := h.silentFor(); silent > h.spec.times.pongWithin {
				h.end(fmt.Errorf("%w: no pong for %v", ErrNotAnswering, silent.Round(time.Millisecond)))
			}
			check.Reset(h.checkLease())
			h.checkMemory()
		case <-ended:
			ended = nil
			t := time.NewTimer(exitAfterStream)
			defer t.Stop()
			orphan = t.C
		case <-orphan:
			h.end(fmt.Errorf("killed because it kept running after its stream ended: %s",
				status.Convert(h.streamErr).Message()))
		}
	}
}

// checkLease sends the current deadline to the adapter, or kills the process if the lease is
// about to expire. It returns the time until the next check.
func (h *Handler) checkLease() time.Duration {
	deadline := h.spec.Lease()
	left := deadline.Sub(bootclock.Now()) - leaseMargin
	if left <= 0 {
		h.end(ErrLeaseEnded)
		return leaseCheckInterval
	}
	h.Renew(deadline)
	return min(left, leaseCheckInterval)
}

// end kills the process and records the cause. Only the first cause is kept, and none if the
// process has already exited on its own.
func (h *Handler) end(cause error) {
	h.setCause(cause)
	h.inst.proc.kill()
}

func (h *Handler) setCause(cause error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	select {
	case <-h.inst.proc.exited:
		return
	default:
	}
	if h.cause == nil {
		h.cause = cause
	}
}

// supervise waits until the process has exited or has survived SIGKILL, and then cleans up.
func (h *Handler) supervise() {
	defer close(h.done)
	left := h.inst.proc.awaitEnd(h.spec.KillWithin)
	close(h.gone)
	// Read the remaining messages: an acknowledgment among them keeps a message from being in
	// doubt.
	if !closedWithin(h.recvDone, exitAfterStream) {
		h.cancel()
		if !closedWithin(h.recvDone, closeTimeout) {
			h.log.Error("Receive is still blocked after the adapter exited", "pid", h.PID())
		}
	}
	h.cancel()
	h.loops.Wait()
	if left == nil {
		left = h.inst.close(0)
	} else {
		h.inst.shutDown() // without waiting, because KillWithin has already passed
	}

	exit := h.inst.proc.exitError(!h.isReady.Load())
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case left != nil && h.cause != nil:
		h.err = fmt.Errorf("%w (reason for the kill: %w)", left, h.cause)
	case left != nil:
		h.err = left
	case h.cause != nil:
		h.err = fmt.Errorf("adapter %s (pid %d): %w", h.spec.Binary.Name, h.PID(), h.cause)
	default:
		h.err = exit
	}
	if left != nil || !errors.Is(h.err, ErrStopped) {
		h.log.Warn("adapter process exited", "pid", h.PID(), "reason", h.err.Error())
	}
}

func closedWithin(ch <-chan struct{}, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-ch:
		return true
	case <-t.C:
		return false
	}
}
