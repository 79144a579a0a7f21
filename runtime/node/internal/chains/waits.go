package chains

import (
	"context"
	"errors"
	"maps"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
)

const (
	// A wait is reported once a message has been retried for reportWaitAfter.
	reportWaitAfter = 15 * time.Second
	// forgetWaitAfter exceeds the delay between two retries, so the message has left by then.
	forgetWaitAfter = 2 * time.Minute
)

// wait is a message that open steps cannot process for now, as when a server that they need is down.
type wait struct {
	since, latest time.Time
	reason        string
}

// waits holds the waits of one chain by message ID, because other messages may pass meanwhile.
type waits map[string]wait

// noteRun records the result of a run. Ports have an alert of their own for waiting messages.
func (s *Set) noteRun(ctx context.Context, c *chain, id string, err error) {
	if !c.steps.Receive {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if err == nil || ctx.Err() != nil || errors.As(err, new(*pipeline.Failure)) {
		delete(c.waits, id)
		return
	}
	w, isRetry := c.waits[id]
	w.latest = time.Now()
	w.reason = mask.Text(err.Error())
	if !isRetry {
		w.since = w.latest
	}
	c.waits[id] = w
}

// longest returns the longest wait that is worth reporting, or the zero value.
func (all waits) longest() (longest wait) {
	maps.DeleteFunc(all, func(_ string, w wait) bool { return time.Since(w.latest) > forgetWaitAfter })
	for _, w := range all {
		if w.latest.Sub(w.since) >= reportWaitAfter && (longest.reason == "" || w.since.Before(longest.since)) {
			longest = w
		}
	}
	return longest
}
