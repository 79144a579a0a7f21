package delivery

import (
	"fmt"
	"time"
)

// This file records the exchange's automatic decisions, and the reasons for them, in a message's
// history.

// minReportedWait is the shortest wait at the source that is recorded in the history.
const minReportedWait = time.Minute

// recordRetake records in the history why an item is being picked up again.
func (j *journal) recordRetake(f *itemFate, shared bool) {
	fate := f.current()
	if fate == nil {
		return
	}
	why := "an earlier attempt did not finish"
	switch {
	case fate.GetSuspensions() == 0 && fate.GetCorrection() != nil:
		j.recordCorrection(fate.GetCorrection().GetReplaces())
		return
	case fate.GetRecall():
		why = "the message was resumed"
	case !shared && fate.GetEpoch() != 0 && fate.GetEpoch() != f.store.Epoch:
		why = fmt.Sprintf("a previous owner started this delivery (epoch %d, now %d)", fate.GetEpoch(), f.store.Epoch)
	}
	if f.isInDoubt() && fate.HasUnconfirmedSend() {
		why += "; it may already have been sent, so each port is probed first"
	}
	j.addEvent(Event{Kind: "taken-again", Text: why})
}

// waited describes how long and why an item waited to be picked up. It returns "" for a short wait.
func (j *journal) waited() string {
	since, why := j.to.Status.WaitingSince(j.key())
	if since.IsZero() || time.Since(since) < minReportedWait {
		return ""
	}
	text := "waiting since " + since.UTC().Format(time.RFC3339)
	if why != "" {
		text += ": " + why
	}
	return text
}
