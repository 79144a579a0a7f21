package handler

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/sdk/bootclock"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// Send queues m for the adapter; the caller must not change m afterwards. Send returns
// before the adapter has received m: the adapter's answer, or the end of the process, tells
// the outcome. If the queue is full, Send waits until ctx ends. It returns ErrExited when
// the process has ended.
//
// There are two queues. Send, Growth, Probe, Publish, Abort, Release, Close and Drain share a short
// one and keep their order. Poll, Pause, Recall, Take and Settle, the usual answers to
// messages in Receive, have a queue of 8,192: with no more items in flight than that, they
// never wait, so Receive may send them with any context. For the others, Receive needs a
// context with a deadline, because an adapter that waits for its own messages to be read may
// not read either. Lease, Ping and Configure are sent by the handler only.
func (h *Handler) Send(ctx context.Context, m *adapterpb.ToAdapter) error {
	queue := h.content
	switch m.GetKind().(type) {
	case *adapterpb.ToAdapter_Send, *adapterpb.ToAdapter_Probe, *adapterpb.ToAdapter_Publish:
		if isTooLarge(m) {
			return fmt.Errorf("adapter %s: message of %d bytes is over the limit of %d: spool its content",
				h.spec.Binary.Name, proto.Size(m), protocol.MaxMessageBytes)
		}
	case *adapterpb.ToAdapter_Drain, *adapterpb.ToAdapter_Growth, *adapterpb.ToAdapter_Abort, *adapterpb.ToAdapter_Release,
		*adapterpb.ToAdapter_Close: // behind the port's sends
	case *adapterpb.ToAdapter_Poll, *adapterpb.ToAdapter_Pause, *adapterpb.ToAdapter_Recall,
		*adapterpb.ToAdapter_Take, *adapterpb.ToAdapter_Settle,
		*adapterpb.ToAdapter_Open: // behind the requests for the location that it replaces
		queue = h.control
	default:
		return fmt.Errorf("adapter %s: %T is not for callers to send", h.spec.Binary.Name, m.GetKind())
	}
	select {
	case <-h.gone: // first, because the queue may still have room
		return h.exited()
	default:
	}
	select {
	case queue <- m:
		return nil
	case <-h.gone:
		return h.exited()
	case <-ctx.Done():
		return fmt.Errorf("adapter %s: its queue is full: %w", h.spec.Binary.Name, ctx.Err())
	}
}

// isTooLarge computes the exact size only of messages that may be too large.
func isTooLarge(m *adapterpb.ToAdapter) bool {
	return protocol.SizeHint(m) > protocol.MaxMessageBytes/2 && proto.Size(m) > protocol.MaxMessageBytes
}

// Offer queues a Send, Publish or Release if the queue has room, and reports whether it has. It never
// waits. After false, Send says why.
//
// Deprecated: Use Send.
func (h *Handler) Offer(m *adapterpb.ToAdapter) bool {
	select {
	case <-h.gone: // first, because the queue may still have room
		return false
	default:
	}
	if m.GetSend() == nil && m.GetPublish() == nil && m.GetRelease() == nil || isTooLarge(m) {
		return false
	}
	select {
	case h.content <- m:
		return true
	default:
		return false
	}
}

func (h *Handler) exited() error {
	return fmt.Errorf("adapter %s: %w", h.spec.Binary.Name, ErrExited)
}

// Renew sends the adapter the lease's new deadline, ahead of the queued messages. It never
// blocks: of several deadlines, the adapter gets the latest. An earlier deadline than the
// current one is ignored.
func (h *Handler) Renew(deadline bootclock.Time) {
	for {
		old := h.lease.Load()
		if int64(deadline) <= old {
			return
		}
		if h.lease.CompareAndSwap(old, int64(deadline)) {
			h.wakeSender()
			return
		}
	}
}

func (h *Handler) wakeSender() {
	select {
	case h.wake <- struct{}{}:
	default:
	}
}

// sendLoop is the only sender on the stream.
func (h *Handler) sendLoop() {
	var sent urgent
	for next := h.configuration(); next != nil; next = h.next(&sent) {
		isUrgent := next.GetLease() != nil || next.GetPing() != nil
		if protocol.SendAll(h.stream, protocol.Collect(next, isUrgent, h.control, h.content)) != nil {
			return // receiveLoop learns the reason
		}
	}
	_ = h.stream.CloseSend() // never fails; the adapter then ends its side of the stream
}

// urgent has the values of lease and ping that were sent last.
type urgent struct{ lease, ping int64 }

// next waits for the next message to send. It returns nil when the process or the adapter's
// side of the stream has ended, and after Stop when the queues are empty.
func (h *Handler) next(sent *urgent) *adapterpb.ToAdapter {
	endStream := h.endStream
	for {
		if lease := h.lease.Load(); lease != sent.lease {
			sent.lease = lease
			return leaseMessage(lease)
		}
		if ping := h.ping.Load(); ping != sent.ping {
			sent.ping = ping
			return pingMessage(ping)
		}
		select {
		case <-h.wake:
		case m := <-h.control:
			return m
		case m := <-h.content:
			return m
		case <-h.gone:
			return nil
		case <-h.recvDone:
			return nil
		case <-endStream:
			if len(h.control) == 0 && len(h.content) == 0 {
				return nil
			}
			endStream = nil // the queues are not empty, so the next select does not block
		}
	}
}

func leaseMessage(deadline int64) *adapterpb.ToAdapter {
	return &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Lease{Lease: &adapterpb.Lease{DeadlineNs: deadline}}}
}

func pingMessage(number int64) *adapterpb.ToAdapter {
	return &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Ping{Ping: &adapterpb.Ping{Number: uint64(number)}}}
}

// earlyMessages bounds the adapter's messages before Ready.
const earlyMessages = 4096

// receiveLoop reads the stream until it ends, handles Pong, Ready and Drained, and passes
// the other messages to Receive.
func (h *Handler) receiveLoop() {
	defer close(h.recvDone)
	var early []*adapterpb.FromAdapter
	isDrained := false
	for {
		m, err := h.stream.Recv()
		if err != nil {
			h.streamErr = maskStatus(err)
			return
		}
		maskMessage(m)
		switch k := m.GetKind().(type) {
		case *adapterpb.FromAdapter_Pong:
			h.notePong()
		case *adapterpb.FromAdapter_Ready:
			if h.isReady.Load() {
				continue
			}
			h.notePong() // the time without an answer counts from here
			h.isReady.Store(true)
			h.ready <- k.Ready
			h.passToReceive(early...)
			early = nil
		case *adapterpb.FromAdapter_Drained:
			if !isDrained {
				isDrained = true
				close(h.drained)
			}
		case nil:
			h.log.Debug("adapter sent a message of an unknown kind")
		default:
			if h.isReady.Load() {
				h.passToReceive(m)
				continue
			}
			// Receive may wait for Start to return, and Start waits for Ready.
			if early = append(early, m); len(early) > earlyMessages {
				h.end(fmt.Errorf("sent more than %d messages before Ready", earlyMessages))
				return
			}
		}
	}
}

func (h *Handler) passToReceive(all ...*adapterpb.FromAdapter) {
	h.receiving.Store(true)
	began := time.Now()
	for _, m := range all {
		h.spec.Receive(m)
	}
	// A Pong may have waited behind these messages, so the time in Receive does not count as
	// the adapter's silence. Other messages do not prove that the adapter's main loop runs.
	h.lastPong.Add(int64(time.Since(began)))
	h.receiving.Store(false)
}

// origin is the zero of the monotonic times in lastPong.
var origin = time.Now()

func (h *Handler) notePong() { h.lastPong.Store(int64(time.Since(origin))) }

// silentFor returns how long the adapter has not answered a ping while the handler was
// reading.
func (h *Handler) silentFor() time.Duration {
	if h.receiving.Load() || !h.isReady.Load() {
		return 0
	}
	return time.Since(origin) - time.Duration(h.lastPong.Load())
}
