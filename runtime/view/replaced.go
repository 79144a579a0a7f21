package view

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

const (
	// adviceGone continues the reason of an item that left its source after its suspension.
	adviceGone = ": it was removed or replaced. If it is still needed, have it sent again; then discard this message"
	whereGone  = "no longer at its source; `fairlead message content` shows any stored copy"
)

// setReason copies the reason of a suspension to its message.
func setReason(m *api.Message, why reasons.Reason) {
	m.Reason = why.String()
	m.ReasonCode = why.Code
	m.ReasonSubject = why.Subject
	m.Gone = why.HasLeftSource()
}

// noteEarlierReason adds the reason for the previous suspension, if a resumed item was not found at
// its source. Resuming clears that reason in the ledger.
func noteEarlierReason(m *api.Message) {
	if !(reasons.Reason{Code: m.ReasonCode}).IsOnlyMissing() {
		return
	}
	for _, step := range slices.Backward(m.History) {
		why := reasons.OfSuspension(reasons.Reason{Text: step.Text})
		if step.Kind == tracking.Suspended && !why.IsOnlyMissing() {
			m.Reason += ". Previously suspended because: " + why.Text
			return
		}
	}
}

// maxNamesakes limits the search for a message's replacement.
const maxNamesakes = 100

// noteReplacement names the later message with the same name, if a suspended message has left its
// source. It does not decide for the operator, because partners also reuse names for new content.
func (v *View) noteReplacement(ctx context.Context, m *api.Message) {
	if m.State != api.MessageSuspended || m.Received == nil || !m.Gone {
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
		why := reasons.OfSuspension(reasons.Reason{Text: strings.TrimSuffix(m.Reason, adviceGone)})
		m.Reason = fmt.Sprintf("replaced at the source by message %s (%s), which has the same name; discard this message if that one corrects it. Suspended because: %s",
			later.Messages[i].ID, later.Messages[i].State, why.Text)
	}
}
