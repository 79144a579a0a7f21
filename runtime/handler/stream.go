package handler

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// Send queues m for the adapter. The caller must not modify m afterward. Send returns before the
// adapter has received m; the outcome is known only from the adapter's reply or the process's
// exit. If the queue is full, Send blocks until there is room or ctx is done. It returns
// ErrExited if the process has exited.
//
// There are two queues. Send, Growth, Probe, Publish, Abort, Release, Close and Drain share a
// short one and keep their order. Poll, Pause, Recall, Take and Settle, which are the usual
// responses from Receive, use a queue of 8,192. With no more items than that in flight they
// never block, so Receive may send them with any context. For other messages, Receive must use a
// context with a deadline, because an adapter that is blocked writing may not be reading either.
// Only the handler itself sends Lease, Ping and Configure.
func (h *Handler) Send(ctx context.Context, m *adapterpb.ToAdapter) error {
	if m.GetPoll().GetConfirm() && !h.Ready().GetConfirms() {
		return nil // the adapter would take it for an ordinary poll
	}
	queue := h.content
	switch m.GetKind().(type) {
	case *adapterpb.ToAdapter_Send, *adapterpb.ToAdapter_Probe, *adapterpb.ToAdapter_Publish:
		if isTooLarge(m) {
			return fmt.Errorf("adapter %s: message is %d bytes, over the limit of %d; spool its content",
				h.spec.Binary.Name, proto.Size(m), protocol.MaxMessageBytes)
		}
	case *adapterpb.ToAdapter_Drain, *adapterpb.ToAdapter_Growth, *adapterpb.ToAdapter_Abort, *adapterpb.ToAdapter_Release, *adapterpb.ToAdapter_Mark,
		*adapterpb.ToAdapter_Close: // must follow the port's sends
	case *adapterpb.ToAdapter_Poll, *adapterpb.ToAdapter_Pause, *adapterpb.ToAdapter_Recall, *adapterpb.ToAdapter_Widen,
		*adapterpb.ToAdapter_Take, *adapterpb.ToAdapter_Settle, *adapterpb.ToAdapter_Checkpointed, *adapterpb.ToAdapter_Listeners,
		*adapterpb.ToAdapter_SetPosition, *adapterpb.ToAdapter_FinishRequests:
		queue = h.control
	case *adapterpb.ToAdapter_Open: // must follow the requests for the location that it replaces
		queue = h.control
		open := &adapterpb.Open{Endpoint: h.spec.Binary.completeEndpoint(m.GetOpen().GetEndpoint())}
		m = &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Open{Open: open}}
	default:
		return fmt.Errorf("adapter %s: callers may not send %T", h.spec.Binary.Name, m.GetKind())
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
		return fmt.Errorf("adapter %s: send queue is full: %w", h.spec.Binary.Name, ctx.Err())
	}
}

// isTooLarge reports whether m exceeds the protocol's limit. It computes the exact size only
// when the estimate is close.
func isTooLarge(m *adapterpb.ToAdapter) bool {
	return protocol.SizeHint(m) > protocol.MaxMessageBytes/2 && proto.Size(m) > protocol.MaxMessageBytes
}

func (h *Handler) exited() error {
	return fmt.Errorf("adapter %s: %w", h.spec.Binary.Name, ErrExited)
}

// Renew sends the adapter a new lease deadline, ahead of any queued messages. It never blocks;
// if several deadlines are pending, the adapter gets only the latest. A deadline earlier than
// the current one is ignored.
func (h *Handler) Renew(deadline bootclock.Time) {
	if h.spec.Debug { // a stopped process reads no renewals
		deadline = deadline.Add(protocol.DebugTimeout)
	}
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

// urgent holds the last lease and ping values that were sent.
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
	return &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Lease{Lease: &adapterpb.Lease{DeadlineNs: deadline, MaskingNames: credential.Declared()}}}
}

func pingMessage(number int64) *adapterpb.ToAdapter {
	return &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Ping{Ping: &adapterpb.Ping{Number: uint64(number)}}}
}

// maxEarlyMessages is the number of messages that an adapter may send before Ready.
const maxEarlyMessages = 4096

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
			h.setMetrics(k.Pong.GetMetrics())
		case *adapterpb.FromAdapter_Ready:
			if h.isReady.Load() {
				continue
			}
			h.notePong() // start the ping timeout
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
			if early = append(early, m); len(early) > maxEarlyMessages {
				h.end(fmt.Errorf("sent more than %d messages before Ready", maxEarlyMessages))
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
	// A Pong may have been queued behind these messages, so time spent in Receive does not count
	// against the adapter. Other messages do not prove that its main loop is running.
	h.lastPong.Add(int64(time.Since(began)))
	h.receiving.Store(false)
}

// origin is the reference point for the monotonic times in lastPong.
var origin = time.Now()

func (h *Handler) notePong() { h.lastPong.Store(int64(time.Since(origin))) }

// silentFor returns the time since the adapter's last pong, excluding time spent in Receive.
func (h *Handler) silentFor() time.Duration {
	if h.receiving.Load() || !h.isReady.Load() {
		return 0
	}
	return time.Since(origin) - time.Duration(h.lastPong.Load())
}
