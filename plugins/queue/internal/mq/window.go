package mq

import (
	"sync"
	"time"
)

const (
	// MaxHeld is the maximum number of messages that a receiver holds.
	MaxHeld = 1024
	// maxWideDeliveries is the number of previous deliveries at which a message ends widening. Each
	// reconnect or acknowledgment timeout counts toward the delivery limit of every held message.
	// Brokers redeliver the oldest first, so the others then stay in the queue, where that costs nothing.
	maxWideDeliveries = 2
	// fullCheckInterval is how often the runtime learns whether the receiver is full.
	fullCheckInterval = time.Second
)

// Widener is a Receiver that can hold additional messages while others wait for a port or a retry.
type Widener interface {
	// Widen sets how many messages to hold beyond the limit given to Receive. Lowering the number
	// returns no message. Widen does not block.
	Widen(extra int)
	// IsFull reports whether no message can arrive until a held one is settled.
	IsFull() bool
}

// DeferredError is returned by Accept and Reject if the broker can confirm a message only together
// with an earlier one that is waiting. The message gives up its slot meanwhile.
type DeferredError struct {
	// Done is closed when another Accept would not have to wait.
	Done <-chan struct{}
}

func (*DeferredError) Error() string {
	return "the acknowledgment is waiting for an earlier message"
}

// window decides how far to widen one receiver.
type window struct {
	in       Widener // nil if the receiver has a fixed limit
	maxExtra int

	mu sync.Mutex
	// wanted is the runtime's request, and granted is the receiver's current setting.
	wanted, granted int
	// held counts the messages in flight, and atRisk those of them that end widening.
	held, atRisk int
}

// Widen implements sdk.Widener.
func (s *Source) Widen(extra int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.extra = extra
	if s.window != nil {
		s.window.request(extra)
	}
}

// LimitsRedelivery reports whether the runtime must pause the location during an outage; see sdk.Widener.
func (s *Source) LimitsRedelivery() bool { return !s.cfg.UnlimitedRedelivery }

// openWindow returns the window of a new receiver, which gets all further requests to widen.
func (s *Source) openWindow(in Receiver) *window {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.window = &window{wanted: s.extra}
	s.window.in, _ = in.(Widener)
	if !s.cfg.Fixed {
		s.window.maxExtra = max(0, MaxHeld-s.cfg.Most)
	}
	return s.window
}

func (w *window) request(extra int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.wanted = extra
	w.applyLocked()
}

func (w *window) add(m *Message)    { w.count(m, 1) }
func (w *window) remove(m *Message) { w.count(m, -1) }

func (w *window) count(m *Message, delta int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.held += delta
	if m.Deliveries >= maxWideDeliveries || m.Uncounted {
		w.atRisk += delta
	}
	w.applyLocked()
}

func (w *window) applyLocked() {
	// A new connection widens step by step, so that it sees the delivery counts first.
	extra := min(w.wanted, w.held, w.maxExtra)
	if w.atRisk > 0 {
		extra = 0
	}
	if w.in != nil && extra != w.granted {
		w.granted = extra
		w.in.Widen(extra)
	}
}

// reportFull tells the runtime whether a receiver is full, unless a newer one has replaced it.
func (s *Source) reportFull(w *window) {
	s.mu.Lock()
	current := s.window == w
	s.mu.Unlock()
	if current && w.in != nil {
		s.env.ReportFull(w.in.IsFull())
	}
}
