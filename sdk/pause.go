package sdk

import (
	"context"
	"errors"
	"sync"
)

// errPaused is the cause for withdrawing offers that the runtime had not taken when a pause began.
var errPaused = Disconnected(errors.New("the location is paused"))

// pauseState tracks whether a location is paused. A paused location does not look for new items
// unless asked to.
type pauseState struct {
	mu        sync.Mutex
	on        bool
	changedCh chan struct{} // closed and replaced whenever on changes
	// cancels holds the cancel functions of the contexts returned by untilPause.
	cancels map[*context.CancelCauseFunc]bool
}

func newPauseState(on bool) *pauseState {
	return &pauseState{on: on, changedCh: make(chan struct{}), cancels: map[*context.CancelCauseFunc]bool{}}
}

// set starts or ends a pause and reports whether the state changed. It cancels the contexts from
// untilPause before it returns, so no new item is picked up after the runtime requests a pause.
func (p *pauseState) set(on bool) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.on == on {
		return false
	}
	p.on = on
	close(p.changedCh)
	p.changedCh = make(chan struct{})
	if on {
		for cancel := range p.cancels {
			(*cancel)(errPaused)
		}
	}
	return true
}

// get returns whether the location is paused, and a channel that is closed when that changes.
func (p *pauseState) get() (on bool, changed <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.on, p.changedCh
}

func (p *pauseState) isPaused() bool {
	on, _ := p.get()
	return on
}

// untilPause returns a child of ctx that is canceled with errPaused when the next pause begins.
// on reports whether the location is already paused.
func (p *pauseState) untilPause(ctx context.Context) (until context.Context, on bool, stop context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cancels[&cancel] = true
	return ctx, p.on, func() {
		p.mu.Lock()
		delete(p.cancels, &cancel)
		p.mu.Unlock()
		cancel(nil)
	}
}
