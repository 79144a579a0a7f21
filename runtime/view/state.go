package view

import (
	"context"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/outcome"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

// A message that the ledger lacks need not be finished. It may still be in its steps, its location
// may deliver without intents, or its node may have failed before the intent was committed.

// activePeriod is how long after its last step an unfinished message counts as in flight without
// its node's confirmation. The history, the ledger and that node are not read at the same instant.
const activePeriod = 10 * time.Second

const reasonUnknown = "its history has no outcome, for example because a node stopped. An undelivered item is received again " +
	"as a new message, so search for its name, or check the destination"

// stateOf returns the state that the history proves for a message that the ledger lacks.
func stateOf(r *tracking.Record) string {
	switch {
	case r.State == tracking.StateDiscarded:
		return api.MessageDiscarded
	case r.State == tracking.StateSettled:
		return api.MessageSettled
	case len(r.Steps) == 0: // known from a notice, so the ledger has had the message and released it
		return api.MessageSettled
	case outcome.Of(r.Steps, nil).HasEnded(): // an item that stays at its source has no settled step
		return api.MessageSettled
	}
	return apitypes.MessageUnknown
}

// endedInSteps reports whether the location's steps split or dropped a message. Both are recorded
// after the intent, which the ledger keeps until the message is finished.
func endedInSteps(r *tracking.Record) bool {
	dropped := hasStep(r, tracking.Dropped) && !hasStep(r, tracking.Routed)
	return dropped || hasStep(r, tracking.Split)
}

func isKnown(m *api.Message) bool { return m.State != apitypes.MessageUnknown }

// resolveUnknown looks for more evidence about the messages whose records have no outcome.
func (x *items) resolveUnknown(ctx context.Context, messages []api.Message, records []tracking.Record) {
	var unknown []*api.Message
	recordOf := map[string]*tracking.Record{}
	for i := range messages {
		m := &messages[i]
		r := &records[i]
		switch {
		case m.State != apitypes.MessageUnknown:
		case r.State != "" && time.Since(r.Last) < activePeriod:
			m.State = api.MessageInFlight
		default:
			unknown = append(unknown, m)
			recordOf[m.ID] = r
		}
	}
	if len(unknown) == 0 {
		return
	}
	x.v.eachInFlight(ctx, unknown, func(m *api.Message, _ []apitypes.Wait) { m.State = api.MessageInFlight })
	for _, m := range unknown {
		if m.State == apitypes.MessageUnknown && endedInSteps(recordOf[m.ID]) {
			m.State = api.MessageSettled
		}
	}
	var attempts []*api.Message
	for _, m := range x.resolveStored(ctx, slices.DeleteFunc(unknown, isKnown)) {
		m.Reason = reasonUnknown
		if x.wasNeverSent(recordOf[m.ID]) {
			setNotSent(m)
			attempts = append(attempts, m)
		}
	}
	x.linkAttempts(ctx, attempts)
}
