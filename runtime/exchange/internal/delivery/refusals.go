package delivery

import (
	"fmt"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const refusalBurst = 100

// RefusalLimit keeps the refusals of a looping sender from pushing messages out of the history.
type RefusalLimit struct {
	limiter *rate.Limiter
	omitted atomic.Int64
}

// NewRefusalLimit returns the limit for one location.
func NewRefusalLimit() *RefusalLimit {
	return &RefusalLimit{limiter: rate.NewLimiter(rate.Every(time.Second), refusalBurst)}
}

// RecordConflict records a request whose key belongs to another message. id may be empty.
func (o *Observers) RecordConflict(key, id string) {
	o.recordRefused(key, id, "its key was already used for other content")
}

// RecordRefused records a message that a listener has refused without offering it.
func (o *Observers) RecordRefused(r *adapterpb.Refused) {
	o.recordRefused(r.GetKey(), "", r.GetReason())
}

// recordRefused adds a refusal to the history of message id, or else as a message of its own.
func (o *Observers) recordRefused(key, id, reason string) {
	if !o.Refusals.limiter.Allow() {
		o.Refusals.omitted.Add(1)
		return
	}
	if n := o.Refusals.omitted.Swap(0); n > 0 {
		reason += fmt.Sprintf(" (%d earlier refusals exceeded the rate limit, and were not recorded)", n)
	}
	o.Log.Info("request refused", "key", key, "reason", reason)
	rec := &recorder{to: o, id: id, item: &adapterpb.Item{Key: key}}
	if id != "" {
		// The empty decision leaves the outcome of the first message as it is.
		rec.recordDecision(Event{Kind: tracking.Dropped, Text: "a later request was refused: " + reason}, tracking.Decision{})
		return
	}
	rec.identify()
	rec.addEvent(Event{Kind: tracking.Received})
	rec.recordDecision(Event{Kind: "discarded", Text: "the request was refused: " + reason}, tracking.Decision{End: apitypes.OutcomeDiscarded})
}
