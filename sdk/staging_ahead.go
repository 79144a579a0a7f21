package sdk

import (
	"context"
	"errors"
	"sync"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// AheadStager is a [StagingSink] that can stage the next messages of an ordered flow while earlier
// ones are still being published. Consumers may sort by modification time, so the SDK calls Stage
// only after the previous message's Stage has returned or called [Message.ReportStored].
//
// Deprecated: For Fairlead's own use.
type AheadStager interface {
	StagingSink
	// StagesAhead is called once, after opening. Return false if overlapping calls would need
	// additional connections.
	StagesAhead() bool
}

// InSequence reports whether the message belongs to a flow that publishes one message at a time.
// In Publish, it is true only if the previous message may have a newer ID. The sink must then
// treat this message as the later one, regardless of the IDs.
func (m *Message) InSequence() bool { return m.inSequence }

// SetInSequence is for tests that call a sink directly.
//
// Deprecated: For Fairlead's own use.
func (m *Message) SetInSequence() { m.inSequence = true }

// ReportStored lets the next message of an ordered flow be staged. Call it in Stage as soon as the
// destination's timestamp for this message is final.
func (m *Message) ReportStored() {
	if m.stored != nil {
		m.stored()
	}
}

const (
	// maxWrites is the number of recent writes that a port remembers.
	maxWrites = 1024
	// predecessorTimeout limits how long a message waits for the previous one to reach the port.
	// Waiting forever could deadlock, because that message may need this one's max_in_flight slot.
	predecessorTimeout = 500 * time.Millisecond
)

// writeOrder keeps the writes of ordered flows in sequence. The zero value is ready to use.
type writeOrder struct {
	mu     sync.Mutex
	byID   map[string]*orderedWrite
	recent []string // oldest first
}

// orderedWrite tracks the staging of one message. begin closes begun when the message reaches the
// port. store closes stored when the next message may be staged.
type orderedWrite struct {
	begun, stored chan struct{}
	begin, store  func()
}

// of returns the write with this message ID, creating it if necessary.
func (o *writeOrder) of(id string) *orderedWrite {
	o.mu.Lock()
	defer o.mu.Unlock()
	if w := o.byID[id]; w != nil {
		return w
	}
	if o.byID == nil {
		o.byID = map[string]*orderedWrite{}
	}
	o.recent = append(o.recent, id)
	if len(o.recent) > maxWrites {
		delete(o.byID, o.recent[0])
		o.recent = o.recent[1:]
	}
	w := &orderedWrite{begun: make(chan struct{}), stored: make(chan struct{})}
	w.begin = sync.OnceFunc(func() { close(w.begun) })
	w.store = sync.OnceFunc(func() { close(w.stored) })
	o.byID[id] = w
	return w
}

// begin registers a write and returns the function that ends it, or nil for an unordered message.
func (o *writeOrder) begin(m *adapterpb.Message) (stored func()) {
	if !m.GetStaging().GetInSequence() {
		return nil
	}
	w := o.of(m.GetId())
	w.begin()
	return w.store
}

// await waits until the message's predecessor, if it has one, is stored or has failed.
func (o *writeOrder) await(ctx context.Context, m *adapterpb.Message) error {
	after := m.GetStaging().GetAfter()
	if after == "" {
		return nil
	}
	w := o.of(after)
	select {
	case <-w.begun:
	case <-time.After(predecessorTimeout):
		return Busy(errors.New("the previous message has not reached the port"))
	}
	select {
	case <-w.stored:
		return nil
	case <-ctx.Done():
		return Disconnected(context.Cause(ctx))
	}
}
