// Package growing lets content be sent while it is still being read. The reader reports its
// progress, and the sender waits for it.
package growing

import (
	"context"
	"sync"
)

// Content tracks how much of a message's content has been read. It is safe for concurrent use.
type Content struct {
	mu      sync.Mutex
	changed chan struct{} // closed and replaced with every change
	state   State
	begun   bool // Grow has been called
}

// State is the state of growing content.
type State struct {
	// Available is the number of bytes that can be read.
	Available int64
	// SHA256 is set when the content is complete.
	SHA256 []byte
	// Broken is why the content will never be complete.
	Broken error
}

// Ended reports whether the content is complete or has failed.
func (s State) Ended() bool { return s.Broken != nil || len(s.SHA256) > 0 }

// NewContent returns content with no bytes available yet.
func NewContent() *Content { return &Content{changed: make(chan struct{})} }

func (c *Content) change(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
	close(c.changed)
	c.changed = make(chan struct{})
}

// Grow records the number of available bytes and reports whether this is the first call.
func (c *Content) Grow(available int64) (first bool) {
	c.change(func() {
		first, c.begun = !c.begun, true
		c.state.Available = max(c.state.Available, available)
	})
	return first
}

// Complete marks the content as complete.
func (c *Content) Complete(size int64, sha256 []byte) {
	c.change(func() { c.state.Available, c.state.SHA256 = max(c.state.Available, size), sha256 })
}

// Break marks the content as failed: it will never be complete, or may no longer be read. Only
// the first reason is kept.
func (c *Content) Break(reason error) {
	c.change(func() {
		if c.state.Broken == nil {
			c.state.Broken = reason
		}
	})
}

// State returns the current state and a channel that is closed when the state changes.
func (c *Content) State() (s State, changed <-chan struct{}) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state, c.changed
}

// Await returns the state once more than read bytes are available or the content has ended. If
// ctx ends first, it returns the context's cause.
func (c *Content) Await(ctx context.Context, read int64) (State, error) {
	for {
		s, changed := c.State()
		if s.Ended() || s.Available > read {
			return s, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return s, context.Cause(ctx)
		}
	}
}
