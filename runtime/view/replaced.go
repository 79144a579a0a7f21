package view

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

// Every version writes these exact phrases to the ledger; see package exchange.
const (
	reasonGone     = "it is not at the source any more"
	reasonLeftOut  = "it is not listed any more"
	reasonUnlisted = "it is not listed at its source any more"
)

// adviceGone continues reasonUnlisted. The other reasons have their own advice.
const adviceGone = ": it was removed or replaced. If it is still needed, have it sent again; then discard this message"

// missingFromSource returns the content location of a suspended item whose reason says that it has
// left its source, and "" otherwise.
func missingFromSource(reason string) string {
	for _, phrase := range []string{reasonGone, reasonLeftOut, reasonUnlisted} {
		if strings.Contains(reason, phrase) {
			return "no longer at its source; `fairlead message content` shows any stored copy"
		}
	}
	return ""
}

// noteEarlierReason adds the reason for the previous suspension, if a resumed item was not found at
// its source. Resuming clears that reason in the ledger.
func noteEarlierReason(m *api.Message) {
	if !isOnlyMissing(m.Reason) {
		return
	}
	for _, step := range slices.Backward(m.History) {
		if step.Kind == tracking.Suspended && !isOnlyMissing(step.Text) {
			m.Reason += ". Previously suspended because: " + strings.TrimSuffix(step.Text, "; "+reasonUnlisted)
			return
		}
	}
}

// isOnlyMissing reports whether an item's absence is the whole reason for its suspension.
func isOnlyMissing(reason string) bool {
	return strings.HasPrefix(reason, reasonGone) || strings.HasPrefix(reason, reasonLeftOut)
}

// maxNamesakes limits the search for a message's replacement.
const maxNamesakes = 100

// noteReplacement names the later message with the same name, if a suspended message has left its
// source. It does not decide for the operator, because partners also reuse names for new content.
func (v *View) noteReplacement(ctx context.Context, m *api.Message) {
	if m.State != api.MessageSuspended || m.Received == nil || missingFromSource(m.Reason) == "" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, describeTimeout)
	defer cancel()
	later, err := v.Messages(ctx, api.MessageFilter{Text: m.Name, Location: m.Location, Since: *m.Received, History: true, Limit: maxNamesakes})
	if err != nil {
		v.cfg.Log.Debug("cannot search for a message's replacement", "message", m.ID, "error", err)
		return
	}
	if i := slices.IndexFunc(later.Messages, func(o api.Message) bool { return o.ID != m.ID && o.ID != "" && o.Name == m.Name }); i >= 0 {
		m.Reason = fmt.Sprintf("replaced at the source by message %s (%s), which has the same name; discard this message if that one corrects it. Suspended because: %s",
			later.Messages[i].ID, later.Messages[i].State, strings.TrimSuffix(m.Reason, "; "+reasonUnlisted+adviceGone))
	}
}
