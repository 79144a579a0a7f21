package sdk

import (
	"context"
	"fmt"
	"sync"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// outboxSize is the maximum number of queued messages. If the runtime stops reading, senders
// block, which bounds memory use.
const outboxSize = 512

// outboxFlushTimeout limits the time spent sending queued messages after the session ends.
const outboxFlushTimeout = 2 * time.Second

// outbox serializes writes to the stream, which allows only one sending goroutine.
type outbox struct {
	stream messageSender
	ch     chan *adapterpb.FromAdapter

	// The loop that receives the runtime's messages must never block, so its replies bypass the
	// queue. They cannot pile up: there is at most one Ready, one Drained and one Pong (the newest).
	mu     sync.Mutex
	urgent []*adapterpb.FromAdapter
	pong   *adapterpb.FromAdapter
	wakeCh chan struct{}

	// stopCh is closed by stop, doneCh by run.
	stopCh, doneCh chan struct{}
	stopOnce       sync.Once
	err            error // why run ended, set before doneCh is closed
}

func newOutbox(stream messageSender) *outbox {
	return &outbox{
		stream: stream,
		ch:     make(chan *adapterpb.FromAdapter, outboxSize),
		wakeCh: make(chan struct{}, 1),
		stopCh: make(chan struct{}),
		doneCh: make(chan struct{}),
	}
}

// tryPut queues a message if there is room, and reports whether it did.
func (o *outbox) tryPut(m *adapterpb.FromAdapter) bool {
	select {
	case o.ch <- m:
		return true
	default:
		return false
	}
}

// put queues a message. It blocks while the queue is full.
func (o *outbox) put(ctx context.Context, m *adapterpb.FromAdapter) error {
	if o.tryPut(m) {
		return nil
	}
	select {
	case o.ch <- m:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-o.doneCh:
		return fmt.Errorf("stream to the runtime: %w", o.err)
	}
}

// putUrgent sends a message ahead of all queued ones. It never blocks.
func (o *outbox) putUrgent(m *adapterpb.FromAdapter) {
	o.mu.Lock()
	if m.GetPong() != nil {
		o.pong = m
	} else {
		o.urgent = append(o.urgent, m)
	}
	o.mu.Unlock()
	select {
	case o.wakeCh <- struct{}{}:
	default:
	}
}

func (o *outbox) takeUrgent() []*adapterpb.FromAdapter {
	o.mu.Lock()
	defer o.mu.Unlock()
	all := o.urgent
	if o.pong != nil {
		all = append(all, o.pong)
	}
	o.urgent = nil
	o.pong = nil
	return all
}

// run sends messages until stop is called and the queue is empty, or until sending fails.
func (o *outbox) run() {
	defer close(o.doneCh)
	for {
		var m *adapterpb.FromAdapter
		select {
		case m = <-o.ch:
		case <-o.wakeCh:
		case <-o.stopCh:
			o.flush()
			return
		}
		if !o.sendAll(m) {
			return
		}
	}
}

// sendAll sends the urgent messages, then m if it is not nil, and as many queued messages as
// fit into the same frame.
func (o *outbox) sendAll(m *adapterpb.FromAdapter) bool {
	all := o.takeUrgent()
	if m != nil {
		all = append(all, protocol.Collect(m, len(all) > 0, o.ch)...)
	}
	if len(all) > 0 {
		o.err = protocol.SendAll(o.stream, all)
	}
	return o.err == nil
}

func (o *outbox) flush() {
	for {
		select {
		case m := <-o.ch:
			if !o.sendAll(m) {
				return
			}
		default:
			o.sendAll(nil)
			return
		}
	}
}

// stop flushes the queue, but waits at most outboxFlushTimeout so that an unresponsive runtime
// cannot delay the process's exit.
func (o *outbox) stop() {
	o.stopOnce.Do(func() { close(o.stopCh) })
	t := time.NewTimer(outboxFlushTimeout)
	defer t.Stop()
	select {
	case <-o.doneCh:
	case <-t.C:
	}
}
