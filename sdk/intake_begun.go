package sdk

import (
	"sync"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Begin announces a request that has started to arrive. The source then stays open until end is
// called, although a drain waits only for the host's drain_timeout. Call end after the sender has its answer.
// Call Begin after the request's first byte, or an idle connection delays every drain.
//
// ok is false if the location is paused or about to stop, or if a change has replaced the settings
// that the connection was accepted under. Tell the sender to try again later,
// without reading the content, and close the connection. end is never nil, and may be called more than once.
func (i *Intake) Begin() (end func(), ok bool) {
	g := i.run.Load()
	if g == nil || g.outdated() || !g.begun.add() {
		return func() {}, false
	}
	return sync.OnceFunc(g.begun.remove), true
}

// begunRequests counts the requests of a location between Intake.Begin and their end.
type begunRequests struct {
	mu       sync.Mutex
	count    int
	finished func() // nil until finish is called
}

func (b *begunRequests) add() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.finished != nil {
		return false
	}
	b.count++
	return true
}

func (b *begunRequests) remove() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.count--
	if b.count == 0 && b.finished != nil {
		b.finished()
	}
}

// finish refuses new requests, and calls finished after the last one. finished must not block.
func (b *begunRequests) finish(finished func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.finished = finished
	if b.count == 0 {
		finished()
	}
}

// resume undoes finish.
func (b *begunRequests) resume() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.finished = nil
}

func (s *session) finishRequests(m *adapterpb.FinishRequests) {
	location := m.GetLocation()
	reply := func() {
		finished := &adapterpb.RequestsFinished{Location: location}
		s.out.putUrgent(&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_RequestsFinished{RequestsFinished: finished}})
	}
	if l := s.detachedListener(location); l != nil {
		if l.generation.handingOver() {
			l.generation.abandon(func() {}) // retire waits for the requests
		}
		reply()
		return
	}
	if l, ok := s.location(location).(*pushed); ok {
		l.generation.finishRequests(m.GetReopens(), time.Duration(m.GetTimeoutMs())*time.Millisecond, reply)
	} else {
		reply()
	}
}
