package view

import (
	"cmp"
	"strings"

	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// linkCorrection links a replaced message and its replacement. The history has the links once the
// ledger has forgotten the fate, which is then nil.
func linkCorrection(m *api.Message, fate *pb.Fate) {
	m.Replaces = cmp.Or(fate.GetCorrection().GetReplaces(), m.Context[apitypes.ReplacesProperty])
	m.ReplacedBy = cmp.Or(fate.GetCorrection().GetReplacedBy(), m.ReplacedBy)
	for _, step := range m.History {
		if step.Kind == apitypes.StepReplaced {
			m.ReplacedBy = strings.TrimPrefix(step.Text, apitypes.ReplacedByPrefix)
		}
	}
}

// linkOriginal links a resent copy or a replacement to its original, and a batch's message to the batch. It checks the key, because
// other messages can inherit the properties.
func linkOriginal(m *api.Message) {
	m.Batch = batchconfig.Carried(m.Location, m.Key)
	if m.Context != nil && exchange.IsResend(m.Key, m.ID) {
		m.ResendOf = m.Context[exchange.ResendOfProperty]
		m.Replaces = m.Context[apitypes.ReplacesProperty]
	}
}

// summarize prepares a message for a list.
func summarize(m *api.Message) {
	linkOriginal(m)
	m.Summarize()
}
